// The bar of buttons for touch screens. The console says which it has: see buttons.py.

import { LessonText } from "./lesson.js";
import { hasTouch } from "./terminal.js";

/** @import { Terminal } from "@xterm/xterm" */
/** @import { PageText } from "./lesson.js" */

/**
 * @typedef {object} Button
 * @property {string} key
 * @property {string} label
 * @property {boolean} [is_on]
 * @property {boolean} [is_refused]
 * @property {boolean} [is_disabled]
 * @property {boolean} [turns_page]
 */
/** @typedef {{ text: string, is_prompt: boolean }} TextField */
/** @typedef {{ buttons: Button[], more: Button[], field: TextField | null, page: string, text: PageText | null }} Bar */

/**
 * What a terminal sends for the keys that have a name. Any other key is a character.
 * @type {Record<string, string>}
 */
const SEQUENCES = {
  enter: "\r",
  space: " ",
  backspace: "\x7f",
  escape: "\x1b",
  up: "\x1b[A",
  down: "\x1b[B",
  right: "\x1b[C",
  left: "\x1b[D",
  home: "\x1b[H",
  end: "\x1b[F",
  pgup: "\x1b[5~",
  pgdn: "\x1b[6~",
  "ctrl+y": "\x19",
};
const CLEAR_FIELD = "\x05\x15"; // Ctrl-E and Ctrl-U
const ARROWS = { left: "←", up: "↑", down: "↓", right: "→" };

/** A tap this soon after a lesson has turned its page was meant for the page before. */
const NEW_PAGE_MS = 500;
/** How long to wait for the next page, in case the key was lost with the connection. */
const PAGE_TIMEOUT_MS = 10_000;

/** Measures the words of a label, so that touch.css can shrink one that would not fit. */
const ruler = /** @type {CanvasRenderingContext2D} */ (element("canvas", {}).getContext("2d"));
ruler.font = "100px system-ui, sans-serif";

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @returns {HTMLElementTagNameMap[Tag]}
 */
function element(tag, properties) {
  return Object.assign(document.createElement(tag), properties);
}

/**
 * A button shows its key too, because lessons and hints name keys.
 * @param {Button} button
 */
function keyButton({ key, label, is_on, is_refused, is_disabled, turns_page }) {
  const button = element("button", { type: "button", value: key, disabled: Boolean(is_disabled) });
  button.append(element("kbd", { textContent: key }), element("span", { textContent: label }));
  const ems = Math.max(...label.split(" ").map((word) => ruler.measureText(word).width / 100));
  button.style.cssText = `--letters: ${key.length}; --ems: ${ems}`;
  button.classList.toggle("refused", Boolean(is_refused));
  button.classList.toggle("turns-page", Boolean(turns_page));
  if (is_on) button.ariaPressed = "true";
  return button;
}

/**
 * Updates the button of a key in place, since replacing one under a finger would lose the tap.
 * @param {HTMLElement} group
 * @param {Button[]} buttons
 */
function fill(group, buttons) {
  buttons.map(keyButton).forEach((button, index) => {
    const old = /** @type {HTMLButtonElement | undefined} */ (group.children[index]);
    if (!old) group.append(button);
    else if (old.value !== button.value) old.replaceWith(button);
    else if (!old.isEqualNode(button)) {
      const { className, disabled, ariaPressed } = button;
      Object.assign(old, { className, disabled, ariaPressed, style: button.style.cssText });
      old.replaceChildren(...button.children);
    }
  });
  while (group.children.length > buttons.length) group.lastChild?.remove();
}

export class ButtonBar {
  element = element("div", { id: "buttons", role: "group", ariaLabel: "Keys of the console" });
  lesson = new LessonText();
  #terminal;
  #actions = element("div", { className: "actions" });
  #sheet = element("div", { className: "sheet", hidden: true });
  #more = element("button", { type: "button", className: "more", textContent: "more" });
  // Soft keyboards correct and compose words, which only a real field handles well.
  #field = element("input", {
    hidden: true,
    autocapitalize: "none",
    autocomplete: "off",
    spellcheck: false,
    enterKeyHint: "go",
  });
  /** @type {string | null} The text that was typed, or null if the console may have another. */
  #typed = null;
  /** @type {Button[]} */
  #moreButtons = [];
  #page = "";
  #pauseTimer = 0;

  /** @param {Terminal} terminal */
  constructor(terminal) {
    this.#terminal = terminal;
    this.element.append(this.#sheet, this.#field, this.#actions, this.#pad());
    this.element.addEventListener("click", ({ target }) => {
      const button = /** @type {Element} */ (target).closest("button");
      if (button === this.#more) this.#showSheet(Boolean(this.#sheet.hidden));
      else if (button) this.#tap(button);
    });
    this.lesson.element.addEventListener("click", ({ target }) => {
      const answer = /** @type {Element} */ (target).closest("button");
      if (answer && !this.#actions.ariaBusy) this.#tap(answer);
    });
    this.element.addEventListener("mousedown", (event) => {
      if (event.target !== this.#field) event.preventDefault(); // the focus stays where it is
    });
    this.#field.setAttribute("autocorrect", "off");
    this.#field.addEventListener("input", () => this.#sendText());
    this.#field.addEventListener("keydown", ({ key, isComposing }) => {
      if (["Enter", "Escape"].includes(key) && !isComposing) this.#press(key.toLowerCase());
    });
    this.#showSheet(false);
  }

  /** @param {Bar} bar */
  show({ buttons, more, field, page, text }) {
    if (this.#page && page !== this.#page && (page || this.#actions.ariaBusy)) {
      this.#pause(NEW_PAGE_MS);
    }
    this.#page = page;
    this.lesson.show(text, page);
    fill(this.#actions, buttons);
    this.#actions.dataset.count = String(buttons.length);
    this.#moreButtons = more;
    if (this.#sheet.hidden) fill(this.#sheet, more); // an open sheet must not move under a finger
    this.#more.disabled = more.length === 0;
    if (this.#more.disabled) this.#showSheet(false);
    if (field) this.#showField(field);
    else this.#hideField();
  }

  /** Returns the buttons that every view has. */
  #pad() {
    const pad = element("div", { className: "pad" });
    const arrows = Object.entries(ARROWS).map(([key, arrow]) =>
      element("button", { type: "button", value: key, ariaLabel: key, textContent: arrow }),
    );
    pad.append(keyButton({ key: "escape", label: "close" }), ...arrows, this.#more);
    return pad;
  }

  /** @param {HTMLButtonElement} button */
  #tap(button) {
    if (this.#actions.ariaBusy && this.#actions.contains(button)) return;
    if (button.matches(".turns-page")) this.#pause(PAGE_TIMEOUT_MS);
    this.#press(button.value);
  }

  /**
   * Ignores taps on the console's buttons, so that one too many does not skip a page.
   * @param {number} milliseconds
   */
  #pause(milliseconds) {
    this.#actions.ariaBusy = "true";
    window.clearTimeout(this.#pauseTimer);
    this.#pauseTimer = window.setTimeout(() => (this.#actions.ariaBusy = null), milliseconds);
  }

  /** @param {string} key */
  #press(key) {
    const closesSheet = key === "escape" && !this.#sheet.hidden;
    this.#showSheet(false);
    this.#typed = null;
    if (!closesSheet) this.#terminal.input(SEQUENCES[key] ?? key);
  }

  /** @param {boolean} isShown */
  #showSheet(isShown) {
    this.#sheet.hidden = !isShown;
    fill(this.#sheet, this.#moreButtons);
    this.#more.ariaExpanded = String(isShown);
  }

  /** @param {TextField} field */
  #showField({ text, is_prompt }) {
    const isNew = this.#field.hidden;
    this.#field.hidden = false;
    this.#field.placeholder = is_prompt ? "Type here" : "Search";
    if (this.#typed === null) this.#field.value = text;
    if (isNew && is_prompt) {
      this.#field.focus();
      this.#field.select();
    }
  }

  #hideField() {
    if (document.activeElement === this.#field) this.#terminal.focus();
    this.#field.hidden = true;
    this.#typed = null;
  }

  /** Makes the console's field equal to ours. */
  #sendText() {
    const text = this.#field.value;
    const kept = this.#typed && text.startsWith(this.#typed) ? this.#typed.length : 0;
    if (kept === 0) this.#terminal.input(CLEAR_FIELD);
    if (kept < text.length) this.#terminal.paste(text.slice(kept));
    this.#typed = text;
  }
}

/**
 * On a touch screen, puts a lesson's text and a bar of buttons after the terminal's `element`, and returns it.
 * Only the bar's own field opens the soft keyboard.
 * @param {Terminal} terminal
 * @param {HTMLElement} element
 */
export function openButtons(terminal, element) {
  if (!hasTouch()) return null;
  const bar = new ButtonBar(terminal);
  element.after(bar.lesson.element, bar.element);
  terminal.textarea?.setAttribute("inputmode", "none");
  return bar;
}
