/** The scanner's offline records, without a browser. */

import assert from "node:assert/strict";
import { test } from "node:test";

import { Lists, dayUse, joinUse } from "../../../node/pages/assets/door/lists.js";

const HOUR_MS = 3_600_000;

/** Returns a ticket's record after the updates, in their order. */
function joined(...updates) {
  const rows = new Map();
  const store = { uses: { rows, put: (ticket, use) => rows.set(ticket, use) } };
  for (const use of updates) joinUse(store, "ticket", { exits: 0, ...use });
  return rows.get("ticket");
}

test("an undo reaches a phone in any order, and a later entry counts", () => {
  const day = { starts_ms: 0, entries: 1, entries_less_exits: 1 };
  const [entered, undone] = [{ entries: 1, day }, { entries: 0, undone: { entries: 1, exits: 0 } }];
  for (const use of [joined(entered, undone), joined(undone, entered)]) assert.deepEqual([use.entries, use.day], [0, undefined]);
  assert.equal(joined(entered, undone, { ...undone, entries: 1 }, undone).entries, 1);
  // The ledger admitted the ticket again before this phone heard of the undo.
  assert.equal(joined(entered, { entries: 2 }, undone).entries, 1);
});

test("a day's entries stop counting when the next day begins", () => {
  const manifest = { day_starts_ms: [100, 200] };
  const use = { day: { starts_ms: 100, entries: 1, entries_less_exits: 1 } };
  assert.deepEqual([199, 200].map((atMs) => dayUse(manifest, use, atMs).entries), [1, 0]);
});

test("a ticket is for a later slot only while an earlier one in its hall is nearer", () => {
  const at = (time) => `2027-07-02T${time}Z`;
  const date = (id, hall = "Gallery") => ({ id, hall, starts_at: at(id) });
  const dates = [date("13:00"), date("13:10"), date("14:00"), date("17:30"), date("20:00", "Club")];
  const post = { office: { venue: { time_zone: "UTC" } }, dates, picked: [] };
  const later = (now) => dates.map(({ id }) => id).filter((id) => new Lists(post, {}, {}, { nowMs: () => Date.parse(at(now)) }).isLaterSlot(id));
  assert.deepEqual(["12:58", "13:40", "18:30"].map(later), [["14:00", "17:30"], ["17:30"], []]);
});

test("a festival is chosen on each of its days, and yesterday's show is not", () => {
  const startMs = Date.parse("2027-07-02T12:00Z");
  const at = (hours) => new Date(startMs + hours * HOUR_MS).toISOString();
  const dates = [{ id: "festival", starts_at: at(0), ends_at: at(72) }, { id: "show", starts_at: at(0), ends_at: null }];
  const post = { office: { venue: { time_zone: "Europe/Berlin" } }, dates, picked: [] };
  const chosen = (hours) => new Lists(post, {}, {}, { nowMs: () => startMs + hours * HOUR_MS }).chosen().map(({ id }) => id);
  assert.deepEqual([1, 30, 71, 80].map(chosen), [["festival", "show"], ["festival"], ["festival"], []]);
});

test("an offline phone deletes a performance's names when it closes", async () => {
  const closesMs = Date.parse("2027-07-02T18:00Z");
  const dates = [["matinee", 0], ["evening", 5]].map(([id, hours]) => ({ id, names_expire_at: new Date(closesMs + hours * HOUR_MS).toISOString() }));
  const post = { office: { id: "office", venue: { time_zone: "UTC" } }, dates, picked: [] };
  const rows = new Map(dates.map(({ id }) => [id, {}]));
  const names = { drop: (goes) => [...rows].filter(([id, row]) => goes(row, id)) };
  const store = { names, write: async (plan) => plan().forEach(([id]) => rows.delete(id)) };
  const line = { ask: () => Promise.reject(new Error("offline")) };
  for (const [nowMs, kept] of [[closesMs - 1, ["matinee", "evening"]], [closesMs, ["evening"]]]) {
    await assert.rejects(new Lists(post, store, line, { nowMs: () => nowMs }).refresh(), /offline/);
    assert.deepEqual([...rows.keys()], kept);
  }
});
