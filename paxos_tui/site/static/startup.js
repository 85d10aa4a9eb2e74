// Names what the address will open, and says why the page cannot start.
//
// The build puts this script into index.html, so it runs even if no other can be fetched. It keeps
// to old syntax, to reach the browsers that are too old for the others.

(function () {
  const UNREACHABLE =
    "A part of the site could not be loaded. Check the connection, and reload the page.";
  const OTHER_HOST = "The site needs an ordinary web host. Tell whoever gave you the link.";

  /** @param {string} selector */
  const $ = (selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
  /** @type {{ titles: Record<string, string>, files: string[] }} */
  const page = JSON.parse($("#page-data").textContent);
  let hasFailed = false;

  function nameDestination() {
    const address = new URLSearchParams(location.hash.slice(1).toLowerCase());
    const [view, argument] = Array.from(address)[0] || ["", ""];
    const keys = [`${view}=${argument.replace(/^0+/, "")}`, view];
    const key = keys.find((candidate) => Object.keys(page.titles).includes(candidate));
    $("#destination").textContent = key ? page.titles[key] : "";
  }

  /** Returns what keeps this browser from running the site, or "". */
  function obstacle() {
    if (location.protocol === "file:") {
      return "The site cannot run from a file. Put its folder on a web host, or serve it with: python3 -m http.server";
    }
    if (self.origin === "null") {
      return "The site cannot run in this sandbox. The frame or the host has to set allow-same-origin.";
    }
    if (!window.WebAssembly) {
      return "The site cannot start, because WebAssembly is missing or switched off in this browser.";
    }
    if (!window.Worker || !("noModule" in HTMLScriptElement.prototype)) {
      return "The site cannot start, because this browser is too old.";
    }
    return "";
  }

  /**
   * Asks for a file again, and returns what is wrong with it, or "".
   * @param {string} path
   */
  async function examine(path) {
    const name = path.split("/").pop();
    const response = await fetch(path).catch(() => null);
    if (!response) {
      const unfollowed = await fetch(path, { redirect: "manual" }).catch(() => null);
      return unfollowed && unfollowed.type === "opaqueredirect"
        ? `The site cannot start here, because this host redirects its files to another one, as some course systems do. ${OTHER_HOST}`
        : UNREACHABLE;
    }
    if (response.body) response.body.cancel();
    if (!response.ok) {
      return `The host could not deliver ${name} (error ${response.status}). Reload the page. If that does not help, tell whoever gave you the link.`;
    }
    const type = response.headers.get("Content-Type") || "no type";
    if (path.endsWith(".js") && !/(java|ecma)script/i.test(type)) {
      return `The site cannot start here, because this host sends ${name} as ${type}, not as JavaScript. ${OTHER_HOST}`;
    }
    return "";
  }

  // A browser does not tell a page why a script did not load, or which of its imports.
  window.explainMissingFile = async () => {
    const faults = await Promise.all(page.files.map(examine));
    return faults.find(Boolean) || UNREACHABLE;
  };

  /** @param {string | Promise<string>} cause Only the first counts: the others follow from it. */
  async function fail(cause) {
    if (hasFailed) return;
    hasFailed = true;
    const text = await cause;
    $("#status p[role=status]").textContent = text;
    $("#status progress").hidden = true;
    $("#status").classList.add("failed");
  }

  // A cache may have kept this page from before a new publication, and an iframe has no Reload.
  function offerReload() {
    const button = $("#status button");
    button.textContent = "Try again";
    button.onclick = () => location.reload();
    button.hidden = false;
  }

  /** @param {ErrorEvent} event */
  function onError(event) {
    if (hasFailed || document.body.classList.contains("started")) return;
    if (event.target instanceof HTMLScriptElement && window.explainMissingFile) {
      fail(window.explainMissingFile()).then(offerReload);
    } else if (event.error instanceof SyntaxError) {
      fail(
        `The site cannot start. This browser is too old for its scripts, or one is damaged: ${event.error.message}`,
      );
    } else if (event.error) {
      fail(`The site cannot start. ${event.error}`);
    }
  }

  nameDestination();
  addEventListener("hashchange", nameDestination);
  addEventListener("error", onError, true);
  $("#status p[role=status]").textContent = "Loading the page.";
  $("#status progress").hidden = false;
  if (obstacle()) fail(obstacle());
})();
