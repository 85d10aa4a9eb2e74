// What this browser keeps for the site. Its keys are "paxos-tui FOLDER NAME", as in every release.
//
// FOLDER is the path at which this browser first met the site. A copy at another path finds it
// through the site's id (see identity.py), so two courses on one host stay apart.

const NAMESPACE = "paxos-tui";

// Moodle counts the saves of a resource in its path. The part before names the resource.
const MOODLE_PATH = /^(.*\/pluginfile\.php\/\d+\/mod_\w+\/content\/)(\d+)(\/.*)$/;

export class Store {
  /** @type {Map<string, string>} What the browser has refused to keep. */
  #unsaved = new Map();
  #getStorage;
  #onRefused;
  #prefix;
  /** @type {string[]} The prefixes under which 0.5.0 has stored this site's work, newest first. */
  #olderPrefixes = [];

  /**
   * @param {object} options
   * @param {() => Storage} options.getStorage throws if the browser allows none
   * @param {string} options.folder the path of the page, up to its last slash
   * @param {string} options.siteId
   * @param {() => void} options.onRefused called when something lasts only as long as the page
   */
  constructor({ getStorage, folder, siteId, onRefused }) {
    this.#getStorage = getStorage;
    this.#onRefused = onRefused;
    if (MOODLE_PATH.test(folder)) {
      this.#prefix = prefixOf(withoutRevision(folder));
      this.#olderPrefixes = this.#revisionsOf(folder).map(prefixOf);
    } else {
      this.#prefix = prefixOf(this.#findHome(folder, siteId));
    }
  }

  /** The names and texts that would end with the page. */
  get unsaved() {
    return [...this.#unsaved];
  }

  /** @param {string} name */
  load(name) {
    const own = this.#unsaved.get(name) ?? this.#read(this.#prefix + name);
    return own ?? this.loadOlder(name).at(0) ?? null;
  }

  /**
   * Returns what 0.5.0 has stored at the earlier paths of a Moodle resource, newest first.
   * @param {string} name
   */
  loadOlder(name) {
    return this.#olderPrefixes.flatMap((prefix) => this.#read(prefix + name) ?? []);
  }

  /**
   * Returns whether the text will outlast the page.
   * @param {string} name
   * @param {string} text
   */
  save(name, text) {
    if (this.#write(this.#prefix + name, text)) {
      this.#unsaved.delete(name);
      return true;
    }
    this.#unsaved.set(name, text);
    this.#onRefused();
    return false;
  }

  /** @param {string} name */
  remove(name) {
    this.#unsaved.delete(name);
    this.#getStorage().removeItem(this.#prefix + name);
  }

  /**
   * Returns the saved names that begin with `start`.
   * @param {string} start
   */
  names(start) {
    const ownKeys = this.#keys().filter((key) => key.startsWith(this.#prefix));
    const stored = ownKeys.map((key) => key.slice(this.#prefix.length));
    const names = new Set([...stored, ...this.#unsaved.keys()]);
    return [...names].filter((name) => name.startsWith(start));
  }

  /**
   * Calls `listener` when another tab has saved a name that begins with `start`.
   * @param {string} start
   * @param {() => void} listener
   */
  watch(start, listener) {
    addEventListener("storage", ({ key, newValue }) => {
      if (!key?.startsWith(this.#prefix + start) || newValue === null) return;
      this.#unsaved.delete(key.slice(this.#prefix.length));
      listener();
    });
    // A page that Back has restored has missed the events.
    addEventListener("pageshow", ({ persisted }) => persisted && listener());
  }

  /**
   * Returns the folder whose keys this site uses, and remembers it for its path and its id.
   * @param {string} folder
   * @param {string} siteId
   */
  #findHome(folder, siteId) {
    const folderKey = `${prefixOf(folder)}home`;
    const siteKey = `${NAMESPACE} site ${siteId}`;
    const hasOwnWork = this.#keys().some((key) => key.startsWith(prefixOf(folder)));
    const home = this.#read(folderKey) ?? (hasOwnWork ? folder : this.#read(siteKey)) ?? folder;
    this.#write(folderKey, home);
    this.#write(siteKey, home);
    return home;
  }

  /**
   * Returns the folders of a Moodle resource that have keys, newest first.
   * @param {string} folder
   */
  #revisionsOf(folder) {
    const folders = new Set(this.#keys().map((key) => key.split(" ")[1] ?? ""));
    return [...folders]
      .filter((other) => MOODLE_PATH.test(other))
      .filter((other) => withoutRevision(other) === withoutRevision(folder))
      .sort((a, b) => revisionOf(b) - revisionOf(a));
  }

  #keys() {
    try {
      return Object.keys(this.#getStorage()).filter((key) => key.startsWith(`${NAMESPACE} `));
    } catch {
      return [];
    }
  }

  /** @param {string} key */
  #read(key) {
    try {
      return this.#getStorage().getItem(key);
    } catch {
      return null;
    }
  }

  /**
   * @param {string} key
   * @param {string} text
   */
  #write(key, text) {
    try {
      this.#getStorage().setItem(key, text);
      return true;
    } catch {
      return false;
    }
  }
}

/** @param {string} folder */
function prefixOf(folder) {
  return `${NAMESPACE} ${folder} `;
}

/** @param {string} folder */
function withoutRevision(folder) {
  return folder.replace(MOODLE_PATH, "$1*$3");
}

/** @param {string} folder */
function revisionOf(folder) {
  return Number(folder.replace(MOODLE_PATH, "$2"));
}
