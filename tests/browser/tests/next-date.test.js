/** The performance that a till opens on, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";

import { nextDate } from "../../../node/pages/assets/office/next-date.js";

const at = (hours) => new Date(hours * 3_600_000).toISOString();
const performance = (id, from, until) => ({ id, starts_at: at(from), ends_at: until ? at(until) : null, is_cancelled: false });
const chosen = (dates, hours) => nextDate({ now_ms: Date.parse(at(hours)) }, dates)?.id;

test("a till opens on a running festival, unless another performance is about to start", () => {
  const dates = [performance("festival", 0, 72), performance("concert", 54, 56), performance("later", 200)];
  assert.deepEqual([30, 53, 55, 73].map((hours) => chosen(dates, hours)), ["festival", "concert", "festival", "later"]);
  assert.equal(chosen([{ ...dates[0], is_cancelled: true }, dates[2]], 30), "later");
});

test("a till moves on from a short performance 30 minutes after its start", () => {
  const dates = [performance("matinee", 0, 3), performance("evening", 6, 9)];
  assert.deepEqual([0.25, 1, 10].map((hours) => chosen(dates, hours)), ["matinee", "evening", "evening"]);
});

test("a time slot gives way to the next one in its hall", () => {
  const slots = [0, 0.25, 0.5].map((from) => ({ ...performance(from, from, from + 1), hall: "Galleries" }));
  assert.deepEqual([0.2, 0.3].map((hours) => chosen(slots, hours)), [0, 0.25]);
  assert.equal(chosen([slots[0], { ...slots[1], hall: "Annex" }], 0.3), 0);
});
