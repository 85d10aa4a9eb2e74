// The console as ordinary text, for screen readers and for copying. It knows nothing of a server.

/** @import { Terminal } from "@xterm/xterm" */

/** @typedef {{ title: string, paragraphs: string[], news: string[], unsaved: string, moves?: string[], log?: string[] }} Reading */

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
 * The lines of `moves` and `log` are many, so they are only shown.
 * @param {HTMLElement} panel
 * @param {HTMLElement} announcer
 * @returns {(reading: Reading) => void}
 */
export function readingView(panel, announcer) {
  /** @type {string[]} */
  let known = [];
  panel.replaceChildren(element("h2", ""));
  return ({ title, paragraphs, news, moves = [], log = [] }) => {
    const parts = [title, ...paragraphs, ...news].filter(Boolean);
    const fresh = parts.filter((part) => !known.includes(part));
    known = parts;
    if (fresh.length) announcer.replaceChildren(...fresh.map((part) => element("p", part)));
    showLines(panel, "p", [title || "Lab", ...paragraphs, ...moves, ...log]);
  };
}

/**
 * Gives each line a child. Those that stay are not touched, so the reader keeps place and selection.
 * @param {HTMLElement} parent
 * @param {keyof HTMLElementTagNameMap} tag for new children
 * @param {string[]} lines
 */
function showLines(parent, tag, lines) {
  lines.forEach((line, index) => {
    const child = parent.children[index] ?? parent.appendChild(element(tag, ""));
    if (child.textContent !== line) child.textContent = line;
  });
  while (parent.children.length > lines.length) parent.lastChild?.remove();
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
    showLines(mirror, "div", lines);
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
