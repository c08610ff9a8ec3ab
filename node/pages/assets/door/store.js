/**
 * What the phone keeps, in IndexedDB. All of it is read once and stays in memory, so only one tab may have it open.
 *
 * No table has a readable name of a visitor, except the guests and attendees in `names`, and only `unsent` has codes.
 */

/** @import { Objection, Unsent } from "./gate.js" */
/** @import { Manifest, Names, Post, Use } from "./lists.js" */
/** @typedef {Awaited<ReturnType<typeof openStore>>} Store */
/** @typedef {{table: Table<any>, key: string, value?: unknown}} Change without a value, the row goes */

const DATABASE = "marquee-door";
/** Scans wait for the write before them, so an `open` request that never completes must not block it. */
const REOPEN_MS_MAX = 3_000;

/** @template Row */
class Table {
  /** @type {Map<string, Row>} Changed by the store's `write` alone. */
  rows = new Map();

  /** @param {string} name */
  constructor(name) {
    this.name = name;
  }

  all() {
    return [...this.rows.values()];
  }

  /** @type {(key: string, value: Row) => Change} */
  put = (key, value) => ({ table: this, key, value });

  /** @type {(goes?: (row: Row, key: string) => boolean) => Change[]} */
  drop = (goes = () => true) => [...this.rows].filter(([key, row]) => goes(row, key)).map(([key]) => ({ table: this, key }));
}

export async function openStore() {
  const tables = {
    /** @type {Table<Post>} At most one, by its office. */
    posts: new Table("posts"),
    /** @type {Table<string>} The idempotency key of a set-up that got no answer, by its code. */
    setups: new Table("setups"),
    /** @type {Table<Manifest>} By performance. */
    manifests: new Table("manifests"),
    /** @type {Table<Names>} By performance. */
    names: new Table("names"),
    /** @type {Table<Use>} By ticket. */
    uses: new Table("uses"),
    /** @type {Table<Unsent>} By the scan's key. */
    unsent: new Table("unsent"),
    /** @type {Table<Objection>} By the scan's key. */
    objections: new Table("objections"),
  };
  /** Whether the database was created since the last write. After the browser has deleted it, the rows exist only in memory. */
  let isEmpty = false;
  const open = () => {
    const opening = indexedDB.open(DATABASE, 1);
    opening.onupgradeneeded = () => {
      isEmpty = true;
      Object.keys(tables).forEach((name) => opening.result.createObjectStore(name));
    };
    return result(opening);
  };
  let database = await open();
  for (const { name, rows } of Object.values(tables)) {
    const kept = database.transaction(name).objectStore(name);
    const [keys, values] = await Promise.all([result(kept.getAllKeys()), result(kept.getAll())]);
    keys.forEach((key, at) => rows.set(String(key), values[at]));
  }
  let [last, isFailing] = [Promise.resolve(), false];
  const allRows = () => Object.values(tables).flatMap((table) => [...table.rows].map(([key, value]) => ({ table, key, value })));
  /** @param {Change[]} changes */
  const save = async (changes) => {
    if (changes.length === 0) return;
    const attempt = () => commit(database, isEmpty ? [...allRows(), ...changes] : changes);
    try {
      // Safari closes the connection of a background tab, with or without a `close` event. Every transaction on it then fails.
      await attempt().catch(async () => {
        database.close();
        database = await Promise.race([open(), timeout(REOPEN_MS_MAX)]);
        await attempt();
      });
    } catch (error) {
      isFailing = true;
      throw error;
    }
    isEmpty = isFailing = false;
  };
  return {
    ...tables,
    /** Whether the last write failed, even on a new connection. */
    isFailing: () => isFailing,
    /**
     * Makes all changes or none; resolves when they are on the disk and in the tables.
     * @param {() => Change[]} plan called when the writes before it are done, so that it reads what they wrote
     */
    write(plan) {
      const written = last.then(() => save(plan()));
      last = written.catch(() => {});
      return written;
    },
  };
}

/** @type {(database: IDBDatabase, changes: Change[]) => Promise<void>} */
async function commit(database, changes) {
  const transaction = database.transaction([...database.objectStoreNames], "readwrite", { durability: "strict" });
  try {
    for (const { table, key, value } of changes) {
      if (value === undefined) transaction.objectStore(table.name).delete(key);
      else transaction.objectStore(table.name).put(value, key);
    }
  } catch (error) {
    // Otherwise the requests before the failed one would be committed.
    transaction.abort();
    throw error;
  }
  await new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onabort = () => reject(transaction.error);
  });
  for (const { table, key, value } of changes) {
    if (value === undefined) table.rows.delete(key);
    else table.rows.set(key, value);
  }
}

/** @type {(ms: number) => Promise<never>} */
function timeout(ms) {
  return new Promise((_resolve, reject) => setTimeout(() => reject(new Error(`IndexedDB did not reopen within ${ms} ms`)), ms));
}

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
function result(request) {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });
}
