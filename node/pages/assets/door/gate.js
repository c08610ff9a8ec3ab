/**
 * The work of a gate, without its screen: asks the ledger, decides alone when that does not answer, and tells it later.
 *
 * A scan has one key from the first question to the last report, so it counts once even if only the answer was lost. Whom the
 * phone lets pass by itself is on its disk before the screen turns green.
 */

import { decideAlone } from "./offline.js";
import { SERIES_BARCODE, findOldTicket, hasOldBarcodes } from "./barcodes.js";
import { ID_DIGITS, TICKET_PREFIX, claimsOf, randomKey, unreadableReason } from "./codes.js";
import { downloadCounts } from "./downloads.js";
import { Failed } from "./client.js";
import { dayUse, joinUse, revocation } from "./lists.js";
import { firstGenuine } from "./readings.js";

/** @import { OldTicket } from "./barcodes.js" */
/** @import { Bearer } from "./codes.js" */
/** @import { Lists, Use } from "./lists.js" */
/**
 * @typedef {object} Verdict The answer of `POST /v1/checkins`, or the phone's own.
 * @property {"admitted" | "left" | "used" | "refused" | "undecided"} result
 * @property {string} [reason]
 * @property {string} [first_at]
 * @property {string} [first_gate]
 * @property {Partial<Bearer> & {id?: string, performance_id?: string, title?: string, starts_at: string, booking_number?: string, exchanged_for?: string} | null} [ticket]
 * @property {{admitted: number, inside: number}} [count]
 * @property {boolean} [is_inconclusive] Whether an offline box office does not know the ticket, which may have been sold elsewhere since.
 * @property {boolean} [isAlone]
 * @property {boolean} [isRepeat] Whether a used code is the one that this phone admitted moments ago.
 * @property {Found[]} [others] The tickets of the same booking that are not inside yet.
 */
/**
 * @typedef {object} Found A ticket that staff chose.
 * @property {string} ticket
 * @property {string} performance
 * @property {number} serial
 * @property {number} [startsAtMs] Not needed, because the door knows the performance.
 * @property {Partial<Bearer>} seat The details that the phone has without the node.
 * @property {string} [via] The scanned code of another ticket of its booking.
 */
/** @typedef {{code?: string, ticket_id?: string, companion_id?: string, key: string, gate: string, is_exit: boolean, performance_ids: string[]}} ScanForm */
/** @typedef {{form: ScanForm, ticket: string, verdict: Verdict, atMs: number, together?: Passage[]}} Passage */
/**
 * @typedef {{scans: {ticket: string, key: string}[], isExit: boolean, atMs: number, title?: string, number?: string}} LastScan
 * The part of a passage that its undo needs. It is stored, so it has no name, and no code that would decrypt one.
 */
/** @typedef {{ask: (form: ScanForm) => Promise<Verdict | undefined>, passages: Passage[]}} Batch Scans that share their requests and their undo. */
/** @typedef {{number: number, office: string, ticket: string, form: ScanForm & {at: string}}} Unsent numbered in the order of passing */
/**
 * @typedef {object} Objection Somebody whom the phone let in and the ledger would have refused.
 * @property {string} reason
 * @property {string} ticket its booking number and place
 * @property {{at: string, gate: string}[]} passages
 */

/** Leaves a slow phone the time to answer by itself within two seconds. */
const ANSWER_MS_MAX = 1_200;
const PULSE_MS = 3_000;
const REFRESH_MS = 15_000;
const BATCH_MAX = 100;
/** A camera that loses focus reads a code again. Any longer, and the ticket could have been passed back to another guest. */
const REPEAT_MS_MAX = 10_000;
/** The first tap of a shift must not undo the last scan of the day before. */
const UNDO_MS_MAX = 6 * 3_600_000;

/** Tells of `change`, and of `shutout` when its key or account counts no more. */
export class Gate extends EventTarget {
  isAlone = false;
  /** @type {Map<string, {admitted: number, inside: number, sold: number}>} By performance, over all gates. */
  counts = new Map();
  /** @type {Passage | undefined} The last entry or exit at this phone, until it is undone or the page is reloaded. */
  lastPassage;
  /** @type {Promise<unknown>} */
  #turn = Promise.resolve();
  /**
   * Scans that let nobody pass but may have reached the ledger. The next try is the same scan, and counts from the same use:
   * a manifest may have brought it meanwhile.
   * @type {Map<string, {key: string, before: Use}>}
   */
  #unanswered = new Map();
  /**
   * The keys of unsent scans whose report was inconclusive. The node that sold their tickets gets them only from this phone, once
   * the box office is online again.
   * @type {Set<string>}
   */
  #deferred = new Set();
  #isStopped = false;

  /** @param {Lists} lists */
  constructor(lists) {
    super();
    this.lists = lists;
    this.store = lists.store;
    this.pulse = this.#repeated(PULSE_MS, () => this.#pulse());
    this.refresh = this.#repeated(REFRESH_MS, () => lists.refresh().then(() => this.#retryDeferred()));
  }

  stop() {
    this.#isStopped = true;
  }

  /** What this office's ledger has not acknowledged, in order. */
  unsent() {
    const own = this.store.unsent.all().filter(({ office }) => office === this.lists.post.office.id);
    return own.sort((one, other) => one.number - other.number);
  }

  /**
   * Scans are decided one after the other, so that each sees the one before.
   * @param {string | Found} shown a code, or a ticket that was found by name
   * @param {boolean} isExit
   * @param {string[]} [alternatives] other readings of a code that a handheld scanner typed
   * @param {boolean} [admitsLater] Without it, a ticket for a later slot stays unused, with the reason `later`.
   * @returns {Promise<Verdict>}
   */
  scan(shown, isExit, alternatives = [], admitsLater = false) {
    return this.#inTurn(() => this.#decideReadings(shown, isExit, alternatives, admitsLater).catch(broken));
  }

  /** @type {(tickets: Found[]) => Promise<Verdict[]>} Checks in different tickets together. */
  scanAll(tickets) {
    return this.#inTurn(() => {
      /** @type {ScanForm[]} */
      const forms = [];
      // Each decision asks before its first `await`, so all forms are there when this runs.
      const answers = Promise.resolve().then(() => this.#ask(forms, true));
      /** @type {Batch} */
      const batch = { ask: (form) => forms.push(form) && answers.then((all) => all[forms.indexOf(form)]), passages: [] };
      return Promise.all(tickets.map((found) => this.#decide(found, false, true, undefined, batch).catch(broken)));
    });
  }

  /** @type {<T>(decide: () => Promise<T>) => Promise<T>} */
  #inTurn(decide) {
    const decided = this.#turn.then(async () => {
      const before = this.lastPassage;
      const verdicts = await decide();
      if (this.lastPassage && this.lastPassage !== before) this.#storeLastScan(this.lastPassage);
      return verdicts;
    });
    this.#turn = decided.then(() => this.dispatchEvent(new Event("change")));
    return decided;
  }

  /** @param {Passage | undefined} passage */
  #storeLastScan(passage) {
    const lastScan = passage && {
      scans: (passage.together ?? [passage]).map(({ ticket, form }) => ({ ticket, key: form.key })),
      isExit: passage.form.is_exit,
      atMs: passage.atMs,
      title: passage.verdict.ticket?.title,
      number: passage.verdict.ticket?.booking_number,
    };
    // If the write fails, the screen warns about the storage, and the undo works until a reload.
    return this.lists.amend({ lastScan }).catch(() => {});
  }

  /** Returns the entry, exit or group check-in that this phone can undo. */
  lastScan() {
    const { post: { lastScan }, clock } = this.lists;
    return lastScan && clock.nowMs() - lastScan.atMs < UNDO_MS_MAX ? lastScan : undefined;
  }

  /**
   * Undoes the scans in the ledger. Rejects with `Failed`, also while the phone is offline.
   * @param {LastScan} last
   */
  async undo(last) {
    // Only its code identifies a ticket whose sale a branch has not reported yet.
    const { code = "", companion_id } = this.lastPassage?.form ?? {};
    // An offline scan must reach the ledger before it can be undone there.
    await this.pulse();
    if (this.isAlone) throw new Failed();
    for (const { ticket, key } of last.scans) {
      await this.lists.line.ask("/v1/checkins/undo", { body: claimsOf(code) && !companion_id ? { code, key } : { ticket_id: ticket, key } });
      await this.store.write(() => this.store.unsent.drop((scan) => scan.form.key === key));
    }
    if (this.lists.post.lastScan === last) {
      this.lastPassage = undefined;
      await this.#storeLastScan(undefined);
    }
    await Promise.all([this.refresh(), this.pulse()]);
  }

  /** @type {Gate["scan"]} */
  async #decideReadings(shown, isExit, alternatives, admitsLater) {
    const decideEach = () => firstGenuine([shown, ...alternatives], (one) => this.#decide(one, isExit, admitsLater));
    if (typeof shown !== "string" || claimsOf(shown)) return decideEach();
    const old = await findOldTicket(this.lists, [shown, ...alternatives], isExit);
    // Unless it may be an old barcode, other text that a camera sees, such as a boarding pass, is sent nowhere.
    const mayBeBarcode = SERIES_BARCODE.test(shown) || (hasOldBarcodes(this.lists) && !shown.includes(TICKET_PREFIX));
    if (!old && !mayBeBarcode) return { result: "undecided", reason: unreadableReason(shown) };
    // The node also knows the barcodes of other dates, and those imported since the last refresh.
    const verdict = await (old ? this.#decide(old.code, isExit, admitsLater, old) : decideEach());
    return verdict.reason === "forged" ? { ...verdict, reason: "unknown_barcode" } : verdict;
  }

  /** @type {(shown: Parameters<Gate["scan"]>[0], isExit: boolean, admitsLater: boolean, old?: OldTicket, batch?: Batch) => Promise<Verdict>} */
  async #decide(shown, isExit, admitsLater, old, batch) {
    const { post, clock } = this.lists;
    const code = typeof shown === "string" ? shown : undefined;
    const claims = claimsOf(code ?? "");
    if (claims && claims.office !== post.office.id) return { result: "refused", reason: "not_here" };
    if (post.dates.length === 0) return { result: "undecided", reason: "no_dates" };

    const { ticket, performance } = typeof shown === "string" ? (claims ?? old ?? { ticket: "", performance: "" }) : shown;
    const attempt = `${isExit} ${code ?? ticket}`;
    const [atMs, use] = [clock.nowMs(), this.store.uses.rows.get(ticket) ?? { performance, entries: 0, exits: 0 }];
    const { key, before } = this.#unanswered.get(attempt) ?? { key: randomKey(), before: use };
    const found = typeof shown === "string" ? undefined : shown;
    const proof = code ? { code } : found?.via ? { code: found.via, companion_id: ticket } : { ticket_id: ticket };
    const accepted = this.lists.accepted(isExit);
    const form = { ...proof, key, gate: post.gate, is_exit: isExit, performance_ids: accepted.includes(performance) ? [performance] : accepted };
    if (!isExit && !admitsLater && this.lists.isLaterSlot(performance)) {
      // Staff are not asked about a ticket that would be refused anyway.
      const expected = await decideAlone(this.lists, { code: code ?? "", claims: claims ?? old ?? found, isExit, atMs, use });
      if (["admitted", "undecided"].includes(expected.result)) return laterSlot(this.lists, performance, expected.ticket);
    }
    // A ledger that has not heard of this ticket's last passage would let it in again.
    const asks = !this.isAlone && !this.unsent().some((scan) => scan.ticket === ticket);
    if (asks) this.#unanswered.set(attempt, { key, before });
    const answer = asks ? await (batch?.ask(form) ?? this.#ask([form], false).then(([only]) => only)) : undefined;
    // An inconclusive answer can still name an entry at another gate since the last refresh.
    const known = answer?.first_at && use.entries === 0 ? { ...use, entries: 1, first_at: answer.first_at, first_gate: answer.first_gate } : use;
    /** @type {Verdict} */
    const verdict = answer && !answer.is_inconclusive ? answer : {
      ...(await decideAlone(this.lists, { code: code ?? "", claims: claims ?? old ?? found, isExit, atMs, use: known })),
      isAlone: true,
    };
    const { id = ticket, performance_id = performance } = verdict.ticket ?? {};
    await this.#record(id, { ...before, performance: performance_id }, { ...form, at: new Date(atMs).toISOString() }, verdict);
    if (!verdict.isAlone || passes(verdict)) this.#unanswered.delete(attempt);
    if (passes(verdict)) this.#unanswered.delete(`${!isExit} ${code ?? ticket}`);
    if (passes(verdict)) {
      this.lastPassage = { form, ticket: id, verdict, atMs, together: batch?.passages };
      batch?.passages.push(this.lastPassage);
    }
    if (code && ["admitted", "used"].includes(verdict.result)) {
      verdict.others = companions(this.lists, code, { ticket: id, performance: performance_id }, verdict.ticket?.group);
    }
    return verdict.result === "used" && this.#wasJustAdmitted(code, atMs) ? { ...verdict, isRepeat: true } : verdict;
  }

  /** @type {(code: string | undefined, nowMs: number) => boolean} */
  #wasJustAdmitted(code, nowMs) {
    const last = this.lastPassage;
    return code !== undefined && last?.form.code === code && last.verdict.result === "admitted" && nowMs - last.atMs < REPEAT_MS_MAX;
  }

  /** @type {(forms: ScanForm[], isBatch: boolean) => Promise<Verdict[]>} Returns fewer verdicts if the node stops responding. */
  async #ask(forms, isBatch) {
    const { line } = this.lists;
    /** @type {Verdict[]} */
    const verdicts = [];
    try {
      for (let at = 0; at < forms.length; at += BATCH_MAX) {
        if (!isBatch) verdicts.push(await line.ask("/v1/checkins", { body: forms[at], waitMs: ANSWER_MS_MAX }));
        else verdicts.push(...(await line.ask("/v1/checkins/batch", { body: { scans: forms.slice(at, at + BATCH_MAX) }, waitMs: PULSE_MS })).items);
      }
    } catch (error) {
      if (this.#shutsOut(error)) return forms.map(() => ({ result: "undecided", reason: "shut_out" }));
      this.isAlone = true;
    }
    for (const { ticket, count } of verdicts) Object.assign(this.counts.get(ticket?.performance_id ?? "") ?? {}, count);
    return verdicts;
  }

  /** @type {(ticket: string, before: Use, form: Unsent["form"], verdict: Verdict) => Promise<void>} */
  async #record(ticket, before, form, verdict) {
    const { store } = this;
    const { result, first_at = form.at, first_gate = form.gate } = verdict;
    if (!passes(verdict) && result !== "used") return;
    const entries = Math.max(1, before.entries + Number(result === "admitted"));
    const today = dayUse(store.manifests.rows.get(before.performance), before, Date.parse(form.at));
    const [entered, left] = [Number(result === "admitted"), Number(result === "left")];
    // `used` implies an entry, even if this phone has no record of it.
    const least = Number(result === "used");
    const day = {
      starts_ms: today.starts_ms,
      entries: Math.max(least, today.entries + entered),
      entries_less_exits: Math.max(least, today.entries_less_exits + entered - left),
    };
    const use = { ...before, entries, exits: before.exits + left, first_at, first_gate, day };
    if (verdict.isAlone && passes(verdict)) {
      const number = (this.unsent().at(-1)?.number ?? 0) + 1;
      const scan = { number, office: this.lists.post.office.id, ticket, form: { ...form, performance_ids: [use.performance] } };
      await store.write(() => [joinUse(store, ticket, use), store.unsent.put(form.key, scan)]);
    } else {
      // The verdict stands, also on a phone whose disk is full.
      await store.write(() => [joinUse(store, ticket, use)]).catch(reportError);
    }
  }

  /** Reports what is unsent and reads the counts; the gate is alone for as long as that fails. */
  async #pulse() {
    try {
      const due = () => {
        // An exit must not overtake the deferred entry of its ticket.
        const waiting = new Set(this.unsent().filter(({ form }) => this.#deferred.has(form.key)).map(({ ticket }) => ticket));
        return this.unsent().filter(({ ticket }) => !waiting.has(ticket));
      };
      while (due().length > 0) await this.#report(due().slice(0, BATCH_MAX));
      const ids = this.lists.chosen().map(({ id }) => id);
      for (const count of await downloadCounts(this.lists, ids, PULSE_MS)) this.counts.set(count.performance_id, count);
    } catch (error) {
      if (error instanceof Failed) this.isAlone = true;
      throw error;
    }
    if (this.isAlone) this.refresh();
    this.isAlone = false;
  }

  /** Reports the oldest deferred scan again. If the node can decide it now, the next pulse reports the others. */
  async #retryDeferred() {
    const oldest = this.unsent().find(({ form }) => this.#deferred.has(form.key));
    if (!oldest) return;
    await this.#report([oldest]);
    if (!this.unsent().includes(oldest)) this.#deferred.clear();
  }

  /** @param {Unsent[]} scans */
  async #report(scans) {
    const { unsent, objections, write } = this.store;
    const forms = scans.map(({ form }) => form);
    /** @type {{items: Verdict[]}} */
    const { items } = await this.lists.line.ask("/v1/checkins/batch", { body: { scans: forms } });
    await write(() => forms.flatMap((form, at) => {
      if (items[at].is_inconclusive) {
        this.#deferred.add(form.key);
        return [];
      }
      const objected = form.is_exit || passes(items[at]) ? [] : [objections.put(form.key, objection(form, items[at]))];
      return [...objected, ...unsent.drop((scan) => scan === scans[at])];
    }));
  }

  /**
   * Gives a function that runs `work` at once, or after the run that is under way, and from then on with pauses.
   * @type {(pauseMs: number, work: () => Promise<void>) => () => Promise<void>}
   */
  #repeated(pauseMs, work) {
    let [last, timer] = [Promise.resolve(), 0];
    const run = async () => {
      clearTimeout(timer);
      if (this.#isStopped) return;
      await work().catch((error) => this.#shutsOut(error));
      timer = setTimeout(soon, pauseMs);
      this.dispatchEvent(new Event("change"));
    };
    const soon = () => (last = last.then(run));
    return soon;
  }

  /** @param {unknown} error */
  #shutsOut(error) {
    if (!(error instanceof Failed)) reportError(error);
    const isShutOut = error instanceof Failed && error.isShutOut;
    if (isShutOut && !this.#isStopped) this.dispatchEvent(new Event("shutout"));
    return isShutOut;
  }
}

/** @type {(lists: Lists, code: string, scanned: {ticket: string, performance: string}, group?: Bearer["group"]) => Found[]} The other tickets of a booking that are valid and not inside yet. */
export function companions({ store, clock }, code, { ticket, performance }, group = []) {
  // An id ends with the ticket's index plus one, in the last eight of ten bits.
  const base = (ID_DIGITS.indexOf(ticket.at(-2) ?? "") >> 3) << 8;
  const all = group.flatMap(({ from, to, category, serial }) => Array.from({ length: to - from + 1 }, (_none, at) => {
    const bits = base + from + at + 1;
    return { ticket: ticket.slice(0, -2) + ID_DIGITS[bits >> 5] + ID_DIGITS[bits & 31], performance, serial, seat: { category }, via: code };
  }));
  const manifest = store.manifests.rows.get(performance);
  // Offline, the group comes from the names, which can be minutes older than the manifest.
  const valid = all.filter((other) => !(manifest && revocation(manifest, other)));
  return valid.filter((other) => {
    const use = store.uses.rows.get(other.ticket);
    return other.ticket !== ticket && !(use && dayUse(manifest, use, clock.nowMs()).entries_less_exits > 0);
  });
}

/** @type {(lists: Lists, performance: string, ticket?: Verdict["ticket"]) => Verdict} The question whether to admit a later slot. */
export function laterSlot({ post }, performance, ticket) {
  const { title, starts_at = "" } = post.dates.find(({ id }) => id === performance) ?? {};
  return { result: "undecided", reason: "later", ticket: { ...ticket, title, starts_at } };
}

/** @type {(error: unknown) => Verdict} */
function broken(error) {
  reportError(error);
  return { result: "undecided", reason: "broken" };
}

/** @param {Verdict} verdict */
export function passes({ result }) {
  return result === "admitted" || result === "left";
}

/** @type {(form: Unsent["form"], verdict: Verdict) => Objection} */
function objection({ at, gate }, { result, reason = result, ticket, first_at, first_gate = "" }) {
  const passages = [{ at, gate }, ...(first_at ? [{ at: first_at, gate: first_gate }] : [])];
  passages.sort((one, other) => Date.parse(one.at) - Date.parse(other.at));
  return { reason, ticket: [ticket?.booking_number, ticket?.place].filter(Boolean).join(" · "), passages };
}
