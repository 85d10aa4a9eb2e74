// A student's text for one exercise. Only their own typing changes it without keeping a copy.

/** @import { Store } from "./storage.js" */

/** @typedef {{ time: number, text: string }} Version */

export class Draft {
  #store;
  #name;
  #versionPrefix;
  #skeleton;
  #onFollow;
  /** Whether `text` is only one step of the typing in another tab, and so needs no copy. */
  #isFollowed = false;
  /** Called when this tab or another has added to `versions`. */
  onVersion = () => {};

  /**
   * @param {Store} store
   * @param {string} exercise
   * @param {string} skeleton
   * @param {() => void} onFollow called when the text of another tab has become `text`
   */
  constructor(store, exercise, skeleton, onFollow) {
    this.#store = store;
    this.#name = `code ${exercise}`;
    this.#versionPrefix = `earlier ${exercise} `;
    this.#skeleton = skeleton;
    this.#onFollow = onFollow;
    this.text = store.load(this.#name) ?? skeleton;
    for (const text of store.loadOlder(this.#name).reverse()) {
      const isKept = this.versions.some((version) => version.text === text);
      if (text !== this.text && !isKept) this.#keep(text);
    }
    store.watch(this.#name, () => this.#follow());
    store.watch(this.#versionPrefix, () => this.onVersion());
  }

  /**
   * The texts that were replaced, newest first. A text that two tabs have kept is listed once.
   * @returns {Version[]}
   */
  get versions() {
    const versions = this.#store.names(this.#versionPrefix).map((name) => ({
      time: Number(name.slice(this.#versionPrefix.length)),
      text: this.#store.load(name) ?? "",
    }));
    versions.sort((a, b) => b.time - a.time);
    return versions.filter((one) => one === versions.find(({ text }) => text === one.text));
  }

  /** @param {string} text */
  write(text) {
    const stored = this.#store.load(this.#name);
    // A frozen tab hears late of what another has written.
    if (stored !== null && stored !== this.text) this.#keep(stored);
    // A paste over the whole text first deletes it.
    const deleted = this.text.length - text.length;
    if (deleted > Math.max(1, text.length)) this.keepCopy();
    this.text = text;
    this.#isFollowed = false;
    this.#store.save(this.#name, text);
  }

  /** Keeps the text as a version. Returns false if that will not outlast the page. */
  keepCopy() {
    return this.#keep(this.text);
  }

  #follow() {
    const stored = this.#store.load(this.#name);
    if (stored === null || stored === this.text) return;
    if (!this.#isFollowed) this.keepCopy();
    this.text = stored;
    this.#isFollowed = true;
    this.#onFollow();
  }

  /** @param {string} text */
  #keep(text) {
    if (text === this.#skeleton || !text.trim()) return true;
    const { versions } = this;
    const same = versions.find((version) => version.text === text);
    const time = Math.max(Date.now(), (versions[0]?.time ?? 0) + 1);
    const isKept = this.#store.save(this.#versionPrefix + time, text);
    if (same && isKept) this.#store.remove(this.#versionPrefix + same.time);
    this.onVersion();
    return isKept;
  }
}
