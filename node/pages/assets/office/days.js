/** Calendar days and program days in a venue's time zone. */

/** @import { Office, Performance } from "./shapes.js" */

/** @type {Map<string, Intl.DateTimeFormat>} */
const dayFormats = new Map();
/** The local hour at which the server's program day starts. */
export const DAY_START_HOUR = 6;

/** The venue's calendar day, as `2099-05-01`. @param {Office} office @param {string | number} instant */
export function dayOf({ venue: { time_zone: timeZone } }, instant) {
  // Swedish writes dates as ISO 8601 does.
  const format = dayFormats.get(timeZone) ?? new Intl.DateTimeFormat("sv", { timeZone });
  dayFormats.set(timeZone, format);
  return format.format(new Date(instant));
}

/** Whether two performances are on the same program day. @param {Office} office @param {Performance[]} dates */
export function isSameDay(office, ...dates) {
  return new Set(dates.map((date) => dayOf(office, Date.parse(date.starts_at) - DAY_START_HOUR * 3_600_000))).size === 1;
}
