/** Counts tickets that read the same, so that a group takes one line for each ticket type. */

/**
 * @template Item
 * @param {Item[]} items
 * @param {(item: Item) => unknown} describe returns the same text for items that belong together
 * @returns {Item[][]}
 */
export function groups(items, describe) {
  /** @type {Map<string, Item[]>} */
  const found = new Map();
  for (const item of items) {
    const key = String(describe(item));
    found.set(key, [...(found.get(key) ?? []), item]);
  }
  return [...found.values()];
}

/** Groups sold or reserved tickets. Each seat is a group of its own. @param {import("../office/shapes.js").Priced[]} tickets */
export function alike(tickets) {
  return groups(tickets, ({ place_id: id, kind, price }) => [id, kind, price]);
}

/** `30 × Child`, or only the words for one. @param {unknown[]} group @param {string} words */
export function times({ length }, words) {
  return length > 1 ? `${length} × ${words}` : words;
}

/** @param {string[]} labels one for each ticket */
export function tally(labels) {
  return groups(labels, (label) => label).map((group) => times(group, group[0]));
}
