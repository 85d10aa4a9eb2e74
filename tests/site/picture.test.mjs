// The picture moves during a slow download, and never while Python starts.

import assert from "node:assert/strict";
import test from "node:test";

import { Picture } from "../../paxos_tui/site/static/picture.js";

/** Returns what is shown two seconds after each report of the download. */
function shownDuring({ mock }, shares) {
  mock.timers.enable({ apis: ["setTimeout"] });
  const image = { src: "still", dataset: { moving: "moving" } };
  const picture = new Picture(image);
  return shares.map((share) => {
    picture.followDownload(share);
    mock.timers.tick(2000);
    return image.src;
  });
}

test("a quick download leaves it still", (context) => {
  assert.deepEqual(shownDuring(context, [0.1, 0.6, 1]), ["still", "still", "still"]);
});

test("a slow download moves it until Python starts", (context) => {
  const shown = shownDuring(context, [0.1, 0.2, 0.3, 0.9, 1]);
  assert.deepEqual(shown, ["still", "moving", "moving", "moving", "still"]);
});
