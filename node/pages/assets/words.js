/** Amounts and counts as people read them. */

import { known, language, t } from "./texts.js";

/** Minor units by ISO 4217, as in node/texts/src/currency.rs. `Intl` tells what is customary instead: none for HUF, which has two. */
const UNUSUAL_DIGITS = {
  0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF",
  3: "BHD IQD JOD KWD LYD OMR TND",
  4: "CLF UYW",
};
const formats = new Map();
let lists;

/** How many digits of an amount stand behind the point. @param {string} currency */
export function digitsOf(currency) {
  return Number(Object.entries(UNUSUAL_DIGITS).find(([, codes]) => codes.split(" ").includes(currency.toUpperCase()))?.[0] ?? 2);
}

/** An amount of minor units (cents) in its currency. */
export function money(amount, currency) {
  let format = formats.get(currency);
  if (!format) {
    const digits = digitsOf(currency);
    format = new Intl.NumberFormat(language, { style: "currency", currency, minimumFractionDigits: digits, maximumFractionDigits: digits });
    formats.set(currency, format);
  }
  return format.format(amount / 10 ** format.resolvedOptions().maximumFractionDigits);
}

/** `1 ticket`, `2 tickets`. */
export function tickets(count) {
  return t("ticket-count", { count });
}

/** `a`, `a and b`, `a, b, and c`. */
export function list(items) {
  return (lists ??= new Intl.ListFormat(language)).format(items);
}

/** `4:05`; minutes and seconds that are left. */
export function clock(milliseconds) {
  const seconds = Math.max(0, Math.ceil(milliseconds / 1000));
  const [hours, minutes] = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60];
  return [...(hours ? [hours] : []), minutes, seconds % 60].map((part, index) => String(part).padStart(index ? 2 : 1, "0")).join(":");
}

/** The name of a ticket type: `adult` → `Adult`; one that only this organizer has is shown by its key. */
export function concessionName(key) {
  const words = key.replaceAll(/\p{Lu}/u.test(key) ? /_+/g : /[_-]+/g, " ");
  return known(`concession-${key.toLowerCase().replaceAll(/[_ ]/g, "-")}`) ?? words.charAt(0).toUpperCase() + words.slice(1);
}
