// "Open a file" gives the editor a student's code whole and in its exercise, or says why not.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";

import { exerciseOf, findCode, readCode } from "../../paxos_tui/site/static/code_file.js";

const CODE = "# Zoë's Paxos\nclass Acceptor: ...\n";
const [VALUE, LOG] = ["skeleton", "skeleton_log"].map((name) =>
  readFileSync(new URL(`../../paxos_engine/grader/${name}.py.txt`, import.meta.url), "utf8"),
);

const read = (content, name = "mine.py") => readCode(new File([content], name), 100);
const found = (...names) => findCode(names.map((name) => new File([], name)))?.name;

test("a Python file comes before a notebook, and a recording is neither", () => {
  assert.equal(found("mine.ipynb", "Mine.PY.txt"), "Mine.PY.txt");
  assert.equal(found("mine.ipynb"), "mine.ipynb");
  assert.equal(found("run.jsonl", "lab-A.toml"), undefined);
});

test("a notebook of any size is told to be a .py file", async () => {
  for (const name of ["mine.ipynb", "Mine.IPYNB", "mine.ipynb.json", "mine.ipynb.txt"]) {
    const problem = `${name} is a notebook. Grading needs a .py file.`;
    assert.deepEqual(await read("{}".repeat(100), name), { problem });
  }
});

test("a large file is refused", async () => {
  assert.match((await read("#".repeat(101))).problem, /too large/);
});

test("UTF-8, and UTF-16 that says so, keep their letters", async () => {
  const marked = `\ufeff${CODE}`;
  const utf16 = () => Buffer.from(marked, "utf16le");
  for (const content of [CODE, marked, utf16(), utf16().swap16()]) {
    assert.deepEqual(await read(content), { text: CODE });
  }
  assert.deepEqual(await read(""), { text: "" });
});

test("another encoding gets a message, and no text", async () => {
  const utf32 = Buffer.from([255, 254, 0, 0, 35, 0, 0, 0]);
  for (const content of [Buffer.from(CODE, "latin1"), Buffer.from("x = 1", "utf16le"), utf32]) {
    const problem = "mine.py is not UTF-8. Save it as UTF-8, and open it again.";
    assert.deepEqual(await read(content), { problem });
  }
});

const MENTIONS = [
  "# unlike the log's Leader, it has no on_request",
  "x = 1  # class Leader: def on_request(self, command):",
  '"""Next week:\nclass Leader:\n    def on_request(self, command):\n"""',
  "'''Leader.on_request isn't\nneeded'''",
  'print("a \\" # Leader.on_request")',
  "def on_request(self): ...",
  "class Leader: ...",
  "x = 'never closed",
];

test("comments, strings and helpers do not change the exercise", () => {
  for (const line of ["", ...MENTIONS]) {
    for (const newline of ["\n", "\r\n"]) {
      const around = (text) => [line, text, line].join("\n").replaceAll("\n", newline);
      assert.equal(exerciseOf(around(VALUE)), "value", line);
      assert.equal(exerciseOf(around(LOG)), "log", line);
    }
  }
});
