// The question before a page ends a console with unsaved work.
// It uses neither `confirm` nor a form, since an iframe's sandbox may block both.

const dialog = Object.assign(document.createElement("dialog"), { className: "card" });
dialog.setAttribute("aria-labelledby", "question");
dialog.innerHTML = `<p id="question"></p>
<button value="leave">Leave</button>
<button value="stay" class="quiet">Stay</button>`;
for (const button of dialog.querySelectorAll("button")) {
  button.onclick = () => dialog.close(button.value);
}
document.querySelector("#view")?.append(dialog);
let lastClose = Promise.resolve();

/**
 * Returns whether the visitor wants to leave. Enter says yes and Escape no, as after `q`.
 * @param {string} warning the text about the work, or "" if there is nothing to ask
 * @returns {Promise<boolean>}
 */
export async function confirmLeaving(warning) {
  if (!warning) return true;
  if (!dialog.open) await lastClose; // it comes late, and must not answer this question too
  dialog.children[0].textContent = `${warning} Leave anyway?`;
  dialog.returnValue = "";
  dialog.showModal();
  lastClose = new Promise((done) => dialog.addEventListener("close", () => done(), { once: true }));
  await lastClose;
  return dialog.returnValue === "leave";
}

/**
 * Returns the link that a click follows in this tab, if it matches `selector`.
 * @param {MouseEvent} click
 * @param {string} selector
 */
export function followedLink({ target, ctrlKey, metaKey, shiftKey }, selector) {
  if (ctrlKey || metaKey || shiftKey || !(target instanceof Element)) return null;
  return /** @type {HTMLAnchorElement | null} */ (target.closest(selector));
}
