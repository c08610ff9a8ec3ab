/** Filters the till's list of performances by what a clerk has typed. */

/**
 * Returns the items that contain the query as a phrase, so that "Screen 2" and "Jan 5" find no other hall or day. If there
 * are none, it returns those that contain every word, in any order.
 * @template Item
 * @param {Item[]} items
 * @param {string} query
 * @param {(item: Item) => string} describe
 * @returns {Item[]}
 */
export function matching(items, query, describe) {
  const words = query.toLowerCase().trim().split(/\s+/);
  const text = (/** @type {Item} */ item) => describe(item).toLowerCase().replace(/\s+/g, " ");
  const phrase = words.join(" ");
  const hasPhrase = (/** @type {Item} */ item) => text(item).split(phrase).slice(1).some((rest) => !/^\d/.test(rest));
  const exact = words.length > 1 ? items.filter(hasPhrase) : [];
  return exact.length > 0 ? exact : items.filter((item) => words.every((word) => text(item).includes(word)));
}
