/** Admission periods, old barcodes and series barcodes at a door, without a browser. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { Gate } from "../../../node/pages/assets/door/gate.js";
import { Failed } from "../../../node/pages/assets/door/client.js";
import { Lists } from "../../../node/pages/assets/door/lists.js";
import { barcodeReadings } from "../../../node/pages/assets/door/readings.js";

globalThis.reportError = assert.ifError;

const NOW_MS = Date.parse("2027-05-01T19:00Z");
const DATES = [{ id: "matinee", starts_at: "2027-05-01T14:00Z" }, { id: "evening", starts_at: "2027-05-01T20:00Z" }];
const SERIES = `S${"0A".repeat(26)}`;
const OFFICE = { id: "office", now_ms: NOW_MS, venue: { time_zone: "UTC" } };

/** Returns a manifest whose ticket ids are the performance and the barcode's index. */
function manifest(performance, barcodes, query) {
  const digest = (barcode) => createHash("sha256").update(`${performance}:${barcode}`).digest().toString("base64url", 0, 16);
  const base = { now_ms: NOW_MS, used: [], bars: [{ fact: "entries", from: 1, to: 99, reason: "used" }] };
  if (!barcodes) return base;
  const version = String(barcodes.length);
  const tickets = Object.fromEntries(barcodes.map((barcode, index) => [digest(barcode), { id: `${performance}-${index}` }]));
  if (barcodes[0] === SERIES) {
    // The subscriber has offered the ticket once and withdrawn the offer.
    const seats = { [digest(SERIES)]: { id: `${performance}-0`, serial: 2 } };
    return { ...base, series_barcodes: query.get("series_version") === version ? { version } : { version, tickets: seats } };
  }
  return { ...base, old_barcodes: query.get("barcodes_version") === version ? { version } : { version, tickets } };
}

function memoryStore() {
  const table = (rows = new Map()) => ({ rows, all: () => [...rows.values()], put: (key, row) => rows.set(key, row), drop: () => [] });
  return { posts: table(), manifests: table(), names: table(), uses: table(), unsent: table(), write: async (changes) => changes() };
}

/** Opens a door with a mock node of version 0.1.1, which answers scans only while it has a `verdict`. */
async function openDoor(barcodes, { dates = DATES, office = OFFICE, picked = [] } = {}) {
  const node = { barcodes, revoked: [], scans: [], verdict: undefined };
  const ask = async (path, options) => {
    const [route, query] = path.split("?");
    const id = route.split("/")[3];
    if (route.endsWith("/door")) return { ...manifest(id, node.barcodes[id], new URLSearchParams(query)), revoked: node.revoked };
    if (id) return query ? { items: dates } : office;
    node.scans.push(options.body);
    if (!node.verdict) throw new Failed();
    return node.verdict;
  };
  const all = async (path) => (path.startsWith("/v1/offices/") ? Promise.reject(new Failed("not-found", 404)) : []);
  /** @type {[any, any, any, any]} */
  const mocks = [{ office, gate: "North", picked }, memoryStore(), { ask, all }, { set() {}, nowMs: () => office.now_ms }];
  const gate = new Gate(new Lists(...mocks));
  await gate.lists.refresh();
  const scan = async (code, ...alternatives) => {
    const { result, reason = result } = await gate.scan(code, false, alternatives);
    return reason;
  };
  return { node, gate, scan };
}

/** A test in node/services/src/door/admission_period.rs checks the periods, and runs the same scans. */
const TABLE = JSON.parse(readFileSync(new URL("../../../node/services/src/door/admission_table.json", import.meta.url), "utf8"));
const tableAt = (at) => ({ dates: TABLE.performances, office: { ...OFFICE, now_ms: Date.parse(at), venue: { time_zone: TABLE.time_zone } } });
const ticketFor = (performance) => ({ ticket: "ticket", performance, serial: 0, seat: {} });

test("offline scans get the answers of the shared table", async () => {
  for (const row of TABLE.scans) {
    const [isSeries, isExit] = [row.kind === "series", row.kind === "exit"];
    const { gate } = await openDoor(Object.fromEntries(isSeries ? row.for.map((id) => [id, [SERIES]]) : []), tableAt(row.at));
    if (isExit) gate.store.uses.put("ticket", { performance: row.for[0], entries: 1, exits: 0 });
    const { result, reason = result } = await gate.scan(isSeries ? SERIES : ticketFor(row.for[0]), isExit, [], true);
    const expected = row.accepted ? [isExit ? "left" : "admitted", row.accepted] : ["other_date"];
    assert.deepEqual([reason, ...gate.unsent().flatMap(({ form }) => form.performance_ids)], expected, JSON.stringify(row));
  }
});

test("the node is asked about a performance that has ended only if staff have selected it", async () => {
  for (const picked of [[], ["matinee"]]) {
    const { node, scan } = await openDoor({}, { ...tableAt("2027-07-02T17:30+02:00"), picked });
    assert.equal(await scan(ticketFor("matinee")), picked.length > 0 ? "admitted" : "other_date");
    assert.equal(node.scans[0].performance_ids.includes("matinee"), picked.length > 0);
  }
});

test("a refusal distinguishes a performance that has ended from a later one", async () => {
  const { gate } = await openDoor({}, tableAt("2027-07-02T17:30+02:00"));
  const refusal = async (performance) => {
    const { ticket } = await gate.scan(ticketFor(performance), false);
    return gate.lists.refusal(ticket?.performance_id, ticket?.starts_at);
  };
  assert.deepEqual([await refusal("matinee"), await refusal("next-month"), await refusal("unlisted")], ["ended", "other_date", "other_date"]);
  assert.equal(gate.lists.refusal("unlisted", "2027-06-01T19:00Z"), "ended");
});

test("a later slot stays unused until staff confirm it", async () => {
  const { node, gate, scan } = await openDoor({}, tableAt("2027-07-02T13:50+02:00"));
  assert.deepEqual([await scan(ticketFor("evening")), node.scans, gate.unsent()], ["later", [], []]);
  assert.equal((await gate.scan(ticketFor("evening"), false, [], true)).result, "admitted");
  assert.equal(await scan(ticketFor("evening")), "used");
});

test("any text admits once offline, and is reported with its performance", async () => {
  const evening = ["007", "7-4K2PQ", "tkt_1", "https://example.org/t?id=ü", "MQ1.x"];
  const { gate, scan } = await openDoor({ evening });
  for (const code of evening) assert.deepEqual([await scan(code), await scan(code)], ["admitted", "used"], code);
  assert.deepEqual([await scan("7"), await scan("MQ1.AQAA")], ["unknown_barcode", "unreadable"]);
  assert.deepEqual(gate.unsent().map(({ form }) => [form.code, form.performance_ids]), evening.map((code) => [code, ["evening"]]));
});

test("typed text is tried exactly before its case is changed", async () => {
  const { gate, scan } = await openDoor({ evening: ["AB1", "ab1", "CD2"] });
  for (const [text, ...alternatives] of ["ab1", "ab1", "Cd2"].map((typed) => barcodeReadings(typed))) await scan(text, ...alternatives);
  assert.deepEqual(gate.unsent().map(({ form }) => form.code), ["ab1", "CD2"]);
});

test("a refresh keeps unchanged barcodes, and applies revocations and an undone import", async () => {
  const { node, gate, scan } = await openDoor({ evening: ["0", "1", "2", "3"] });
  node.revoked = [{ id: "evening-0", below_serial: null, reason: "cancelled" }, { id: "evening-1", below_serial: 1, reason: "given_away" }];
  await gate.lists.refresh();
  assert.deepEqual([await scan("0"), await scan("1"), await scan("2")], ["cancelled", "given_away", "admitted"]);
  node.barcodes = { evening: [] };
  await gate.lists.refresh();
  assert.equal(await scan("3"), "unknown_barcode");
});

test("a barcode of several performances spends only the nearest valid ticket", async () => {
  const { node, gate, scan } = await openDoor({ matinee: ["pass", "rebooked"], evening: ["pass", "rebooked"] });
  node.revoked = [{ id: "evening-1", below_serial: null, reason: "cancelled" }];
  await gate.lists.refresh();
  assert.deepEqual([await scan("pass"), await scan("pass"), await scan("rebooked")], ["admitted", "used", "admitted"]);
  assert.deepEqual(gate.unsent().map(({ ticket }) => ticket), ["evening-0", "matinee-1"]);
});

test("a series barcode has its listed serial, and never spends the ticket of another performance", async () => {
  const { node, gate, scan } = await openDoor({ matinee: [SERIES], evening: [SERIES] });
  node.revoked = [{ id: "evening-0", below_serial: 3, reason: "given_away" }];
  await gate.lists.refresh();
  assert.equal(await scan(SERIES), "given_away");
  node.revoked = [{ id: "evening-0", below_serial: 2, reason: "given_away" }];
  await gate.lists.refresh();
  assert.deepEqual([await scan(SERIES), await scan(SERIES), await scan(SERIES.replace("A", "B"))], ["admitted", "used", "unknown_barcode"]);
});

test("the node decides on an unlisted barcode, and the phone remembers its entry", async () => {
  const { node, gate, scan } = await openDoor({ evening: [] });
  node.verdict = { result: "admitted", ticket: { id: "evening-0", performance_id: "evening" } };
  assert.equal(await scan("late"), "admitted");
  Object.assign(node, { barcodes: { evening: ["late"] }, verdict: undefined });
  await gate.lists.refresh();
  assert.equal(await scan("late"), "used");
});

test("a door without imports sends no unrelated text to the node", async () => {
  const { node, scan } = await openDoor({});
  assert.deepEqual([await scan("https://example.org/"), await scan("7-4K2PQ"), node.scans], ["unreadable", "number", []]);
});
