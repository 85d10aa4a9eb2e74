// The worker that runs Python. It starts with the first message, and is ended if the user's code hangs.

const MAX_CALL_SECONDS = 10;

// Recursion through C, as in `__str__`, fills the browser's stack before Python's limit is reached.
const STACK_OVERFLOW = /call stack size|too much recursion/i;
const ENDLESS_RECURSION =
  "the recursion is too deep. A function probably calls itself without end, directly or through others";

/** @typedef {{ columns: number, text: string }} Layout */
/** @typedef {{ text: string, layouts?: Layout[], line?: number | null, hasCounterexample?: boolean }} Verdict */

export class Python {
  /** @type {Worker | null} */
  #worker = null;
  /** @type {number | null} While the user's code runs: its line, or 0 if that is unknown. */
  #line = null;
  #seconds = 0;

  /**
   * `on` has a function for each kind of message, and `stopped` for the user's code.
   * @param {Record<string, (content: any) => void>} on
   */
  constructor(on) {
    this.on = on;
    // Counting ticks, not time, leaves out a sleep of the machine.
    setInterval(() => {
      if (this.#line === null || ++this.#seconds <= MAX_CALL_SECONDS) return;
      this.#blame(`it has not returned after ${MAX_CALL_SECONDS} seconds, so it was stopped`);
    }, 1000);
  }

  get isRunning() {
    return this.#worker !== null;
  }

  /**
   * @param {string} kind
   * @param {unknown} content
   */
  send(kind, content) {
    if (!this.#worker) {
      this.#worker = new Worker(new URL("worker.js", import.meta.url), { type: "module" });
      this.#worker.onmessage = ({ data }) => {
        const [kind, content] = JSON.parse(data);
        this.#receive(kind, content);
      };
      this.#worker.onerror = ({ message }) =>
        this.#receive(message ? "failed" : "missing", message);
    }
    this.#worker.postMessage([kind, content]);
  }

  /**
   * Sends what is not worth starting Python for.
   * @param {string} kind
   * @param {unknown} content
   */
  sendIfRunning(kind, content) {
    if (this.isRunning) this.send(kind, content);
  }

  stop() {
    this.#worker?.terminate();
    this.#worker = this.#line = null;
  }

  /**
   * @param {string} kind
   * @param {any} content
   */
  #receive(kind, content) {
    if (kind === "running" || kind === "returned") {
      this.#line = content;
      this.#seconds = 0;
    } else if (kind === "failed" && this.#line !== null) {
      this.#blame(STACK_OVERFLOW.test(content) ? ENDLESS_RECURSION : "it has ended Python");
    } else {
      if (["failed", "missing", "unusable"].includes(kind)) this.stop();
      this.on[kind](content);
    }
  }

  /** @param {string} reason */
  #blame(reason) {
    const line = this.#line;
    this.stop();
    this.on.stopped({
      text: `The code fails${line ? ` at or near line ${line}` : ""}: ${reason}.`,
      line,
    });
  }
}
