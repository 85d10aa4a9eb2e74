// The grader's view: an editor for each exercise, the progress and the report.

import built from "./built.js";
import { Draft } from "./draft.js";
import { showMessage } from "./message.js";
import { download } from "./terminal.js";

/** @import { Ace } from "ace-builds" */
/** @import { Layout, Python, Verdict } from "./python.js" */
/** @import { Store } from "./storage.js" */

/** @typedef {{ draft: Draft, session: Ace.EditSession }} Exercise */

const WELCOME = `Fill in the methods, and press Grade or Ctrl-Enter. The grader searches for a run in which your code goes wrong, shows this counterexample and marks the line.

Your code stays in this browser. Escape leaves the editor.`;
const SEARCHING =
  "Most bugs show within seconds. A correct file goes through every search, which can take minutes.";
const OUTDATED = "OUTDATED: the code has changed since this report. Press Grade.\n";
const KEPT = "Your old text is under “Earlier versions”.";
const NOT_KEPT = "This browser cannot keep a copy of your present text. Replace it anyway?";
/** @type {Record<string, string>} */
const FILE_NAMES = { value: "mine.py", log: "log.py" };

/** @param {string} selector */
const $ = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const exerciseMenu = /** @type {HTMLSelectElement} */ ($("#exercise"));
const versionMenu = /** @type {HTMLSelectElement} */ ($("#versions"));

/** @param {string} name */
function loadScript(name) {
  return new Promise((onload, onerror) => {
    document.head.append(
      Object.assign(document.createElement("script"), {
        src: new URL(name, import.meta.url),
        onload,
        onerror,
      }),
    );
  });
}

/**
 * @param {Python} python
 * @param {Store} store
 */
export async function openGrader(python, store) {
  await loadScript("ace.js");
  await Promise.all(["ace-python.js", "ace-theme.js"].map(loadScript));
  return new Grader(python, store);
}

export class Grader {
  /** @type {Map<string, Exercise>} */
  #exercises = new Map();
  #store;
  #isFollowing = false;
  /** @type {number | null} */
  #marker = null;
  #gradedText = "";
  /** Whether the report is about `#gradedText`, and not only a message. */
  #hasVerdict = false;
  #reportText = "";
  #isGrading = false;
  /** @type {Layout[]} The report in several widths, the widest first. */
  #layouts = [];

  /**
   * @param {Python} python
   * @param {Store} store
   */
  constructor(python, store) {
    this.python = python;
    this.#store = store;
    this.editor = ace.edit("editor", {
      theme: "ace/theme/github_dark",
      fontFamily: "'Roboto Mono', monospace",
      fontSize: 12,
      showPrintMargin: false,
      highlightActiveLine: false,
      enableKeyboardAccessibility: true,
      textInputAriaLabel: "Your Paxos",
    });
    const toggle = () => (this.#isGrading ? this.showMessage("Cancelled.") : this.#grade("grade"));
    this.editor.commands.addCommand({
      name: "grade",
      bindKey: "Ctrl-Enter|Command-Enter",
      exec: toggle,
    });
    $("#grade").onclick = toggle;
    $("#level").onclick = () => this.#grade("level");
    $("#save").onclick = () =>
      download({ name: FILE_NAMES[exerciseMenu.value], text: this.editor.getValue() });
    $("#reset").onclick = () => this.replaceText(built.skeletons[exerciseMenu.value], "A skeleton");
    // The menu itself replaces nothing, since each arrow key changes its value.
    $("#restore").onclick = () => {
      versionMenu.focus(); // the button is about to go
      this.replaceText(versionMenu.value, "The earlier version");
    };
    exerciseMenu.onchange = () => {
      location.hash = `grade=${exerciseMenu.value}`;
    };
    new ResizeObserver(() => this.#fitReport()).observe($("#report"), { box: "border-box" });
  }

  /**
   * Shows an exercise. Its report stays if the visitor only comes back from elsewhere.
   * @param {string} exercise
   */
  show(exercise) {
    const { session } = this.#exercise(exercise);
    if (this.editor.session !== session) this.showMessage(WELCOME);
    else if (this.#isGrading) this.showMessage("Cancelled.");
    if (!this.python.isRunning) $("#counterexample").hidden = true;
    exerciseMenu.value = exercise;
    this.editor.setSession(session);
    this.editor.resize();
    this.#listVersions();
  }

  /**
   * Replaces the text, and keeps the one before.
   * @param {string} text
   * @param {string} source what the message calls the new text
   */
  replaceText(text, source) {
    const { draft } = this.#exercise(exerciseMenu.value);
    const old = draft.text;
    if (text !== old && !draft.keepCopy() && !confirm(NOT_KEPT)) return;
    this.editor.setValue(text, -1);
    this.#listVersions(); // which also resets the menu
    const isKept = draft.versions.at(0)?.text === old;
    showMessage(`${source} has replaced the text. `, isKept ? KEPT : "");
  }

  /** @param {string} name */
  #exercise(name) {
    const exercise = this.#exercises.get(name) ?? this.#openExercise(name);
    this.#exercises.set(name, exercise);
    return exercise;
  }

  /**
   * @param {string} name
   * @returns {Exercise}
   */
  #openExercise(name) {
    const draft = new Draft(this.#store, name, built.skeletons[name], () => this.#follow(name));
    const session = ace.createEditSession(draft.text, "ace/mode/python");
    session.setUseWrapMode(true);
    session.on("change", () => {
      if (!this.#isFollowing) draft.write(session.getValue());
      if (session !== this.editor.session) return;
      this.#mark(null);
      this.#fitReport();
    });
    draft.onVersion = () => this.#listVersions();
    return { draft, session };
  }

  /**
   * Shows what another tab has written. Undo starts anew, so that it cannot take that back.
   * @param {string} name
   */
  #follow(name) {
    const { draft, session } = this.#exercise(name);
    const cursor = session.selection.getCursor();
    this.#isFollowing = true;
    session.setValue(draft.text);
    this.#isFollowing = false;
    session.selection.moveToPosition(cursor);
  }

  #listVersions() {
    const { versions } = this.#exercise(exerciseMenu.value).draft;
    const options = versions.map(({ time, text }) => {
      const date = new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "medium" });
      const lines = text.trimEnd().split("\n").length;
      return new Option(`${date}, ${lines} ${lines === 1 ? "line" : "lines"}`, text);
    });
    versionMenu.replaceChildren(versionMenu.options[0], ...options);
    versionMenu.selectedIndex = 0;
    versionMenu.hidden = !versions.length;
  }

  /** @param {"grade" | "level"} request */
  #grade(request) {
    this.showMessage(SEARCHING); // the grader changes its Python, so each file gets a new one
    this.showProgress(0, "Loading Python");
    this.#gradedText = this.editor.getValue();
    this.python.send(request, this.#gradedText);
  }

  /**
   * @param {number | null} share
   * @param {string} text
   */
  showProgress(share, text) {
    this.#isGrading = share !== null;
    Object.assign($("#tools progress"), { hidden: !this.#isGrading, value: share });
    $("#tools .note").textContent = text;
    $("#grade").textContent = this.#isGrading ? "Cancel" : "Grade";
    $("#level").hidden = this.#isGrading;
  }

  /** @param {Verdict} verdict */
  showVerdict(verdict) {
    this.#hasVerdict = true;
    this.#showReport(verdict);
  }

  /**
   * Ends the grading, and shows a text that says nothing about the code.
   * @param {string} text
   */
  showMessage(text) {
    this.#hasVerdict = false;
    this.#showReport({ text });
  }

  /** @param {Verdict} report */
  #showReport({ text, layouts = [], line, hasCounterexample }) {
    const wasAwaited = this.#isGrading;
    if (!hasCounterexample) this.python.stop();
    this.showProgress(null, "");
    this.#reportText = text;
    this.#layouts = layouts;
    this.#fitReport();
    $("#counterexample").hidden = !hasCounterexample;
    this.#mark(this.editor.getValue() === this.#gradedText ? line : null);
    $("#report").scrollTop = 0;
    if (wasAwaited) $("#report").scrollIntoView({ block: "nearest" });
  }

  /**
   * Shows the widest layout that fits, since the browser would wrap a step into the step numbers.
   * A report about other code than the editor's says so.
   */
  #fitReport() {
    const report = $("#report");
    const letterWidth = parseFloat(getComputedStyle(report).paddingLeft); // 1ch on each side
    const room = report.clientWidth / letterWidth - 2;
    const layout = this.#layouts.find(({ columns }) => columns <= room) ?? this.#layouts.at(-1);
    const text = layout?.text ?? this.#reportText;
    const isOutdated = this.#hasVerdict && this.editor.getValue() !== this.#gradedText;
    const warning = isOutdated ? OUTDATED : "";
    if (warning + text === report.textContent) return; // a screen reader would repeat it
    report.replaceChildren(text);
    if (warning)
      report.prepend(Object.assign(document.createElement("b"), { textContent: warning }));
  }

  /** @param {number | null | undefined} line */
  #mark(line) {
    const { session } = this.editor;
    if (this.#marker !== null) session.removeMarker(this.#marker);
    session.setAnnotations(
      line
        ? [{ row: line - 1, column: 0, type: "error", text: "The report names this line." }]
        : [],
    );
    this.#marker = line
      ? session.addMarker(new ace.Range(line - 1, 0, line - 1, 1), "blamed", "fullLine")
      : null;
    if (line) this.editor.gotoLine(line);
  }
}
