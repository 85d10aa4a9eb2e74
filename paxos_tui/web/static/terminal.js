// The console in a page: drawing, size, focus, keys and copying. It knows nothing of a server.

/** @import { FitAddon } from "@xterm/addon-fit" */
/** @import { Terminal } from "@xterm/xterm" */

const FONT_SIZE = 16;
const MIN_SIZE = { cols: 60, rows: 16 }; // MIN_SIZE in console/screens/main.py
const CLICK_PIXELS = 5;
const MIN_MISMATCH = 3; // in pixels: less comes from rounding
const CONTROLS = "a, button, input, textarea, summary, .card";

/** Returns whether the main pointer is a finger. */
export function hasTouch() {
  return matchMedia("(pointer: coarse)").matches;
}

/**
 * Shows a terminal in `element`, and returns it.
 * `xterm` has the classes of xterm.js. F6 moves the focus to `exit`, since the console uses Tab.
 * @param {HTMLElement} element
 * @param {XtermClasses} xterm
 * @param {HTMLElement} exit
 */
export async function openTerminal(element, xterm, exit) {
  // Cells are measured in the font that is loaded by then. Another font will do if it fails.
  await document.fonts.load(`${FONT_SIZE}px "Roboto Mono"`).catch(console.warn);
  xterm.Terminal.strings.promptLabel = "Console. Press question mark for help, or F6 to leave.";
  const terminal = new xterm.Terminal({
    allowProposedApi: true,
    fontFamily: "'Roboto Mono', Menlo, Consolas, 'DejaVu Sans Mono', monospace",
    fontSize: FONT_SIZE,
    macOptionClickForcesSelection: true,
    scrollback: 0,
    theme: { selectionBackground: "#5fafff66" },
  });
  terminal.loadAddon(new xterm.Unicode11Addon());
  terminal.unicode.activeVersion = "11";
  /** @type {import("@xterm/addon-clipboard").IClipboardProvider} */
  const clipboard = { readText: () => "", writeText: (_, text) => void copy(text) };
  terminal.loadAddon(new xterm.ClipboardAddon(undefined, clipboard));
  terminal.open(element);
  const fit = keepFitted(terminal, element, new xterm.FitAddon());
  try {
    const webgl = new xterm.WebglAddon();
    const drawWithElements = () => {
      webgl.dispose();
      fit(); // each renderer has its own size of cells
    };
    webgl.onContextLoss(drawWithElements);
    if (canReadCanvas()) terminal.loadAddon(webgl);
    whenPixelsAreEmulated(element, drawWithElements);
  } catch (error) {
    console.warn(error); // without WebGL, xterm.js draws with elements
  }
  fit();
  keepFocus(terminal);
  shareKeys(terminal, element, exit);
  selectByDragging(terminal, element);
  return terminal;
}

/** @param {{ name: string, text: BlobPart }} file */
export function download({ name, text }) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * A browser's preview of a device has two different pixel ratios, and the WebGL renderer mixes them.
 * @param {HTMLElement} element
 * @param {() => void} act
 */
function whenPixelsAreEmulated(element, act) {
  const observer = new ResizeObserver(([{ devicePixelContentBoxSize, contentRect }]) => {
    const pixels = devicePixelContentBoxSize?.[0].inlineSize; // Safari does not tell
    if (!pixels || Math.abs(pixels - contentRect.width * devicePixelRatio) < MIN_MISMATCH) return;
    observer.disconnect();
    act();
  });
  // This has the size of the canvas, which also changes with the ratio alone.
  observer.observe(/** @type {Element} */ (element.querySelector(".xterm-screen")));
}

// The WebGL renderer reads its glyphs back from a canvas, which privacy settings scramble.
function canReadCanvas() {
  const colour = [32, 96, 160, 255];
  const context = document.createElement("canvas").getContext("2d");
  if (!context) return false;
  context.fillStyle = `rgb(${colour.slice(0, 3)})`;
  context.fillRect(0, 0, 16, 16);
  const { data } = context.getImageData(0, 0, 16, 16);
  return data.every((value, index) => value === colour[index % 4]);
}

/**
 * Keeps the element filled, in the font size of page.css. Returns the function that fits it.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 * @param {FitAddon} addon
 */
function keepFitted(terminal, element, addon) {
  const fit = () => {
    if (element.hidden) return;
    terminal.options.fontSize = parseFloat(getComputedStyle(element).fontSize);
    const { cols, rows } = addon.proposeDimensions() ?? MIN_SIZE;
    // A hidden iframe has no size.
    terminal.resize(Math.max(cols || 0, MIN_SIZE.cols), Math.max(rows || 0, MIN_SIZE.rows));
  };
  terminal.loadAddon(addon);
  new ResizeObserver(fit).observe(element);
  return fit;
}

/** @param {Terminal} terminal */
function keepFocus(terminal) {
  addEventListener("click", ({ target }) => {
    const isOnControl = target instanceof Element && target.closest(CONTROLS);
    if (!isOnControl && getSelection()?.isCollapsed) terminal.focus();
  });
  // A key that no control wants goes to the console, wherever the focus was lost.
  addEventListener("keydown", (event) => {
    const isTyping = !(
      event.ctrlKey ||
      event.metaKey ||
      event.altKey ||
      ["Tab", "Shift"].includes(event.key)
    );
    const isCovered =
      terminal.element?.closest("[inert]") || document.querySelector("dialog[open]");
    if (isTyping && event.target === document.body && !isCovered) {
      terminal.focus();
      if (!terminal.textarea?.dispatchEvent(new KeyboardEvent("keydown", event)))
        event.preventDefault();
    }
  });
  for (const menu of document.querySelectorAll("details")) {
    menu.addEventListener("toggle", () => {
      if (!document.querySelector("details[open]")) terminal.focus();
    });
    menu.addEventListener("keydown", ({ key }) => {
      if (key === "Escape") menu.open = false;
    });
  }
}

/**
 * Leaves reloading, zooming, full screen, copying and pasting to the browser.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 * @param {HTMLElement} exit
 */
function shareKeys(terminal, element, exit) {
  element.addEventListener(
    "keydown",
    (event) => {
      const key = event.key.toLowerCase();
      const isCopy = key === "c" && terminal.hasSelection();
      const isShortcut =
        event.ctrlKey && (isCopy || ["v", "r", "+", "=", "-", "_", "0"].includes(key));
      if (isShortcut || ["f5", "f6", "f11"].includes(key)) event.stopPropagation();
      if (key === "f6") {
        event.preventDefault();
        exit.focus();
      }
    },
    true,
  );
}

/**
 * While the console takes the mouse, xterm.js selects only with a modifier key. So a press is
 * given that modifier, and reaches the console only if it turns out to be a click.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 */
function selectByDragging(terminal, element) {
  const modifier = navigator.platform.startsWith("Mac") ? "altKey" : "shiftKey";
  const screen = /** @type {Element} */ (element.querySelector(".xterm-screen"));
  /**
   * @param {string} type
   * @param {MouseEvent} event
   * @param {MouseEventInit} [options]
   */
  const replay = (type, { clientX, clientY }, options) =>
    screen.dispatchEvent(
      new MouseEvent(type, {
        bubbles: true,
        cancelable: true,
        view: window,
        detail: 1,
        clientX,
        clientY,
        ...options,
      }),
    );
  /** @type {MouseEvent | null} */
  let press = null;
  element.addEventListener(
    "mousedown",
    (event) => {
      if (event.button === 2 && terminal.hasSelection()) event.stopPropagation(); // for the menu's Copy
      if (
        !event.isTrusted ||
        event.button !== 0 ||
        event[modifier] ||
        isOnScrollbar(terminal, screen, event)
      )
        return;
      event.stopPropagation();
      event.preventDefault();
      press = event;
      replay("mousedown", press, { buttons: 1, [modifier]: true });
    },
    true,
  );
  addEventListener("mouseup", (event) => {
    const start = press;
    press = null;
    if (
      start &&
      Math.hypot(event.clientX - start.clientX, event.clientY - start.clientY) < CLICK_PIXELS
    ) {
      replay("mousedown", start, { buttons: 1 });
      replay("mouseup", start);
    }
  });
}

/**
 * Textual draws the handle of a scrollbar as blanks in reverse video.
 * @param {Terminal} terminal
 * @param {Element} screen
 * @param {MouseEvent} event
 */
function isOnScrollbar(terminal, screen, { clientX, clientY }) {
  const { left, top, width, height } = screen.getBoundingClientRect();
  const line = terminal.buffer.active.getLine(
    Math.floor(((clientY - top) / height) * terminal.rows),
  );
  const cell = line?.getCell(Math.floor(((clientX - left) / width) * terminal.cols));
  return Boolean(cell?.isInverse()) && !cell?.getChars().trim();
}

/**
 * Puts `text` on the clipboard, and returns whether the browser allowed it.
 * @param {string} text
 */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    return copyByCommand(text);
  }
}

/**
 * Without TLS, or in an iframe without permission, a page has only the old way to the clipboard.
 * @param {string} text
 */
function copyByCommand(text) {
  /** @param {ClipboardEvent} event */
  const fill = (event) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
    event.stopPropagation();
  };
  addEventListener("copy", fill, true);
  const isCopied = document.execCommand("copy");
  removeEventListener("copy", fill, true);
  return isCopied;
}
