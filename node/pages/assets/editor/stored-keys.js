/**
 * The keys under which price categories and standing areas are stored. Prices and capacities match across halls by key, so a new item
 * gets its key from the name that it has at its first save. The document and its history keep the temporary key.
 */

import { isTemporaryKey, keyFor } from "./changes.js";

/** @typedef {{ key: string, name: string }} Named */

/**
 * Chooses a key for each item that has never been saved.
 * @param {{ categories: Named[], things: (Named & { kind: string })[] }} doc
 * @param {Map<string, string>} stored the keys of earlier saves, by temporary key
 * @param {Named[]} sellerCategories the categories of all the seller's halls
 * @returns {Map<string, string>} `stored` with the new keys
 */
export function chooseKeys(doc, stored, sellerCategories) {
  const keys = new Map(stored);
  const areas = doc.things.filter((thing) => thing.kind === "area");
  addKeys(keys, doc.categories, sellerCategories);
  addKeys(keys, areas, []);
  return keys;
}

/**
 * @param {Map<string, string>} keys
 * @param {Named[]} items
 * @param {Named[]} others items of other halls, whose keys only an item with the same name may have
 */
function addKeys(keys, items, others) {
  const taken = items.map((item) => keys.get(item.key) ?? item.key);
  for (const item of items) {
    if (!isTemporaryKey(item.key) || keys.has(item.key)) continue;
    const namesake = others.find((other) => foldName(other.name) === foldName(item.name) && !taken.includes(other.key));
    const key = namesake?.key ?? keyFor(item.name, [...taken, ...others.map((other) => other.key)]);
    keys.set(item.key, key);
    taken.push(key);
  }
}

/** @param {string} name */
function foldName(name) {
  return name.normalize("NFKC").trim().replaceAll(/\s+/g, " ").toLowerCase();
}

/**
 * Returns a copy of a drawing in which every temporary key in `keys` is replaced.
 * @param {object} drawing
 * @param {Map<string, string>} keys
 * @returns {object}
 */
export function withStoredKeys(drawing, keys) {
  return JSON.parse(JSON.stringify(drawing), (_field, value) => keys.get(value) ?? value);
}
