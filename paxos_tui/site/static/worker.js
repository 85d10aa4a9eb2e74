// Runs Python, and passes messages between it and the page: see tab.py.

import built from "./built.js";
import createPyodideModule from "./pyodide.asm.js";
import { loadPyodide } from "./pyodide.js";

/** @import { PyodideAPI } from "pyodide" */

const MAX_MEMORY_BYTES = 2 ** 30;
const TOTAL_BYTES = Object.values(built.sizes).reduce((sum, size) => sum + size);
/** @type {(kind: string, content?: unknown) => void} */
const send = (kind, content) => postMessage(JSON.stringify([kind, content]));
/** @param {any} error */
async function fail(error) {
  await Promise.all(downloads.values()); // a file that did not arrive whole is the better reason
  send("failed", String(error?.message ?? error));
}

// Pyodide fetches its own files, and tells neither of its progress nor of a failure.
const plainFetch = fetch;
/** @type {Map<string, Promise<void>>} By file name. Each ends when its fault, if any, is reported. */
const downloads = new Map();
let loadedBytes = 0;
self.fetch = async (url, options) => {
  const name = String(url).split("/").at(-1) ?? "";
  const response = await plainFetch(url, options).catch(() => Response.error());
  if (Object.hasOwn(built.sizes, name)) {
    const download = countBytes(name, response.clone()).catch(() => send("missing"));
    downloads.set(name, download);
  }
  // Only an unchanged response gets its compiled code cached, but some hosts do not know the type.
  const headers = { "Content-Type": "application/wasm" };
  const isMistyped =
    name.endsWith(".wasm") && response.headers.get("Content-Type") !== headers["Content-Type"];
  return isMistyped ? new Response(response.body, { headers }) : response;
};

/**
 * @param {string} name
 * @param {Response} response
 */
async function countBytes(name, response) {
  if (!response.ok || !response.body) throw new Error(response.statusText);
  const reader = response.body.getReader();
  let size = 0;
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    size += chunk.value.length;
    loadedBytes += chunk.value.length;
    send("loading", { loadedBytes, totalBytes: TOTAL_BYTES });
  }
  // A host may reformat JSON without harm.
  if (size !== built.sizes[name] && !name.endsWith(".json")) {
    send(
      "unusable",
      `Python cannot start, because the host has sent a damaged ${name}: ${size} bytes instead of ${built.sizes[name]}. Reload the page. If that does not help, tell whoever gave you the link.`,
    );
  }
}

// Pyodide only logs a module that does not compile, and then waits for ever.
const { instantiateStreaming } = WebAssembly;
WebAssembly.instantiateStreaming = (source, imports) =>
  instantiateStreaming(source, imports).catch(async (error) => {
    await downloads.get("pyodide.asm.wasm"); // the browser is not to blame for a damaged file
    send("unusable", `${compileFailure(error)} The browser says: ${error.message}`);
    return new Promise(() => {}); // the page ends this worker
  });

/** @param {Error} error */
function compileFailure({ message }) {
  if (/content security|\bCSP\b/i.test(message)) {
    return "Python cannot start, because this host's security policy forbids WebAssembly.";
  }
  if (/out of memory|allocat/i.test(message)) {
    return "Python cannot start, because the browser has too little memory. Close other tabs.";
  }
  return "Python cannot start, because this browser cannot compile it. Try a newer browser.";
}

// Code that eats memory gets a MemoryError, before the browser ends the whole tab.
const { grow } = WebAssembly.Memory.prototype;
WebAssembly.Memory.prototype.grow = function growWithinLimit(pages) {
  if (this.buffer.byteLength + pages * 2 ** 16 > MAX_MEMORY_BYTES)
    throw new RangeError("out of memory");
  return grow.call(this, pages);
};

async function start() {
  const code = fetch("code.zip");
  const env = {
    PYTHONHASHSEED: "0",
    PYTHONWARNINGS: "ignore",
    TEXTUAL_COLOR_SYSTEM: "truecolor",
    ESCDELAY: "1",
  };
  const indexURL = new URL(".", location.href).href;
  const python = await loadPyodide({ env, createPyodideModule, indexURL, stdin: () => null });
  const extractDir = python.pyimport("site").getsitepackages()[0];
  python.unpackArchive(await (await code).arrayBuffer(), "zip", { extractDir });
  const course = built.course && `${extractDir}/course/${built.course}`;
  return {
    python,
    tab: python
      .pyimport("paxos_tui.site.tab")
      .Tab((/** @type {string} */ text) => postMessage(text), course),
  };
}

/**
 * The browser reads the files as Python asks for them, so a large recording is not copied.
 * @param {PyodideAPI} python
 * @param {File[]} files
 */
function mount({ FS }, files) {
  const folder = `/tmp/files-${Date.now()}`;
  FS.mkdir(folder);
  // @ts-expect-error: Pyodide's types lack `filesystems`.
  FS.mount(FS.filesystems.WORKERFS, { files }, folder);
  FS.chdir(folder);
}

const started = start();
started.catch(fail);
onmessage = ({ data: [kind, content] }) =>
  started
    .then(({ python, tab }) => {
      if (kind === "files") mount(python, content);
      else tab.receive(JSON.stringify([kind, content]));
    })
    .catch(fail);
onunhandledrejection = ({ reason }) => fail(reason);
