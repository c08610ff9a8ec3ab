/**
 * Requests the counts, manifests and names of all of a door's performances at once. During an upgrade, the venue's node can
 * lack those routes, and is then asked for each performance.
 */

import { Failed } from "./client.js";

/** @import { Line } from "./client.js" */
/** @import { Counts, Lists, Manifest, Use } from "./lists.js" */
/** @typedef {{admitted: number, inside: number, sold: number}} Attendance */
/**
 * @typedef {object} ManifestUpdate
 * @property {number} now_ms
 * @property {string} [sync_token]
 * @property {string | null} [names_version]
 * @property {Manifest} [lists] missing if unchanged
 * @property {(Use & {id: string})[]} used
 * @property {(Counts & {id: string})[]} [undone]
 */
/** @typedef {{version: string, names?: {tag: string, sealed: string}[], guests?: import("./search.js").Guest[]}} NameBatch without `names` if the phone has them */
/**
 * @template Item
 * @typedef {Promise<(Item & {performance_id: string})[]>} Items
 */

/** Many proxies reject a URL of more than 8 kB. This also stays within the node's limit of 200 performances. */
const QUERY_LENGTH_MAX = 6_000;
/** So many versions fit into one query. The batches after them are downloaded again. */
const BATCH_VERSIONS_MAX = 340;
/** A scan gets its time before it is committed, so one that a manifest lacks may be older than that manifest. */
const OVERLAP_MS = 60_000;

/** @type {(lists: Lists, ids: string[], waitMs: number) => Items<Attendance>} */
export function downloadCounts({ line, post }, ids, waitMs) {
  const askForOne = async (/** @type {string} */ id) => [await line.ask(`/v1/performances/${id}/door/count`, { waitMs })];
  return download(line, `/v1/offices/${post.office.id}/door/counts?`, ids, askForOne, waitMs);
}

/** @type {(lists: Lists, ids: string[]) => Items<ManifestUpdate>} */
export function downloadManifests({ line, post, store }, ids) {
  const entries = ids.map((id) => `${id}.${store.manifests.rows.get(id)?.sync_token ?? ""}`);
  const askForOne = async (/** @type {string} */ id) => {
    const known = store.manifests.rows.get(id);
    const query = new URLSearchParams({
      gate: post.gate,
      since_ms: String(Math.max(0, (known?.now_ms ?? 0) - OVERLAP_MS)),
      barcodes_version: known?.old_barcodes?.version ?? "",
      series_version: known?.series_barcodes?.version ?? "",
    });
    const { used, undone, ...lists } = await line.ask(`/v1/performances/${id}/door?${query}`);
    return [{ now_ms: lists.now_ms, lists, used, undone }];
  };
  return download(line, `/v1/offices/${post.office.id}/door/manifests?${new URLSearchParams({ gate: post.gate })}&`, entries, askForOne);
}

/** @type {(lists: Lists, ids: string[]) => Items<NameBatch>} */
export function downloadNames({ line, post, store }, ids) {
  const entries = ids.map((id) => [id, ...Object.keys(store.names.rows.get(id)?.batches ?? {}).slice(0, BATCH_VERSIONS_MAX)].join("."));
  const askForOne = async (/** @type {string} */ id) => [{ version: "", names: await line.all(`/v1/performances/${id}/door/names`) }];
  return download(line, `/v1/offices/${post.office.id}/door/names?`, entries, askForOne);
}

/**
 * @param {Line} line
 * @param {string} path ends where the next query parameter begins
 * @param {string[]} entries performance ids, each followed by any versions after a dot
 * @param {(id: string) => Promise<object[]>} askForOne
 * @param {number} [waitMs]
 * @returns {Items<any>}
 */
async function download(line, path, entries, askForOne, waitMs) {
  const items = [];
  for (const group of groupByLength(entries)) {
    try {
      items.push(...(await line.all(`${path}performances=${group.join()}`, { waitMs })));
    } catch (error) {
      if (!(error instanceof Failed && error.code === "not-found")) throw error;
      for (const [id] of group.map((entry) => entry.split("."))) {
        items.push(...(await askForOne(id)).map((item) => ({ ...item, performance_id: id })));
      }
    }
  }
  return items;
}

/** @param {string[]} entries are split into groups that each fit into one query */
export function groupByLength(entries) {
  /** @type {string[][]} */
  const groups = [];
  for (const entry of entries) {
    const last = groups.at(-1);
    if (last && last.join().length + entry.length < QUERY_LENGTH_MAX) last.push(entry);
    else groups.push([entry]);
  }
  return groups;
}
