/** Chooses the performance that the till and the box office page open on. */

import { isSameDay } from "./days.js";

/** @import { Office, Performance } from "./shapes.js" */

const HOUR_MS = 3_600_000;
/** Customers no longer queue for a performance that started longer ago, unless it is a festival or the day's last. */
const LATE_MS = HOUR_MS / 2;
/** A performance that lasts longer counts as a festival. */
const FESTIVAL_MS = 12 * HOUR_MS;
/** A performance that starts this soon takes precedence over a running festival or exhibition. */
const SOON_MS = 2 * HOUR_MS;

/** @param {Performance} date @param {number} nowMs */
export function isRunning(date, nowMs) {
  return Date.parse(date.starts_at) <= nowMs && nowMs < Date.parse(date.ends_at ?? date.starts_at);
}

/**
 * @param {Office} office
 * @param {Performance[]} dates sorted by start time
 * @param {number} [nowMs]
 * @returns {Performance | undefined} the day's next performance, else a running one, else a later one, else the last one
 */
export function nextDate(office, dates, nowMs = office.now_ms) {
  const scheduled = dates.filter(({ is_cancelled: isCancelled, admission_closes_at: closes }) => !isCancelled && (!closes || nowMs <= Date.parse(closes)));
  const recent = scheduled.filter((date) => Date.parse(date.starts_at) > nowMs - LATE_MS);
  const started = recent.filter((date) => Date.parse(date.starts_at) <= nowMs);
  // With timed entry, a slot gives way to the next one in its hall.
  const next = recent.find((date) => !started.some((other) => other.hall === date.hall && Date.parse(other.starts_at) > Date.parse(date.starts_at)));
  const running = scheduled.filter((date) => isRunning(date, nowMs));
  const isFestival = (/** @type {Performance} */ date) => isRunning(date, Date.parse(date.starts_at) + FESTIVAL_MS);
  const show = running.findLast((date) => !isFestival(date));
  const festival = running.findLast(isFestival);
  if (show && !festival && !(next && isSameDay(office, show, next))) return show;
  if (next && Date.parse(next.starts_at) <= nowMs + SOON_MS) return next;
  return festival ?? next ?? dates.at(-1);
}
