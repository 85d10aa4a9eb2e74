// A new publication deletes the files that an open page may still need. The page then loads anew.

/** @import { Store } from "./storage.js" */

const PROGRAM = /paxos-[0-9a-f]{12}\/site\.js/;

/** Returns whether the host now has another version of the site than this page. */
export async function isOutdated() {
  try {
    const response = await fetch(location.href, { cache: "reload" });
    const [published] = PROGRAM.exec(await response.text()) ?? [];
    const running = new URL("site.js", import.meta.url).pathname;
    return published !== undefined && !running.endsWith(published);
  } catch {
    return false; // offline, a reload would only lose the page
  }
}

/**
 * Reloads the page. What the browser has refused to store goes along in the tab's history.
 * @param {Store} store
 */
export function reloadWithWork(store) {
  history.replaceState({ unsaved: store.unsaved }, "");
  location.reload();
}

/**
 * Takes what `reloadWithWork` has passed on, which may be that of an earlier release.
 * @param {Store} store
 */
export function restoreWork(store) {
  for (const [name, text] of history.state?.unsaved ?? []) store.save(name, text);
  if (history.state?.unsaved) history.replaceState(null, "");
}
