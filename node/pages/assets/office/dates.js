/** The dates of an office's venue, and instants by that venue's clock. */

import { language, t } from "../texts.js";
import { DAY_START_HOUR } from "./days.js";

/** @import { Office, Performance } from "./shapes.js" */

/** @type {Map<string, Intl.DateTimeFormat>} */
const formats = new Map();
/** @type {Map<string, Intl.DateTimeFormat>} */
const nightFormats = new Map();
const HALF_DAY_MS = 12 * 3_600_000;

/**
 * All pages of a list.
 * @param {(path: string) => Promise<any>} read
 * @param {string} path
 * @param {Record<string, string>} [query]
 */
export async function allPages(read, path, query = {}) {
  const [pages, asked] = [[], new URLSearchParams({ ...query, limit: "200" })];
  for (;;) {
    const page = await read(`${path}?${asked}`);
    pages.push(page);
    if (!page.next) return pages;
    asked.set("cursor", page.next);
  }
}

/**
 * @param {(path: string) => Promise<any>} read
 * @param {Office} office
 * @returns {Promise<Performance[]>} by their start
 */
export async function datesOf(read, office) {
  return (await allPages(read, `/v1/offices/${office.id}/performances`)).flatMap((page) => page.items);
}

/** `Fri, May 1, 2099, 7:30 PM` @param {Office} office @param {string} instant */
export function when({ venue: { time_zone: timeZone } }, instant) {
  const format = formats.get(timeZone) ?? new Intl.DateTimeFormat(language, {
    weekday: "short", year: "numeric", month: "short", day: "numeric", hour: "numeric", minute: "2-digit", timeZone,
  });
  formats.set(timeZone, format);
  return format.format(new Date(instant));
}

/**
 * Formats a performance's start. A show after midnight also names its night.
 * @param {Office} office
 * @param {string} instant
 */
export function formatStart(office, instant) {
  const timeZone = office.venue.time_zone;
  const format = nightFormats.get(timeZone) ?? new Intl.DateTimeFormat(language, { weekday: "short", hour: "numeric", hourCycle: "h23", timeZone });
  nightFormats.set(timeZone, format);
  /** @type {(atMs: number, type: string) => string} */
  const part = (atMs, type) => format.formatToParts(atMs).find((found) => found.type === type)?.value ?? "";
  const startMs = Date.parse(instant);
  if (Number(part(startMs, "hour")) >= DAY_START_HOUR) return when(office, instant);
  const night = t("office-late-show", { evening: part(startMs - HALF_DAY_MS, "weekday"), morning: part(startMs, "weekday") });
  return `${when(office, instant)} (${night})`;
}

/** @param {Office} office @param {Performance} date */
export function dateWords(office, date) {
  return `${date.title} · ${formatStart(office, date.starts_at)} · ${date.hall}`;
}
