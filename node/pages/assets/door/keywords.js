/**
 * Matches a query against the stored guests by the node's rules, which search/src/fold.rs and
 * node/services/src/orders/search/keywords.rs explain. Both sides are tested with `name_queries.json` in that folder.
 */

const SHORT_KEYWORD_CHARS_MAX = 2;
const PARTIAL_SPELLING_CHARS_MIN = 4;
const UNSPACED_LETTER = /[\u0e00-\u0eff\u1000-\u109f\u1100-\u11ff\u1780-\u17ff\u2e80-\u9fff\uf900-\ufaff\u{20000}-\u{3ffff}]/u;
/** Matches `Stalls, row C, seat 12 (wheelchair space)` in any language. */
const ROW_AND_SEAT = /([^ ,]+), [^ ,]+ ([^ ,]+)(?: \(.*\))?$/;

export class Keywords {
  #spellings;
  #words;

  /**
   * @param {string} query
   * @param {[string, string][]} spellings the node's table in search/src/spellings.json
   */
  constructor(query, spellings) {
    this.#spellings = new Map(spellings);
    this.#words = this.#fold(query).split(" ").filter(Boolean);
  }

  /** @type {(guest: import("./search.js").Guest) => boolean} Whether a booking's number, seats and names contain every keyword. */
  matches({ number, name, tickets }) {
    const words = this.#words;
    const names = [...new Set([name, ...tickets.map((ticket) => ticket.name)])].map((one) => this.#fold(one));
    const seats = tickets.map(({ place }) => `${place} ${place.match(ROW_AND_SEAT)?.slice(1).join("") ?? ""}`);
    const text = [this.#fold([number, ...seats].join(" ")), ...names].join(" ");
    /** @type {(keyword: string) => boolean} */
    const isInitial = (keyword) => names.some((one) => ` ${one}`.includes(` ${keyword}`) && words.some((other) => contains(one, other)));
    /** @type {(phrase: string) => boolean} */
    const isInName = (phrase) => names.some((one) => startsWordOf(one, phrase));
    const rotations = words.map((_word, first) => [...words.slice(first), ...words.slice(0, first)].join(""));
    // A booking number has no O, I or L, so they stand for the digits that they resemble.
    const isNumber = words.join("").replaceAll("o", "0").replace(/[il]/g, "1") === this.#fold(number).replaceAll(" ", "");
    return isNumber || words.every((word) => contains(text, word) || isInitial(word) || isInName(word)) || rotations.some(isInName);
  }

  /** @param {string} text */
  #fold(text) {
    const letters = Array.from(text.normalize("NFKD").replace(/\p{M}/gu, (mark) => (isAccent(mark) ? "" : mark)), (letter) => letter.toLowerCase());
    return letters.map((letter) => this.#spellings.get(letter) ?? letter).join("").replace(/[^\p{Alphabetic}\p{N}]+/gu, " ").trim();
  }
}

/** @type {(mark: string) => boolean} Whether a mark has a combining class, which a vowel sign lacks. Only then does normalization reorder its neighbors. */
function isAccent(mark) {
  const probe = `\u0345${mark}\u0334`;
  return probe.normalize("NFD") !== probe;
}

/** @type {(text: string, keyword: string) => boolean} */
function contains(text, keyword) {
  if (UNSPACED_LETTER.test(keyword)) return text.replaceAll(" ", "").includes(keyword);
  if ([...keyword].length <= SHORT_KEYWORD_CHARS_MAX) return text.split(" ").includes(keyword);
  if (text.includes(keyword)) return true;
  if (!/^[a-z]+$/.test(keyword)) return false;
  const contracted = contractUmlauts(keyword);
  const known = contractUmlauts(text);
  return contracted.length >= PARTIAL_SPELLING_CHARS_MIN ? known.includes(contracted) : known.split(" ").includes(contracted);
}

/** @type {(name: string, phrase: string) => boolean} Whether a name continues with the phrase from one of its words on, ignoring spaces. */
function startsWordOf(name, phrase) {
  const join = (/** @type {string} */ text) => text.replaceAll(" ", "").replace(/a[ae]+|[ou]e+/g, (spelling) => spelling[0]).replaceAll("ς", "σ");
  const prefix = join(phrase);
  if ([...prefix].length < PARTIAL_SPELLING_CHARS_MIN) return false;
  // In a script without spaces, each character may start a word.
  return [...name].some((letter, at, letters) => {
    const before = letters[at - 1] ?? " ";
    return (before === " " || UNSPACED_LETTER.test(before + letter)) && join(letters.slice(at).join("")).startsWith(prefix);
  });
}

/** @type {(text: string) => string} Shortens `ae`, `oe`, `ue` and `aa` to the letters that ä, ö, ü and å fold to. */
function contractUmlauts(text) {
  return text.replace(/a+e?|[ou]e/g, (spelling) => spelling[0]);
}
