/** What a phone takes along so that it can go on alone: the venue's dates, and of the chosen ones manifests, used tickets and names. */

import { downloadManifests, downloadNames } from "./downloads.js";

/** @import { Clock } from "./clock.js" */
/** @import { Line } from "./client.js" */
/** @import { Change, Store } from "./store.js" */

/** @typedef {{id: string, title: string, hall: string, starts_at: string, ends_at?: string | null, admits_from?: string, admits_until?: string, names_expire_at?: string, has_accessible_seats?: boolean, is_cancelled?: boolean}} Performance */
/**
 * @typedef {object} Post Where this phone works, and as whom.
 * @property {{key?: string, isAccount?: boolean}} proof
 * @property {{id: string, venue: {name: string, time_zone: string}, you: string, duty: string, may_search: boolean}} office
 * @property {string} gate
 * @property {Performance[]} dates
 * @property {string[]} picked the performances that somebody chose; without any, the admission periods decide
 * @property {number} [pickedAtMs]
 * @property {import("./gate.js").LastScan} [lastScan]
 */
/**
 * @typedef {object} Manifest
 * @property {number} now_ms
 * @property {string} [sync_token]
 * @property {string | null} [names_version] The version of the names on the node, if it has one.
 * @property {boolean} is_cancelled
 * @property {Record<string, string>} keys
 * @property {{fact: string, from: number, to: number, reason: string}[]} bars
 * @property {{id: string, below_serial: number | null, reason: string}[]} revoked
 * @property {{from: number, to: number}[]} [lost] Ranges of id counters of bookings that a restore or takeover lost.
 * @property {number[]} [day_starts_ms]
 * @property {import("./barcodes.js").OldBarcodes} [old_barcodes]
 * @property {import("./barcodes.js").OldBarcodes} [series_barcodes]
 */
/**
 * @typedef {object} Names The encrypted ticket holders of a performance.
 * @property {string | null} [version]
 * @property {Record<string, Record<string, string>>} batches By tag, by the batch's version.
 * @property {Record<string, import("./search.js").Guest[]>} [guests] The guest list, by the batch's version.
 */
/** @typedef {{entries: number, exits: number}} Counts */
/** @typedef {{starts_ms: number, entries: number, entries_less_exits: number}} DayUse */
/**
 * @typedef {Counts & {performance: string, first_at?: string, first_gate?: string, day?: DayUse, undone?: Counts}} Use
 * The use of a ticket. The counts exclude undone scans.
 */

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
/** A performance this near counts as today's, on whichever side of midnight it starts. */
const NEAR_MS = 4 * 60 * MINUTE_MS;
/** A door's day ends so long after midnight. */
const NIGHT_MS = 6 * 60 * MINUTE_MS;
/** A choice holds so long after it was saved and its performance began: last night's must not turn tonight's guests away. */
const PICKED_MS = 12 * 60 * MINUTE_MS;
/** To find the changed names, the node reads all bookings, so they are fetched less often than manifests. */
const NAMES_MS = 3 * MINUTE_MS;

/**
 * Asks who a proof is at an office, and which dates it has.
 * @param {Line} line
 * @param {string} id the office's, or its venue's
 * @param {Clock} clock
 */
export async function readOffice(line, id, clock) {
  const office = await line.ask(`/v1/offices/${encodeURIComponent(id)}`);
  clock.set(office.now_ms);
  /** @type {Performance[]} */
  const items = [];
  // Performances that are still open can fill whole pages before today's.
  for (let cursor = ""; ; ) {
    const page = await line.ask(`/v1/offices/${office.id}/performances?limit=200${cursor}`);
    items.push(...page.items);
    if (!page.next || items.some(({ starts_at }) => Date.parse(starts_at) > office.now_ms + DAY_MS)) break;
    cursor = `&cursor=${page.next}`;
  }
  return { office, dates: items.map(({ id, title, hall, starts_at, ends_at, admits_from, admits_until, names_expire_at, has_accessible_seats, is_cancelled }) => {
    return { id, title, hall, starts_at, ends_at, admits_from, admits_until, names_expire_at, has_accessible_seats, is_cancelled };
  }) };
}

/** @type {(store: Store) => Change[]} Everything but what the ledger or the staff have yet to hear of. */
export function dropPost(store) {
  return [...[store.posts, store.manifests, store.names].flatMap((table) => table.drop()), ...dropUses(store, () => true)];
}

/** @type {(store: Store, goes: (use: Use) => boolean) => Change[]} Those of unsent scans stay: no manifest brings them back. */
function dropUses(store, goes) {
  const unsent = new Set(store.unsent.all().map(({ ticket }) => ticket));
  return store.uses.drop((use, ticket) => !unsent.has(ticket) && goes(use));
}

/**
 * Merges the ledger's and this phone's counts. The numbers of scans made and of scans undone only grow, so taking the larger of
 * each counts nothing twice, whatever the order of the updates.
 * @type {(store: Store, ticket: string, use: Use) => Change}
 */
export function joinUse(store, ticket, use) {
  const known = store.uses.rows.get(ticket) ?? use;
  const undoneOf = (/** @type {keyof Counts} */ kind) => Math.max(known.undone?.[kind] ?? 0, use.undone?.[kind] ?? 0);
  const undone = { entries: undoneOf("entries"), exits: undoneOf("exits") };
  const net = (/** @type {keyof Counts} */ kind) => Math.max(...[known, use].map((one) => one[kind] + (one.undone?.[kind] ?? 0))) - undone[kind];
  const exits = net("exits");
  const { day } = changeCount(use) >= changeCount(known) ? use : known;
  return store.uses.put(ticket, { ...use, exits, entries: Math.max(net("entries"), exits), day, undone });
}

/** @type {(use: Use) => number} The number of scans and undos that a record includes, which orders records by age. */
function changeCount({ entries, exits, undone }) {
  return entries + exits + 2 * (undone ? undone.entries + undone.exits : 0);
}

/** @type {(manifest: Manifest | undefined, use: Use, atMs: number) => DayUse} The use of a ticket on the day that contains `atMs`. */
export function dayUse(manifest, { day }, atMs) {
  const starts_ms = Math.max(0, ...(manifest?.day_starts_ms ?? []).filter((ms) => ms <= atMs));
  return day && day.starts_ms >= starts_ms ? day : { starts_ms, entries: 0, entries_less_exits: 0 };
}

/** @type {(manifest: Manifest, code: {ticket: string, serial: number}) => string | undefined} The reason why a code no longer admits. */
export function revocation({ is_cancelled, revoked }, { ticket, serial }) {
  return is_cancelled ? "cancelled" : revoked.find(({ id, below_serial }) => id === ticket && serial < (below_serial ?? Infinity))?.reason;
}

/** @type {(names: Names | undefined, tag: string) => string | undefined} */
export function encryptedHolder(names, tag) {
  // Version 0.1.1 stored a single map, which stays until the phone is online again.
  if (names instanceof Map) return names.get(tag);
  return Object.values(names?.batches ?? {}).find((batch) => tag in batch)?.[tag];
}

/** @type {(date: Performance, atMs: number) => boolean} The period comes from node/services/src/door/admission_period.rs. */
function isInPeriod({ admits_from = "", admits_until = "" }, atMs) {
  return Date.parse(admits_from) <= atMs && atMs < Date.parse(admits_until);
}

export class Lists {
  /** When names were last fetched, by the page's timer. */
  #namedAtMs = -Infinity;

  /**
   * @param {Post} post
   * @param {Store} store
   * @param {Line} line
   * @param {Clock} clock
   */
  constructor(post, store, line, clock) {
    this.post = post;
    this.store = store;
    this.line = line;
    this.clock = clock;
    this.day = new Intl.DateTimeFormat("en", { timeZone: post.office.venue.time_zone });
  }

  /** The performances whose lists this door has: the selected ones, or else today's. */
  chosen() {
    const pinned = this.pinned();
    if (pinned.length > 0) return pinned;
    return this.post.dates.filter((date) => this.#isCurrent(date) || isInPeriod(date, this.clock.nowMs()));
  }

  /** The performances that staff have selected, while that choice holds. */
  pinned() {
    const { dates, picked, pickedAtMs = 0 } = this.post;
    const holds = (/** @type {Performance} */ date) => this.clock.nowMs() < Math.max(Date.parse(date.starts_at), pickedAtMs) + PICKED_MS;
    return dates.filter((date) => picked.includes(date.id) && (holds(date) || this.#isCurrent(date)));
  }

  /** @type {(isExit: boolean) => string[]} The ids of the performances whose tickets this door accepts now. */
  accepted(isExit) {
    const pinned = this.pinned();
    if (pinned.length > 0) return pinned.map(({ id }) => id);
    // During an upgrade, the venue's node may send no periods.
    const admits = (/** @type {Performance} */ date) => (date.admits_from ? isInPeriod(date, this.clock.nowMs()) : this.#isCurrent(date));
    return this.post.dates.filter((date) => isExit || admits(date)).map(({ id }) => id);
  }

  /** @type {(id?: string, startsAt?: string) => "ended" | "other_date"} Why this door does not accept a performance. `startsAt` is for one that is no longer listed. */
  refusal(id, startsAt) {
    const date = this.post.dates.find((other) => other.id === id);
    const endMs = Date.parse((date ? date.ends_at ?? date.admits_until : startsAt) ?? "");
    return endMs > 0 && endMs <= this.clock.nowMs() ? "ended" : "other_date";
  }

  /** @type {(date: Performance) => boolean} Whether a performance is today's, or is running. */
  #isCurrent({ starts_at, ends_at }) {
    const nowMs = this.clock.nowMs();
    const startMs = Date.parse(starts_at);
    if (startMs - NEAR_MS < nowMs && nowMs < Date.parse(ends_at ?? starts_at) + NEAR_MS) return true;
    // Formatting is slow, and most performances are days away.
    return Math.abs(startMs - nowMs) < 2 * DAY_MS && this.day.format(startMs - NIGHT_MS) === this.day.format(nowMs - NIGHT_MS);
  }

  /**
   * Returns whether an earlier performance at this door and in the same hall is nearer than this one. Guests who are early for
   * the only show are not, and neither is anybody in the last quarter of an hour.
   * @param {string | undefined} id
   */
  isLaterSlot(id) {
    const chosen = this.chosen();
    const own = chosen.find((date) => date.id === id);
    const nowMs = this.clock.nowMs();
    const inMs = (/** @type {Performance} */ date) => Date.parse(date.starts_at) - nowMs;
    return Boolean(own && inMs(own) > 15 * MINUTE_MS && chosen.some((date) => date.hall === own.hall && !date.is_cancelled && Math.abs(inMs(date)) < inMs(own)));
  }

  /** The ledger's time of the oldest manifest; undefined while a list is missing. */
  asOfMs() {
    const { manifests, names } = this.store;
    const times = this.chosen().map(({ id }) => ((names.rows.has(id) || this.#hasClosed(id)) && manifests.rows.get(id)?.now_ms) || 0);
    return times.length > 0 && !times.includes(0) ? Math.min(...times) : undefined;
  }

  /** @param {Partial<Post>} change */
  async amend(change) {
    const { posts, write } = this.store;
    Object.assign(this.post, change);
    // An answer that arrives after the key has ended does not bring the post back.
    await write(() => (posts.rows.size > 0 ? [posts.put(this.post.office.id, this.post)] : []));
  }

  async refresh() {
    const { manifests, names, write } = this.store;
    // This comes first, so that an offline phone deletes them too.
    await write(() => names.drop((_names, id) => this.#hasClosed(id)));
    await this.amend(await readOffice(this.line, this.post.office.id, this.clock));
    const chosen = this.chosen().map(({ id }) => id);
    await this.#fetchManifests(chosen);
    await this.#fetchNames(chosen.filter((id) => !this.#hasClosed(id)));
    const listed = new Set(this.post.dates.map(({ id }) => id));
    await write(() => [
      ...manifests.drop((_manifest, id) => !listed.has(id)),
      ...names.drop((_names, id) => !listed.has(id)),
      ...dropUses(this.store, (use) => !listed.has(use.performance)),
    ]);
  }

  /** @type {(id: string) => boolean} Whether the phone may no longer store a performance's names. */
  #hasClosed(id) {
    return Date.parse(this.post.dates.find((date) => date.id === id)?.names_expire_at ?? "") <= this.clock.nowMs();
  }

  /** @param {string[]} ids */
  async #fetchManifests(ids) {
    const { store } = this;
    const known = new Map(store.manifests.rows);
    const updates = await downloadManifests(this, ids);
    await store.write(() => updates.flatMap(({ performance_id: performance, now_ms, sync_token, names_version, lists, used, undone = [] }) => {
      const former = known.get(performance);
      const manifest = { ...(lists ?? former), now_ms, sync_token, names_version };
      if (manifest.old_barcodes) manifest.old_barcodes.tickets ??= former?.old_barcodes?.tickets;
      if (manifest.series_barcodes) manifest.series_barcodes.tickets ??= former?.series_barcodes?.tickets;
      /** @type {Map<string, Use>} */
      const uses = new Map(used.map(({ id, ...use }) => [id, { ...use, performance }]));
      for (const { id, ...counts } of undone) uses.set(id, { ...(uses.get(id) ?? { performance, entries: 0, exits: 0 }), undone: counts });
      return [store.manifests.put(performance, manifest), ...[...uses].map(([id, use]) => joinUse(store, id, use))];
    }));
  }

  /** @param {string[]} ids */
  async #fetchNames(ids) {
    const { manifests, names, write } = this.store;
    const known = new Map(names.rows);
    const isDue = performance.now() - this.#namedAtMs >= NAMES_MS;
    /** @type {Map<string, Names>} */
    const fetched = new Map();
    for (const id of ids) {
      const version = manifests.rows.get(id)?.names_version;
      const isCurrent = version && version === known.get(id)?.version;
      if (!known.has(id) || (isDue && !isCurrent)) fetched.set(id, { version, batches: {}, guests: {} });
    }
    if (fetched.size === 0) return;
    for (const { performance_id: id, version, names: entries, guests } of await downloadNames(this, [...fetched.keys()])) {
      const batch = entries ? Object.fromEntries(entries.map(({ tag, sealed }) => [tag, sealed])) : known.get(id).batches[version];
      fetched.get(id).batches[version] = batch;
      fetched.get(id).guests[version] = (entries ? guests : known.get(id).guests?.[version]) ?? [];
    }
    await write(() => [...fetched].map(([id, row]) => names.put(id, row)));
    if (isDue) this.#namedAtMs = performance.now();
  }
}
