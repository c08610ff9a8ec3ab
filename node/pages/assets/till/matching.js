/** Filters the till's list of performances by what a clerk has typed. */

/** The names of each month in the till's languages. Three letters or more of one stand for the month. */
const MONTHS = Array.from({ length: 12 }, (_, month) => ["en", "de", "es"].map((tag) => fold(new Date(2000, month).toLocaleString(tag, { month: "long" }))));

/**
 * Returns the items of the day that the query names, or those that contain it as a phrase, so that "Screen 2" finds no other
 * hall. If there are none, it returns those that contain every word, in any order. A number matches only a whole number.
 * A time such as "15:00" or "3pm" matches in either notation.
 * @template Item
 * @param {Item[]} items
 * @param {string} query
 * @param {(item: Item) => {text: string, day: string}} describe the day has the form `2027-03-18`
 * @param {string} language decides whether "3/4" is in March or in April
 * @returns {Item[]}
 */
export function matching(items, query, describe, language) {
  const phrase = fold(query);
  if (!phrase) return items;
  const [time] = readTimes(phrase);
  if (time) {
    // "3:00" also finds "3:00 PM".
    const hasTime = (/** @type {Item} */ item) => readTimes(fold(describe(item).text)).some((start) => start.minutes === time.minutes || start.text === `${time.text} pm`);
    return matching(items.filter(hasTime), phrase.replace(time.text, " "), describe, language);
  }
  const typed = readDay(phrase, language);
  const words = (typed?.rest ?? phrase).split(" ").filter(Boolean);
  const described = items.map((item) => ({ item, ...describe(item) }));
  const hasWords = (/** @type {string} */ text, /** @type {string} */ day) => words.every((word) => contains(text, word) || monthOf(word) === Number(day.slice(5, 7)));
  const exact = described.filter(({ text, day }) => (typed && day.endsWith(typed.ending) && hasWords(text, day)) || (phrase.includes(" ") && contains(text, phrase)));
  return (typed || exact.length > 0 ? exact : described.filter(({ text, day }) => hasWords(text, day))).map(({ item }) => item);
}

/**
 * Finds a day such as "jan 20", "20. jan", "20 de enero", "3/18", "18.3.27" or "2027-03-18".
 * @param {string} phrase
 * @param {string} language
 * @returns {{ending: string, rest: string} | undefined} the end of the day's ISO form, and the other words
 */
function readDay(phrase, language) {
  const forms = [
    String.raw`(?<year>\d{4})-(?<month>\d\d?)-(?<day>\d\d?)`,
    String.raw`(?<day>\d\d?)\.(?<month>\d\d?)(\.(?<year>\d\d|\d{4})?)?`,
    ...(language === "en" ? [String.raw`(?<month>\d\d?)/(?<day>\d\d?)(/(?<year>\d\d|\d{4}))?`] : []),
    String.raw`(?<day>\d\d?)/(?<month>\d\d?)(/(?<year>\d\d|\d{4}))?`,
    String.raw`(?<month>\d\d?)/(?<day>\d\d?)(/(?<year>\d\d|\d{4}))?`,
    String.raw`(?<month>[a-z]+)\.? ?(?<day>\d\d?)(st|nd|rd|th)?`,
    String.raw`(?<day>\d\d?)(\.|st|nd|rd|th)? ?(de |of )?(?<month>[a-z]+)(\.| de)?`,
  ];
  for (const match of forms.flatMap((form) => [...phrase.matchAll(new RegExp(`(?:^| )${form}(?= |$)`, "g"))])) {
    const { year = "", month, day } = match.groups;
    const number = Number(month) || monthOf(month);
    const ending = [year, ...[number, day].map((part) => String(part).padStart(2, "0"))].join("-");
    if (number >= 1 && number <= 12) return { ending, rest: phrase.replace(match[0], " ") };
  }
}

/** @param {string} phrase @returns {{text: string, minutes: number}[]} each time of day, in minutes since midnight */
function readTimes(phrase) {
  return [...phrase.matchAll(/\b(\d\d?)(?::(\d\d)|(?= ?[ap]\.? ?m\b))(?: ?([ap])\.? ?m\.?)?(?= |$)/g)].map(([text, hour, minute = "0", half]) => ({
    text,
    minutes: (half ? (Number(hour) % 12) + (half === "p" ? 12 : 0) : Number(hour)) * 60 + Number(minute),
  }));
}

/** @param {string} word @returns {number} from 1, or 0 if the word is no month */
function monthOf(word) {
  return word.length < 3 ? 0 : MONTHS.findIndex((names) => names.some((name) => name.startsWith(word))) + 1;
}

/** Whether a text has `part`, other than inside a longer number. @param {string} text @param {string} part */
function contains(text, part) {
  const pieces = fold(text).split(part);
  return pieces.slice(1).some((after, nth) => !(/^\d/.test(part) && /\d$/.test(pieces[nth])) && !(/\d$/.test(part) && /^\d/.test(after)));
}

/** Removes case, accents and commas. @param {string} text */
function fold(text) {
  return text.toLowerCase().normalize("NFD").replace(/\p{M}/gu, "").replace(/[\s,]+/g, " ").trim();
}
