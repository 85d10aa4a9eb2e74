// A button such as "Grade" changes its meaning with a click, so a double click must count once.

const DOUBLE_TAP_MS = 500;

/**
 * Keeps the second click of a double click from `button`, and from any other in its bar, which may
 * have moved under the pointer since the first.
 * @param {HTMLElement} button
 */
export function countDoubleClickOnce(button) {
  let pressedAt = -Infinity;
  /** @param {MouseEvent} click */
  const filter = (click) => {
    const isOnButton = click.target === button;
    // `detail` counts clicks at the visitor's own speed, but not every browser counts taps in it.
    const isSecondTap = isOnButton && click.timeStamp - pressedAt < DOUBLE_TAP_MS;
    if (click.detail > 1 || isSecondTap) click.stopPropagation();
    else if (isOnButton) pressedAt = click.timeStamp;
  };
  button.parentElement?.addEventListener("click", filter, { capture: true });
}
