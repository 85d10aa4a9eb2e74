// The page of `paxos-tui serve`: joins the terminal to its connection, and shows what happens to it.

import { Connection } from "./connection.js";
import { confirmLeaving, followedLink } from "./leaving.js";
import { ROOM_FOR_TEXT } from "./lesson.js";
import { mirrorScreen, readingView } from "./reader.js";
import { openButtons } from "./buttons.js";
import { shareScrolling } from "./scrolling.js";
import { download, hasTouch, openTerminal } from "./terminal.js";

/**
 * By close code: see `Ending` in connection.py.
 * @type {Record<number, string>}
 */
const ENDINGS = {
  4000: "You have left the course.",
  4001: "Something went wrong, and the course had to close.",
  4002: "You were away for a while, so your place was freed.",
  4003: "This session has grown too large, and had to close.",
  4004: "You have opened the course in another tab or browser.",
  4005: "The class is full.",
  4006: "The server has stopped.",
  4007: "The server could not read a message from this page.",
  4008: "Your place was freed while you were offline, so an unfinished lesson starts again.",
};
const FULL = 4005;
const RECONNECTING = "The connection is lost. Reconnecting…";
const BLOCKED =
  "The server answers, but something on the way blocks its WebSocket. Tell your lecturer. Reconnecting…";

/** @param {string} selector */
const $ = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
const [frame, notice, again, warning] = ["#terminal", "#notice", "#notice button", "#warning"].map(
  $,
);
const terminal = await openTerminal(frame, window.xterm, $("nav a"));
const buttons = openButtons(terminal, frame);
shareScrolling(terminal, frame);
// The buttons take rows from the terminal, and the console should begin with those that are left.
if (buttons) await new Promise((resolve) => new ResizeObserver(resolve).observe(frame));
const showReading = readingView($("#reading"), $("#announcer"));
let { lesson } = frame.dataset;
let hasUnsavedProgress = false;
let unsavedMoves = "";

/** @param {string} text */
function warn(text) {
  warning.textContent = text;
  warning.hidden = false;
}

/** @param {string} text */
function showNotice(text) {
  const line = $("#notice p");
  notice.hidden = false;
  if (line.textContent !== text) line.textContent = text;
}

/** @param {[kind: string, ...content: unknown[]]} message */
function send(...message) {
  const text = JSON.stringify(message);
  if (new Blob([text]).size >= Number(frame.dataset.maxBytes))
    warn("That text is too long to paste.");
  else connection.send(text);
}

function reportScreen() {
  send("touch", hasTouch(), ROOM_FOR_TEXT.matches);
}

function size() {
  return { width: terminal.cols, height: terminal.rows };
}

const connection = new Connection(() => ({ ...size(), view: frame.dataset.view, lesson }), {
  opened() {
    send("resize", size());
  },
  output(bytes) {
    terminal.write(bytes);
    if (notice.hidden) return;
    notice.hidden = true;
    reportScreen();
    if (document.activeElement === document.body) terminal.focus();
    // The link has done its job. From now on, a reload stays in whichever lesson is open.
    lesson = "";
    history.replaceState(null, "", location.pathname);
  },
  message(kind, content) {
    if (kind === "download") download(content);
    if (kind === "reading") {
      showReading(content);
      unsavedMoves = content.unsaved;
    }
    if (kind === "buttons") buttons?.show(content);
    if (kind === "unsaved") {
      hasUnsavedProgress = true;
      warn("The server cannot save your progress. Tell your lecturer.");
    }
  },
  lost(isBlocked) {
    showNotice(isBlocked ? BLOCKED : RECONNECTING);
  },
  refused() {
    location.reload(); // the server's page gives the reason
  },
  ended(code) {
    if (code === FULL) return location.reload();
    showNotice(ENDINGS[code] + (hasUnsavedProgress ? "" : " Your finished lessons are kept."));
    unsavedMoves = "";
    frame.inert = true;
    again.hidden = false;
    again.focus();
  },
});

terminal.onData((keys) => send("stdin", keys));
terminal.onResize(() => send("resize", size()));
ROOM_FOR_TEXT.onchange = reportScreen;
mirrorScreen(terminal, $("#mirror"));

addEventListener("click", async (click) => {
  const link = followedLink(click, "nav a:not([aria-current])");
  if (!link) return;
  click.preventDefault();
  if (await confirmLeaving(unsavedMoves)) location.assign(link.href);
  else terminal.focus();
});
again.addEventListener("click", () => location.reload());
addEventListener("keydown", ({ key, target }) => {
  if (key === "Enter" && target === document.body && !again.hidden) again.click();
});
addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
