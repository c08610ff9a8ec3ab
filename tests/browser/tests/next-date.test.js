/** The performance that a till opens on, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";

import { nextDate } from "../../../node/pages/assets/office/next-date.js";

const at = (hours) => new Date(hours * 3_600_000).toISOString();
const performance = (id, from, until) => ({ id, starts_at: at(from), ends_at: until ? at(until) : null, is_cancelled: false });
const chosen = (dates, hours) => nextDate({ now_ms: Date.parse(at(hours)), venue: { time_zone: "UTC" } }, dates)?.id;

test("a till opens on a running festival, unless another performance is about to start", () => {
  const dates = [performance("festival", 0, 72), performance("concert", 54, 56), performance("later", 200)];
  assert.deepEqual([30, 53, 55, 73].map((hours) => chosen(dates, hours)), ["festival", "concert", "festival", "later"]);
  assert.equal(chosen([{ ...dates[0], is_cancelled: true }, dates[2]], 30), "later");
});

test("a till moves on from a short performance 30 minutes after its start", () => {
  const dates = [performance("matinee", 14, 17), performance("evening", 20, 23)];
  assert.deepEqual([14.25, 15, 24].map((hours) => chosen(dates, hours)), ["matinee", "evening", "evening"]);
});

test("a running performance wins over one on a later program day", () => {
  const nights = [performance("tonight", 23, 28), performance("tomorrow", 47, 52)];
  assert.deepEqual([23.75, 27, 28].map((hours) => chosen(nights, hours)), ["tonight", "tonight", "tomorrow"]);
  assert.equal(chosen([nights[0], performance("late", 26, 29), nights[1]], 24), "late");
});

test("a time slot is skipped once its admission has closed", () => {
  const slots = [10, 10.5, 34].map((from) => ({ ...performance(from, from, from + 1), admission_closes_at: at(from + 0.25) }));
  assert.deepEqual([10.25, 10.3, 10.8].map((hours) => chosen(slots, hours)), [10, 10.5, 34]);
});

test("a time slot gives way to the next one in its hall", () => {
  const slots = [0, 0.25, 0.5].map((from) => ({ ...performance(from, from, from + 1), hall: "Galleries" }));
  assert.deepEqual([0.2, 0.3].map((hours) => chosen(slots, hours)), [0, 0.25]);
  assert.equal(chosen([slots[0], { ...slots[1], hall: "Annex" }], 0.3), 0);
});
