/**
 * The page's language: its texts (node/texts/languages/<language>/), and how it writes numbers and amounts. What every page may say is
 * there at once; what only some pages or tools say is fetched with them (`learn`).
 */

export const language = document.documentElement.lang || "en";

/** The language of the built-in modules, and the messages from the operator's files, which only the page's own node knows. */
const [builtIn, replaced] = JSON.parse(document.getElementById("operator-texts")?.textContent ?? "null") ?? [language];
const messages = {};
// Made when they are needed: the first of them takes a phone 50 ms, and most pages' scripts say no number.
let numbers;
const plurals = {};
/** In these languages, counts below a million need no formatter: only 1 is singular, and there is at most one separator. */
const grouping = { en: { separator: ",", from: 1000 }, de: { separator: ".", from: 1000 }, es: { separator: ".", from: 10_000 } }[language];
const isPlainCount = (/** @type {string | number} */ value) => grouping && /^\d{1,6}$/.test(String(value));

await learn("");

/** Fetches the texts of a part: `seats-`, `choosing-`, `hall-`, `kills-`, `office-` or `tools-`. Resolves when they can be said. */
export async function learn(part) {
  const { default: more } = await import(`./texts/${part}${builtIn}.js`);
  Object.assign(messages, more, replaced);
}

/**
 * A text by its key.
 * @param {string} key
 * @param {Record<string, string | number>} [values] what the text puts in; `count` also chooses its form
 */
export function t(key, values = {}) {
  const message = messages[key];
  return message === undefined ? key : write(message, values);
}

export const texts = {
  /** A text whose key is made of a word: `word("editor-the", "block")`. */
  word: (prefix, word, values) => t(`${prefix}-${word}`, values),
};

/** The same as `t`, or undefined if there is none. */
export function known(key) {
  return key in messages ? t(key) : undefined;
}

/** @param {number} value */
export function formatNumber(value) {
  if (!isPlainCount(value)) return (numbers ??= new Intl.NumberFormat(language)).format(value);
  return value < grouping.from ? String(value) : String(value).replace(/\d{3}$/, `${grouping.separator}$&`);
}

/** A message that was read, with what it puts in. */
function write(parts, values) {
  if (typeof parts === "string") return parts;
  return parts.map((part) => {
    if (typeof part === "string") return part;
    const [name, variants, rules = builtIn] = part;
    const value = values[name];
    if (variants) return write(variants[value] ?? variants[isPlainCount(value) ? (Number(value) === 1 ? "one" : "other") : (plurals[rules] ??= new Intl.PluralRules(rules)).select(value)] ?? variants.other, values);
    return typeof value === "number" ? formatNumber(value) : String(value);
  }).join("");
}
