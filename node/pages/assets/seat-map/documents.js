/** Loads a performance's seats from the geometry and status documents, which caches and any node can serve. */

import { call } from "../api.js";

/** The names of the statuses, by code. */
export const WORDS = ["free", "held", "booked", "killed"];

/**
 * Resolves to the seats in the form of `GET …/seats`.
 * @param {string} path the path of that route
 * @returns {Promise<any>}
 */
export async function loadSeats(path) {
  try {
    const status = await call("GET", `${path}/status`);
    const map = await call("GET", `${path}/geometry?version=${status.geometry_version}`);
    if (map.geometry_version === status.geometry_version && map.seats.length === status.seat_count && map.areas.length === status.areas.length) {
      unpack(status).forEach((code, seat) => (map.seats[seat].status = WORDS[code]));
      for (const [area, free] of status.areas.entries()) map.areas[area].free = free;
      return { ...map, seq: status.seq };
    }
  } catch (error) {
    // The complete map would only add to the load.
    if (["offline", "overloaded", "rate-limited"].includes(/** @type {any} */ (error).code)) throw error;
  }
  // The seat map or the prices have just changed, or this node cannot serve the documents.
  return call("GET", path);
}

/**
 * Returns the status code of every seat. The status document and the stream's snapshot pack them into two bits each or
 * run-length encode them.
 * @param {{seat_count: number, packed_seats?: string, seat_runs?: string}} status
 * @returns {number[]}
 */
export function unpack({ seat_count: length, packed_seats: packed, seat_runs: runs }) {
  const bytes = atob(runs ?? packed ?? "");
  if (!runs) return Array.from({ length }, (_, seat) => (bytes.charCodeAt(seat >> 2) >> ((seat & 3) * 2)) & 3);
  const codes = Array(length);
  for (let at = 0, seat = 0, run = 0, shift = 0; at < bytes.length; at++) {
    const byte = bytes.charCodeAt(at);
    run |= (byte & 127) << shift;
    shift += 7;
    if (byte > 127) continue;
    codes.fill(run & 3, seat, (seat += run >> 2));
    run = shift = 0;
  }
  return codes;
}
