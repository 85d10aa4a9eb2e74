// The text of a lesson on an upright phone, where the console's 60 columns make its font tiny.

/**
 * See `Paragraph` in course/pages.py.
 * @typedef {[text: string, paint: string, answer: number, isAttached: boolean, indent: number]} Paragraph
 */
/** @typedef {{ paragraphs: Paragraph[], is_task: boolean }} PageText */

/** Matches where the page has room for the text. It then takes that over from the console. */
export const ROOM_FOR_TEXT = matchMedia(
  "(pointer: coarse) and (orientation: portrait) and (max-width: 480px) and (min-height: 640px)",
);

/** @param {Paragraph} paragraph */
function paragraphElement([text, paint, answer, isAttached, indent]) {
  if (answer) {
    const button = document.createElement("button");
    const properties = { type: "button", value: String(answer), className: `turns-page ${paint}` };
    const number = Object.assign(document.createElement("kbd"), { textContent: String(answer) });
    button.append(number, text.slice(indent));
    return Object.assign(button, properties);
  }
  const line = Object.assign(document.createElement("p"), { textContent: text, className: paint });
  line.classList.toggle("attached", isAttached);
  line.classList.toggle("code", indent > 0);
  line.style.setProperty("--indent", `${indent}ch`);
  return line;
}

export class LessonText {
  element = Object.assign(document.createElement("div"), { id: "lesson", hidden: true });
  #shown = "";
  #page = "";

  /**
   * A new page begins at its top. In a task, news comes last, so the text is scrolled to it.
   * @param {PageText | null} text
   * @param {string} page
   */
  show(text, page) {
    const { paragraphs = [], is_task: isTask = false } = text ?? {};
    const shown = JSON.stringify([paragraphs, page]);
    if (shown === this.#shown) return; // replacing an answer under a finger would lose the tap
    this.element.hidden = paragraphs.length === 0;
    this.element.classList.toggle("task", isTask);
    this.element.replaceChildren(...paragraphs.map(paragraphElement));
    this.element.scrollTop = isTask && page === this.#page ? this.element.scrollHeight : 0;
    this.#shown = shown;
    this.#page = page;
  }
}
