/**
 * Gets a performance's seats from the API: first the geometry and status documents, which caches and any node can serve,
 * and then the changes as server-sent events.
 */

import { call } from "../api.js";
import { base, credentials, unreachable } from "../nodes.js";

/** The names of the statuses, by code. */
export const WORDS = ["free", "held", "booked", "killed"];
/** How long a page that nobody sees stays connected. Browsers open few connections to a host, and a stream keeps one. */
const HIDDEN_MS = 30_000;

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

/**
 * Subscribes to seat changes and reports the connection state.
 * @param path the stream's path
 * @param hall the hall to update
 * @param onState called with "live", "waiting" or "reset" (the map itself changed: load it again)
 * @returns a function that closes the stream
 */
export function follow(path, hall, onState) {
  let source;
  let stopped = false;
  let leaving = 0;
  const stop = () => {
    stopped = true;
    source.close();
    clearTimeout(leaving);
    document.removeEventListener("visibilitychange", onVisibility);
  };
  const open = () => {
    const from = base();
    const resume = hall.geometryVersion ? `&after=${hall.seq}&geometry_version=${hall.geometryVersion}` : "";
    const ours = (source = new EventSource(`${from}${path}?packed=true${resume}`, { withCredentials: credentials() === "include" }));
    listen(ours, hall, onState, stop);
    ours.addEventListener("error", async () => {
      onState("waiting");
      await unreachable();
      // The browser connects again by itself, but only to the node that it was connected to.
      if (stopped || source !== ours || base() === from) return;
      ours.close();
      open();
    });
  };
  const onVisibility = () => {
    clearTimeout(leaving);
    if (document.hidden) leaving = setTimeout(() => source.close(), HIDDEN_MS);
    // What was missed comes with the first event.
    else if (source.readyState === EventSource.CLOSED) open();
  };
  document.addEventListener("visibilitychange", onVisibility);
  open();
  return stop;
}

function listen(source, hall, onState, stop) {
  source.addEventListener("open", () => onState("live"));
  source.addEventListener("snapshot", (event) => {
    const status = JSON.parse(event.data);
    const { seq, areas } = status;
    const seats = unpack(status).map((code) => WORDS[code][0]);
    // A snapshot older than what was loaded cannot tell anything.
    if (seq < hall.seq) return;
    hall.change(seq, Array.from(seats, (letter, seat) => [seat, letter]), (areas ?? []).map((free, index) => [index, free]));
  });
  source.addEventListener("seats", (event) => {
    const { seq, seats, areas } = JSON.parse(event.data);
    if (seq > hall.seq) hall.change(seq, seats ?? [], areas ?? []);
  });
  source.addEventListener("reset", () => {
    stop();
    onState("reset");
  });
}
