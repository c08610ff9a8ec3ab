/**
 * Decides a code without the node, in the order of ledger/src/door/rules.rs.
 *
 * The phone knows no rule of the house: those come as bars, ranges of a fact that refuse, which the ledger goes through as well.
 */

import { bearerOf, checksSignatures, isSigned } from "./codes.js";
import { dayUse, encryptedHolder, revocation } from "./lists.js";

/** @import { OldTicket, Seat } from "./barcodes.js" */
/** @import { Claims } from "./codes.js" */
/** @import { Verdict } from "./gate.js" */
/** @import { Lists, Manifest, Use } from "./lists.js" */
/** @typedef {{code: string, claims?: Claims | OldTicket | import("./gate.js").Found, isExit: boolean, atMs: number, use: Use}} Shown a code, and how its ticket was used before */

/** @type {(lists: Lists, shown: Shown) => Promise<Verdict>} */
export async function decideAlone(lists, shown) {
  const { code, claims, isExit, use } = shown;
  const { manifests, names } = lists.store;
  if (!claims) return crypto.subtle && lists.asOfMs() ? { result: "refused", reason: "forged" } : { result: "undecided", reason: "no_lists" };
  const isAccepted = lists.accepted(isExit).includes(claims.performance);
  if ("keyNumber" in claims) {
    if (!(await checksSignatures())) return { result: "undecided", reason: "no_signatures" };
    // On a day without performances, the phone has downloaded no keys.
    if (manifests.rows.size === 0) return isAccepted ? { result: "undecided", reason: "no_lists" } : { result: "refused", reason: "other_date" };
    const { keys } = manifests.all().reduce((one, other) => (one.now_ms > other.now_ms ? one : other));
    if (!(await isSigned(code, keys[claims.keyNumber]))) return { result: "refused", reason: "forged" };
  }

  const date = lists.post.dates.find(({ id }) => id === claims.performance);
  const decrypt = (/** @type {string} */ key) => bearerOf(key, (tag) => encryptedHolder(names.rows.get(claims.performance), tag));
  // A box office lists the seats of other nodes' codes under the ticket's id.
  const bearer = "seat" in claims ? claims.seat : ((await decrypt(code)) ?? (await decrypt(claims.ticket)));
  const ticket = { performance_id: claims.performance, title: date?.title, starts_at: date?.starts_at ?? new Date(claims.startsAtMs ?? 0).toISOString(), ...bearer };
  if (!isAccepted) return { result: "refused", reason: "other_date", ticket };
  const manifest = manifests.rows.get(claims.performance);
  if (!manifest) return { result: "undecided", reason: "no_lists", ticket };

  const known = { ticket, first_at: use.first_at, first_gate: use.first_gate };
  if (isExit) return use.entries > use.exits ? { result: "left", ...known } : { result: "refused", reason: "not_inside", ...known };
  const reason = entryDenial(manifest, shown, bearer);
  if (reason === "used") return { result: "used", ...known };
  return { result: reason ? "refused" : "admitted", reason, ...known };
}

/** @type {(manifest: Manifest, shown: Shown, bearer: Partial<Seat> | undefined) => string | undefined} */
function entryDenial(manifest, { claims, atMs, use }, bearer) {
  const revoked = revocation(manifest, claims);
  if (revoked) return revoked;
  if ("counter" in claims && manifest.lost?.some(({ from, to }) => from <= claims.counter && claims.counter <= to)) return "unknown";
  const day = dayUse(manifest, use, atMs);
  /** @type {Record<string, number | undefined>} */
  const facts = {
    time: atMs, category: bearer?.category, entries: use.entries, entries_less_exits: use.entries - use.exits,
    day_entries: day.entries, day_entries_less_exits: day.entries_less_exits,
  };
  const barring = manifest.bars.find(({ fact, from, to }) => {
    const value = facts[fact];
    return value !== undefined && from <= value && value <= to;
  });
  return barring?.reason;
}
