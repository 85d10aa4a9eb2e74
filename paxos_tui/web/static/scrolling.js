// Who gets the wheel and swipes: the console, or the page around an iframe.

/** @import { Terminal } from "@xterm/xterm" */

const ROWS_PER_STEP = 2; // what Textual scrolls for one step of the wheel

/**
 * Makes a swipe scroll like the wheel. In an iframe, the console gets either only after a click,
 * a tap or a key, and until the focus leaves. So a reader can scroll past it.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 */
export function shareScrolling(terminal, element) {
  const isEmbedded = window !== top;
  let isInUse = !isEmbedded;
  // After a pinch, one finger has to move the enlarged page.
  const takesSwipes = () => isInUse && (visualViewport?.scale ?? 1) < 1.05;
  const updateTouchAction = () => {
    element.style.touchAction = takesSwipes() ? "pinch-zoom" : "manipulation";
  };
  /** @param {Event} event */
  const noteUse = ({ type }) => {
    isInUse = type !== "blur";
    updateTouchAction();
  };
  if (isEmbedded) {
    addEventListener("click", noteUse, true);
    addEventListener("keydown", noteUse, true);
    addEventListener("blur", noteUse);
  }
  visualViewport?.addEventListener("resize", updateTouchAction);
  updateTouchAction();
  element.addEventListener(
    "wheel",
    (event) => {
      if (event.ctrlKey || !isInUse) event.stopPropagation(); // with Ctrl, it zooms
    },
    { capture: true, passive: true },
  );
  scrollByPixels(terminal, element);
  scrollBySwiping(terminal, element, takesSwipes);
}

/**
 * Scrolls one step for the height of a row. xterm.js 6 would slow a trackpad to 0.3 of that.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 */
function scrollByPixels(terminal, element) {
  let rows = 0;
  terminal.attachCustomWheelEventHandler((event) => {
    if (event.deltaMode !== WheelEvent.DOM_DELTA_PIXEL || event.shiftKey) return true;
    rows += (event.deltaY * terminal.rows) / element.clientHeight;
    if (Math.abs(rows) >= 1) sendStep(terminal, Math.sign(rows), event);
    rows %= 1;
    return false;
  });
}

/**
 * @param {Terminal} terminal
 * @param {number} deltaY 1 for down, -1 for up
 * @param {MouseEvent} place
 */
function sendStep(terminal, deltaY, { clientX, clientY }) {
  const step = { deltaY, deltaMode: WheelEvent.DOM_DELTA_LINE, clientX, clientY };
  terminal.element?.dispatchEvent(new WheelEvent("wheel", step));
}

/**
 * The pane in which a swipe begins gets all of it.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 * @param {() => boolean} takesSwipes
 */
function scrollBySwiping(terminal, element, takesSwipes) {
  /** @type {PointerEvent | null} */
  let start = null;
  let sentSteps = 0;
  element.addEventListener("pointerdown", (event) => {
    start = event.pointerType === "touch" && event.isPrimary && takesSwipes() ? event : null;
    sentSteps = 0;
  });
  element.addEventListener("pointermove", ({ pointerId, clientY }) => {
    if (pointerId !== start?.pointerId) return;
    const stepPixels = (ROWS_PER_STEP * element.clientHeight) / terminal.rows;
    const steps = Math.trunc((start.clientY - clientY) / stepPixels);
    while (sentSteps !== steps) {
      const deltaY = Math.sign(steps - sentSteps);
      sentSteps += deltaY;
      sendStep(terminal, deltaY, start);
    }
  });
}
