/** The till's search for a performance, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";

import { matching } from "../../../node/pages/assets/till/matching.js";

test("a hall or a day finds only its own performances, and words match in any order", () => {
  const dates = ["Dune · Jan 4, 2027, 5:19 PM · Screen 1", "Dune · Jan 5, 2027, 8:00 PM · Screen 2", "Heat · Jan 25, 2027, 8:00 PM · Screen 21"];
  const find = (query) => matching(dates, query, (date) => date).map((date) => dates.indexOf(date));
  assert.deepEqual(["screen 2", " Jan  5", "screen heat", "dune", ""].map(find), [[1], [1], [2], [0, 1], [0, 1, 2]]);
});
