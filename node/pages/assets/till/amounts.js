/** Amounts of cash as people type them. */

/**
 * Reads `20`, `20,5`, `$1,200.50`, `1.200,50 €` or `20,-` in any language, since a number pad has one separator only: the last one
 * begins the fraction if no more digits follow than the currency has. All others must part groups of three.
 * @param {string} typed
 * @param {number} digits of the currency's minor unit
 * @returns {number | undefined} minor units; undefined for what is no amount, or negative
 */
export function readAmount(typed, digits) {
  const narrow = typed.replace(/[！-～]/g, (wide) => wide.normalize("NFKC"));
  const text = narrow.replace(/^\s*\p{Sc}|\p{Sc}\s*$/u, "").trim().replace(/[.,][-–]$/, "");
  const [, whole = text, point, fraction = ""] = new RegExp(`^(.*)([.,])(\\d{0,${digits}})$`).exec(text) ?? [];
  const isWhole = /^(\d*|[1-9]\d{0,2}([.,'’\s])\d{3}(\2\d{3})*)$/.test(whole) && !(point && whole.includes(point));
  if (!isWhole || whole + fraction === "") return undefined;
  const amount = Number(whole.replace(/\D/g, "") + fraction.padEnd(digits, "0"));
  return Number.isSafeInteger(amount) ? amount : undefined;
}

/** What customers are likely to hand over: the next round sums. @param {number} due @param {number} digits */
export function roundSums(due, digits) {
  const notes = [5, 10, 20, 50, 100].map((note) => note * 10 ** Math.max(digits, 2));
  return [...new Set(notes.map((note) => Math.ceil(due / note) * note))].filter((sum) => sum > due).sort((one, other) => one - other).slice(0, 4);
}
