/** How the scanner finds guests and their groups offline, without a browser. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { companions } from "../../../node/pages/assets/door/gate.js";
import { Keywords } from "../../../node/pages/assets/door/keywords.js";

const readJson = (path) => JSON.parse(readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8"));
const spellings = readJson("search/src/spellings.json");

function isFound(query, name, attendee = name) {
  const ticket = { id: "", name: attendee, place: "Stalls, row A, seat 12", category: 0 };
  return new Keywords(query, spellings).matches({ number: "7-4K0P1", name, tickets: [ticket] });
}

test("the offline search finds the same names as the node", () => {
  for (const [name, query, expected] of readJson("node/services/src/orders/search/name_queries.json")) {
    assert.equal(isFound(query, name), expected, `${query} for ${name}`);
  }
});

test("the offline search finds attendees and booking numbers", () => {
  const queries = ["lukasz", "7-4k0p1", "7 4KOPl", "7-4K0P2"];
  assert.deepEqual(queries.map((query) => isFound(query, "Ana Ruiz", "Łukasz Nowak")), [true, true, true, false]);
});

test("a group leaves out the tickets that were revoked since its names were downloaded", () => {
  const revoked = [
    { id: "tkt_02", below_serial: null, reason: "cancelled" },
    { id: "tkt_03", below_serial: 2, reason: "given_away" },
    { id: "tkt_04", below_serial: 1, reason: "given_away" },
  ];
  /** @type {any} */
  const lists = { store: { manifests: { rows: new Map([["tonight", { revoked }]]) }, uses: { rows: new Map() } } };
  const others = companions(lists, "code", { ticket: "tkt_01", performance: "tonight" }, [{ from: 0, to: 4, category: 0, serial: 1 }]);
  assert.deepEqual(others.map(({ ticket }) => ticket), ["tkt_04", "tkt_05"]);
});
