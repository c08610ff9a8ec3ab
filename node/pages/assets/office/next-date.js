/** Chooses the performance that the till and the box office page open on. */

/** @import { Office, Performance } from "./shapes.js" */

const HOUR_MS = 3_600_000;
/** Customers no longer queue for a performance that started longer ago, unless it is a festival. */
const LATE_MS = HOUR_MS / 2;
/** A performance that lasts longer counts as a festival. */
const FESTIVAL_MS = 12 * HOUR_MS;
/** A performance that starts this soon takes precedence over a running festival or exhibition. */
const SOON_MS = 2 * HOUR_MS;

/**
 * @param {Pick<Office, "now_ms">} office
 * @param {Performance[]} dates sorted by start time
 * @returns {Performance | undefined} a running festival, else the next performance, else the last one
 */
export function nextDate({ now_ms: nowMs }, dates) {
  const scheduled = dates.filter((date) => !date.is_cancelled);
  const recent = scheduled.filter((date) => Date.parse(date.starts_at) > nowMs - LATE_MS);
  const started = recent.filter((date) => Date.parse(date.starts_at) <= nowMs);
  // With timed entry, a slot gives way to the next one in its hall.
  const next = recent.find((date) => !started.some((other) => other.hall === date.hall && Date.parse(other.starts_at) > Date.parse(date.starts_at)));
  if (next && Date.parse(next.starts_at) <= nowMs + SOON_MS) return next;
  const festival = scheduled.findLast((date) => {
    const [startMs, endMs] = [Date.parse(date.starts_at), Date.parse(date.ends_at ?? date.starts_at)];
    return startMs <= nowMs && nowMs < endMs && endMs - startMs > FESTIVAL_MS;
  });
  return festival ?? next ?? dates.at(-1);
}
