// The page's answer to what the visitor has just done. It goes with their next action.

const element = /** @type {HTMLElement} */ (document.querySelector("#message"));

/** @param {(string | Node)[]} parts beginning with the reason; none, to show no message */
export function showMessage(...parts) {
  element.replaceChildren(...parts);
}

// Not at a press of the mouse: the page moves up, and the click would miss its target.
for (const type of ["click", "keydown", "input", "paste"]) {
  /** @param {Event} action */
  const dismiss = ({ target }) => element.contains(/** @type {Node} */ (target)) || showMessage();
  addEventListener(type, dismiss, true);
}
