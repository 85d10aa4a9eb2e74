// No text or result is lost: between tabs, at another path, or since release 0.5.0.

import assert from "node:assert/strict";
import test from "node:test";

import { Draft } from "../../paxos_tui/site/static/draft.js";
import { Progress } from "../../paxos_tui/site/static/progress.js";
import { Store } from "../../paxos_tui/site/static/storage.js";

const SKELETON = "class Acceptor: ...";
const moodle = (resource, revision) =>
  `/moodle/pluginfile.php/${resource}/mod_resource/content/${revision}/`;

/** One host's storage. A tab hears of the others' changes only in `deliver`. */
class Browser {
  isFull = false;
  #tabs = [];

  constructor(items = {}) {
    this.items = items;
  }

  open(folder = "/a/", siteId = "one") {
    const tab = { events: [], listeners: [], refusals: 0, follows: 0 };
    const methods = {
      getItem: (key) => this.items[key] ?? null,
      setItem: (key, text) => this.#set(tab, key, text),
      removeItem: (key) => delete this.items[key],
    };
    const getStorage = () => Object.assign(Object.create(methods), this.items);
    globalThis.addEventListener = (type, listener) =>
      type === "storage" && tab.listeners.push(listener);
    tab.store = new Store({ getStorage, folder, siteId, onRefused: () => tab.refusals++ });
    tab.draft = new Draft(tab.store, "value", SKELETON, () => tab.follows++);
    tab.progress = new Progress(tab.store, (statuses) => (tab.heard = statuses));
    this.#tabs.push(tab);
    return tab;
  }

  deliver() {
    for (const tab of this.#tabs) {
      for (const event of tab.events.splice(0)) tab.listeners.forEach((hear) => hear(event));
    }
  }

  #set(writer, key, newValue) {
    if (this.isFull) throw new Error("quota");
    this.items[key] = newValue;
    for (const tab of this.#tabs) if (tab !== writer) tab.events.push({ key, newValue });
  }
}

const earlier = (tab) => tab.draft.versions.map(({ text }) => text);

test("a tab follows another, and keeps what was typed in it", () => {
  const browser = new Browser();
  const older = browser.open();
  const newer = browser.open();
  older.draft.write("first");
  browser.deliver();
  for (const text of ["s", "se", "second"]) {
    newer.draft.write(text);
    browser.deliver();
  }
  assert.equal(older.draft.text, "second");
  assert.equal(older.follows, 3);
  assert.deepEqual(earlier(newer), ["first"]);
});

test("a tab that has only loaded a text keeps it too, and tells the other", () => {
  const browser = new Browser({ "paxos-tui /a/ code value": "an hour of work" });
  const reloaded = browser.open();
  const other = browser.open();
  let heard = 0;
  other.draft.onVersion = () => heard++;
  other.draft.write("an hour of play");
  browser.deliver();
  assert.deepEqual([earlier(reloaded), heard], [["an hour of work"], 1]);
});

test("an edit that deletes most of the text keeps it, and backspace does not", () => {
  const tab = new Browser().open();
  for (const text of ["an hour of work", "an hour o", "", "ab", "a", ""]) tab.draft.write(text);
  assert.deepEqual(earlier(tab), ["an hour o"]);
});

test("a tab that has heard nothing keeps the text that it overwrites", () => {
  const browser = new Browser();
  const frozen = browser.open();
  browser.open().draft.write("an hour of work");
  frozen.draft.write(`${SKELETON} `);
  assert.deepEqual(earlier(browser.open()), ["an hour of work"]);
});

test("each replaced text is kept once, newest first, and the skeleton is not", () => {
  const browser = new Browser();
  const { draft } = browser.open();
  for (const text of ["a", "b", SKELETON, "a", "c"]) {
    draft.write(text);
    assert.ok(draft.keepCopy());
  }
  assert.deepEqual(earlier(browser.open()), ["c", "a", "b"]);
  assert.equal(Object.keys(browser.items).filter((key) => key.includes("earlier")).length, 3);
});

test("a full storage is reported, and the page still has the text", () => {
  const browser = new Browser();
  const tab = browser.open();
  browser.isFull = true;
  tab.draft.write("unsaved");
  assert.equal(tab.draft.keepCopy(), false);
  assert.deepEqual([earlier(tab), tab.refusals], [["unsaved"], 2]);
  tab.draft.keepCopy();
  assert.deepEqual(earlier(tab), ["unsaved"]);
});

test("the results of two tabs are merged, and solved stays solved", () => {
  const browser = new Browser();
  const first = browser.open();
  const second = browser.open();
  first.progress.record("a", "solved");
  delete browser.items["paxos-tui /a/ statuses"]; // as if both had saved at once
  second.progress.record("a", "watched");
  second.progress.record("b", "watched");
  browser.deliver();
  const both = { a: "solved", b: "watched" };
  assert.deepEqual([first.heard, second.heard], [both, both]);
  assert.deepEqual(browser.open().progress.merged(), both);
});

test("damaged results are ignored", () => {
  for (const text of ["{", "null", '{"a": 1}', '"solved"']) {
    assert.deepEqual(new Browser({ "paxos-tui /a/ statuses": text }).open().progress.merged(), {});
  }
});

test("work follows its site to another path, and stays away from other sites", () => {
  const browser = new Browser();
  browser.open("/a/", "one").draft.write("mine");
  assert.equal(browser.open("/moved/", "one").draft.text, "mine");
  assert.equal(browser.open("/moved/", "rebuilt").draft.text, "mine");
  assert.equal(browser.open("/again/", "rebuilt").draft.text, "mine");
  assert.equal(browser.open("/b/", "two").draft.text, SKELETON);
  assert.equal(browser.open("/a/b/", "three").draft.text, SKELETON);
});

test("a save in Moodle keeps the work, and another resource does not get it", () => {
  const browser = new Browser();
  browser.open(moodle(7, 1), "one").draft.write("mine");
  assert.equal(browser.open(moodle(7, 2), "rebuilt").draft.text, "mine");
  assert.equal(browser.open(moodle(8, 1), "one").draft.text, SKELETON);
});

test("what 0.5.0 has stored opens, also at each of two paths and after a move", () => {
  const browser = new Browser({
    "paxos-tui /a/ code value": "from 0.5.0",
    "paxos-tui /a/ statuses": '{"majority":"solved"}',
    "paxos-tui /a/ last lesson": "majority",
    "paxos-tui /b/ code value": "another course",
  });
  for (const folder of ["/a/", "/moved/"]) {
    const tab = browser.open(folder);
    assert.equal(tab.draft.text, "from 0.5.0");
    assert.equal(tab.store.load("last lesson"), "majority");
    assert.deepEqual(tab.progress.merged(), { majority: "solved" });
  }
  assert.equal(browser.open("/b/").draft.text, "another course");
});

test("what 0.5.0 has lost at each save in Moodle comes back", () => {
  const browser = new Browser({
    [`paxos-tui ${moodle(7, 9)} code value`]: "older",
    [`paxos-tui ${moodle(7, 9)} statuses`]: '{"a":"solved"}',
    [`paxos-tui ${moodle(7, 10)} code value`]: "newer",
    [`paxos-tui ${moodle(7, 10)} statuses`]: '{"b":"solved"}',
    [`paxos-tui ${moodle(7, 11)} last lesson`]: "majority",
    [`paxos-tui ${moodle(8, 12)} code value`]: "another course",
  });
  const tab = browser.open(moodle(7, 12));
  assert.deepEqual([tab.draft.text, earlier(tab)], ["newer", ["older"]]);
  assert.deepEqual(tab.progress.merged(), { a: "solved", b: "solved" });
  tab.draft.keepCopy();
  assert.deepEqual(earlier(browser.open(moodle(7, 12))), ["newer", "older"]);
});
