// The WebSocket to the visitor's console, which is opened again whenever it is lost.

const PING_MS = 3000;
const MAX_MISSED_PINGS = 3;
const MAX_RETRY_MS = 4000;
const FIRST_ENDING = 4000; // see `Ending` in connection.py

export class Connection {
  #query;
  #listener;
  #page = crypto.getRandomValues(new Uint32Array(2)).join("-");
  #socket = null;
  #attempts = 0;
  #failures = 0;
  #missedPings = 0;
  #hasConsole = false;
  #retry = null;

  // `query()` returns what to ask for. `listener` has these methods:
  // - output(bytes) and message(kind, content), for what the console sends;
  // - opened(), and lost(failures), with the number of failures in a row;
  // - ended(code), after which there is no further attempt.
  constructor(query, listener) {
    this.#query = query;
    this.#listener = listener;
    setInterval(() => this.#ping(), PING_MS);
    const hurry = () => this.#retry !== null && this.#open();
    addEventListener("online", hurry);
    document.addEventListener("visibilitychange", hurry);
    this.#open();
  }

  // Without a connection the message is dropped: nobody wants to make moves blindly.
  send(text) {
    if (this.#socket?.readyState === WebSocket.OPEN) this.#socket.send(text);
  }

  #open() {
    clearTimeout(this.#retry);
    this.#retry = null;
    this.#missedPings = 0;
    const url = new URL("ws", location.href.replace(/^http/, "ws"));
    url.search = new URLSearchParams({ ...this.#query(), page: this.#page, attempt: this.#attempts++ });
    if (this.#hasConsole) url.searchParams.set("resume", "1");
    const socket = (this.#socket = new WebSocket(url));
    socket.binaryType = "arraybuffer";
    socket.onopen = () => this.#listener.opened();
    socket.onmessage = ({ data }) => this.#receive(data);
    socket.onclose = ({ code }) => {
      if (code < FIRST_ENDING) return this.#reopen();
      this.#socket = null;
      this.#listener.ended(code);
    };
  }

  #receive(data) {
    this.#missedPings = this.#failures = 0;
    if (typeof data === "string") return this.#listener.message(...JSON.parse(data));
    this.#hasConsole = true;
    this.#listener.output(new Uint8Array(data));
  }

  // A browser takes minutes to notice a dead connection. This counts pings and not time,
  // because timers stand still in a hidden tab and under a closed lid.
  #ping() {
    if (this.#socket === null) return;
    if (this.#missedPings++ >= MAX_MISSED_PINGS) this.#reopen();
    else this.send('["ping"]');
  }

  #reopen() {
    const socket = this.#socket;
    this.#socket = socket.onopen = socket.onmessage = socket.onclose = null;
    socket.close();
    const delay = Math.min(MAX_RETRY_MS, 250 * 2 ** this.#failures++);
    this.#retry = setTimeout(() => this.#open(), delay * (0.5 + Math.random() / 2));
    this.#listener.lost(this.#failures);
  }
}
