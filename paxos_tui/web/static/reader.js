// The console as ordinary text, for screen readers and for copying. It knows nothing of a server.

/** @import { Terminal } from "@xterm/xterm" */

/** @typedef {{ title: string, paragraphs: string[], news: string[] }} Reading */

const MIRROR_MS = 300;

/**
 * @param {keyof HTMLElementTagNameMap} tag
 * @param {string} text
 */
function element(tag, text) {
  return Object.assign(document.createElement(tag), { textContent: text });
}

/**
 * Returns a function that shows a `Reading` (see reading.py) in `panel`, and has `announcer`,
 * a live region, say the parts that are new. xterm.js's own mode would read out every repaint.
 * @param {HTMLElement} panel
 * @param {HTMLElement} announcer
 * @returns {(reading: Reading) => void}
 */
export function readingView(panel, announcer) {
  /** @type {string[]} */
  let known = [];
  return ({ title, paragraphs, news }) => {
    const parts = [title, ...paragraphs, ...news].filter(Boolean);
    const fresh = parts.filter((part) => !known.includes(part));
    known = parts;
    if (fresh.length) announcer.replaceChildren(...fresh.map((part) => element("p", part)));
    const children = [
      element("h2", title || "Lab"),
      ...paragraphs.map((part) => element("p", part)),
    ];
    // Replacing the same text would drop the reader's selection.
    if (children.map((child) => child.textContent).join("") !== panel.textContent)
      panel.replaceChildren(...children);
  };
}

/**
 * Keeps a copy of the terminal's lines in `mirror`, with dialogs, tables and the message log.
 * @param {Terminal} terminal
 * @param {HTMLElement} mirror
 */
export function mirrorScreen(terminal, mirror) {
  /** @type {number | null} */
  let timer = null;
  const update = () => {
    timer = null;
    const lines = Array.from({ length: terminal.rows }, (_, y) => wordsInRow(terminal, y));
    lines.forEach((line, y) => {
      const child = mirror.children[y] ?? mirror.appendChild(element("div", ""));
      if (child.textContent !== line) child.textContent = line;
    });
    while (mirror.children.length > lines.length) mirror.lastChild?.remove();
  };
  terminal.onWriteParsed(() => {
    timer ??= setTimeout(update, MIRROR_MS);
  });
}

/**
 * @param {Terminal} terminal
 * @param {number} y
 */
function wordsInRow(terminal, y) {
  // A terminal that has become narrower keeps the old cells beyond its last column.
  const text = terminal.buffer.active.getLine(y)?.translateToString(false, 0, terminal.cols) ?? "";
  // Lines and boxes would be read out one character at a time.
  return text.replace(/[\s\u2500-\u259f]+/g, " ").trim();
}
