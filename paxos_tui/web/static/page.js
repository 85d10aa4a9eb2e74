// Runs after textual-serve's script, which draws the terminal and opens the socket.
"use strict";

// By close code: see `Ending` in visit.py.
const ENDINGS = {
  4000: "You have left the course.",
  4001: "Something went wrong, and the course had to close.",
  4002: "You were away for a while, so your place was freed.",
  4003: "This session has grown too large, and had to close.",
  4004: "You have opened the course in another tab or browser.",
  4005: "The class is full.",
  4006: "The server has stopped.",
  4007: "The server could not read a message from this page.",
};
const FULL = 4005;

const terminal = document.querySelector("#terminal");
const notice = document.querySelector("#notice p");
const again = document.querySelector("#notice button");
const warning = document.querySelector("#warning");
let hasUnsavedProgress = false;

function focusTerminal() {
  terminal.querySelector("textarea")?.focus();
}

function warn(text) {
  warning.textContent = text;
  warning.hidden = false;
  dispatchEvent(new Event("resize"));
}

function download({ name, text }) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

function receive({ data }) {
  const [kind, content] = typeof data === "string" ? JSON.parse(data) : [];
  if (kind === "download") download(content);
  if (kind === "unsaved") {
    hasUnsavedProgress = true;
    warn("The server cannot save your progress. Tell your lecturer.");
  }
}

function showEnding({ code }) {
  if (code === FULL) return location.reload();
  const kept = hasUnsavedProgress ? "" : " Your finished lessons are kept.";
  notice.textContent = (ENDINGS[code] ?? "The connection to the server is lost.") + kept;
  again.hidden = false;
  again.focus();
}

// The script keeps its socket to itself, so this is the only way to listen to it.
window.WebSocket = class extends WebSocket {
  constructor(url) {
    super(`${url}&view=${terminal.dataset.view}`);
    this.addEventListener("open", focusTerminal);
    this.addEventListener("message", receive);
    this.addEventListener("close", showEnding);
  }

  send(text) {
    if (new Blob([text]).size >= terminal.dataset.maxBytes) warn("That text is too long to paste.");
    else if (this.readyState === this.OPEN) super.send(text);
  }
};

// Without TLS, a page has only the old way to the clipboard.
navigator.clipboard ??= {
  async writeText(text) {
    const fill = (event) => {
      event.clipboardData.setData("text/plain", text);
      event.preventDefault();
      event.stopPropagation();
    };
    addEventListener("copy", fill, true);
    document.execCommand("copy");
    removeEventListener("copy", fill, true);
  },
};

// Leave reloading, full screen and pasting to the browser.
terminal.addEventListener("keydown", (event) => {
  const isPaste = event.ctrlKey && event.key.toLowerCase() === "v";
  if (isPaste || ["F5", "F11"].includes(event.key)) event.stopPropagation();
}, true);

again.addEventListener("click", () => location.reload());
document.querySelector("details").addEventListener("toggle", ({ target }) => {
  if (!target.open) focusTerminal();
});
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());

history.replaceState(null, "", location.pathname); // the script would obey ?ping= and ?delay=
terminal.dataset.sessionWebsocketUrl = new URL("ws", location).href.replace(/^http/, "ws");

// The console needs 80 by 24 cells, which are measured once, in the font that is loaded by then.
const fitting = Math.min(innerWidth / 84 / 0.6, (innerHeight - 26) / 25 / 1.35);
terminal.dataset.fontSize = Math.max(8, Math.min(16, Math.floor(fitting)));
const start = window.onload;
window.onload = () => document.fonts.load('16px "Roboto Mono"').finally(start);
