// Reads the file that a student opens for the grader.

const PYTHON = /\.py(\.txt)?$/i;
const NOTEBOOK = /\.ipynb(\.txt|\.json)?$/i;
const COMMENT_OR_STRING = /#.*|("""|''')[^]*?\1|(["'])(?:\\.|[^\\\n])*?\2/g;

/**
 * Returns the file that is meant for the grader, if there is one.
 * @param {File[]} files
 */
export function findCode(files) {
  const python = files.find(({ name }) => PYTHON.test(name));
  return python ?? files.find(({ name }) => NOTEBOOK.test(name));
}

/**
 * Returns a file's text, or a message that says why the editor cannot take it.
 * @param {File} file
 * @param {number} maxBytes
 * @returns {Promise<{ text?: string, problem?: string }>}
 */
export async function readCode(file, maxBytes) {
  const { name } = file;
  if (NOTEBOOK.test(name)) return { problem: `${name} is a notebook. Grading needs a .py file.` };
  if (file.size > maxBytes) return { problem: `${name} is too large to be graded.` };
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = { 255: "utf-16le", 254: "utf-16be" }[bytes[0]] ?? "utf-8";
  const notUtf8 = { problem: `${name} is not UTF-8. Save it as UTF-8, and open it again.` };
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.includes("\0") ? notUtf8 : { text }; // as in UTF-16 without a byte order mark
  } catch {
    return notUtf8;
  }
}

/**
 * Returns the exercise that some Python is written for.
 * @param {string} text
 */
export function exerciseOf(text) {
  const code = text.replace(COMMENT_OR_STRING, "");
  return /\bLeader\b/.test(code) && /\bon_request\b/.test(code) ? "log" : "value";
}
