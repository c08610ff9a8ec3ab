/** Finds tickets by series barcodes and by the old barcodes of imports, which manifests list by digest. */

import { digestOf } from "./codes.js";
import { revocation } from "./lists.js";

/** @import { Lists } from "./lists.js" */
/** @typedef {{place: string, kind: string, seat_kind?: string, category: number}} Seat */
/** @typedef {{version: string, tickets?: Record<string, Seat & {id: string, serial?: number}>}} OldBarcodes */
/** @typedef {{code: string, ticket: string, performance: string, serial: number, startsAtMs: number, seat: Seat}} OldTicket */

export const SERIES_BARCODE = /S[0-9A-F]{52}$/;

/** @type {(lists: Lists) => boolean} Whether any text can be a ticket at this door. */
export function hasOldBarcodes(lists) {
  return lists.chosen().some(({ id }) => lists.store.manifests.rows.get(id)?.old_barcodes);
}

/**
 * Returns the ticket of the first reading that is a barcode at this door. Among several performances, it chooses as
 * node/services/src/door/old_barcodes.rs does.
 * @type {(lists: Lists, readings: string[], isExit: boolean) => Promise<OldTicket | undefined>}
 */
export async function findOldTicket(lists, readings, isExit) {
  // Without HTTPS the page cannot compute digests, so the node decides.
  if (!crypto.subtle) return undefined;
  const accepted = lists.accepted(isExit);
  for (const code of readings) {
    const found = [];
    for (const { id: performance, starts_at } of lists.chosen()) {
      const manifest = lists.store.manifests.rows.get(performance);
      const digest = await digestOf(`${performance}:${code}`);
      const series = manifest?.series_barcodes?.tickets?.[digest];
      const entry = series ?? manifest?.old_barcodes?.tickets?.[digest];
      if (!entry) continue;
      const { id: ticket, serial = 0, ...seat } = entry;
      const old = { code, ticket, performance, serial, startsAtMs: Date.parse(starts_at), seat };
      const revoked = Number(!series && Boolean(revocation(manifest, old)));
      found.push({ old, refused: Number(!accepted.includes(performance)), revoked, distanceMs: Math.abs(old.startsAtMs - lists.clock.nowMs()) });
    }
    found.sort((one, other) => one.refused - other.refused || one.revoked - other.revoked || one.distanceMs - other.distanceMs);
    if (found.length > 0) return found[0].old;
  }
  return undefined;
}
