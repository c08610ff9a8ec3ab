/** One field for a name, a booking number or a code, and the list of wheelchair spaces. Names are searched at the node, and are forgotten when the list is closed. Offline, the stored guest list is searched. */

import { make } from "../elements.js";
import { bookingNotes } from "../office/booking-notes.js";
import { compareSeats } from "../office/seat-kinds.js";
import { t } from "../texts.js";
import { findOldTicket } from "./barcodes.js";
import { TICKET_NUMBER, TICKET_PREFIX } from "./codes.js";
import { groupByLength } from "./downloads.js";
import { Failed } from "./client.js";
import { button, dotted, form, notice, verdictWords, when } from "./components.js";
import { Keywords } from "./keywords.js";
import { barcodeReadings } from "./readings.js";

/** @import { Gate } from "./gate.js" */
/** @typedef {{id: string, name: string, place: string, kind: string, seat_kind?: string, is_valid: boolean, entries: number, exits: number}} Ticket */
/** @typedef {{id: string, number: string, name: string, note: string, performance_id: string, tickets: Ticket[]} & import("../office/booking-notes.js").Extras} Booking */
/** @typedef {{number: string, name: string, tickets: {id: string, name: string, place: string, category: number}[]}} Guest */
/** @typedef {{name: string, performance_id: string, places: import("../office/seat-kinds.js").Seat[]}} Reservation */
/** @typedef {{title: string, read: () => Promise<HTMLElement[]>, isPrintable?: boolean}} Listing */
/** @typedef {(found: import("./gate.js").Found[], isExit: boolean) => Promise<void>} Pass */

const FOUND_MAX = 20;

export class Search {
  #gate;
  #lists;
  #onCode;
  #pass;
  #onList;
  /** @type {Listing | undefined} */
  #shown;
  /** @type {HTMLElement} */
  results = make("div", { class: "stack door-found", "aria-live": "polite", "data-testid": "found" });

  /**
   * @param {Gate} gate
   * @param {import("./wedge.js").OnCode} onCode
   * @param {Pass} pass
   * @param {() => unknown} onList called when staff open another list
   */
  constructor(gate, onCode, pass, onList) {
    const { lists } = gate;
    this.#gate = gate;
    this.#lists = lists;
    this.#onCode = onCode;
    this.#pass = pass;
    this.#onList = onList;
    const maySearch = lists.post.office.may_search;
    const label = maySearch ? t("door-search-label") : t("door-code-label");
    const input = make("input", {
      class: "input", type: "search", required: true, placeholder: label, "aria-label": label, autocomplete: "off", spellcheck: "false",
    });
    const sent = () => {
      const [text, ...alternatives] = barcodeReadings(input.value);
      input.value = "";
      input.blur();
      this.submit(text, ...alternatives);
    };
    const send = make("button", { class: "button quiet" }, maySearch ? t("door-search") : t("door-check"));
    this.form = form({ class: "door-search", role: "search" }, sent, input, send);
  }

  /** @type {(text: string, ...alternatives: string[]) => Promise<void>} Scans a code or an old barcode, and searches for other text. */
  async submit(text, ...alternatives) {
    // A scanner types its code behind whatever stands in the field.
    const codeAt = text.lastIndexOf(TICKET_PREFIX);
    const old = await findOldTicket(this.#lists, [text, ...alternatives], false);
    if (old || codeAt >= 0) this.#onCode(old?.code ?? text.slice(codeAt));
    else if (this.#lists.post.office.may_search && !TICKET_NUMBER.test(text)) this.#find(text);
    else this.#onCode(text, ...alternatives);
  }

  /** Lists the wheelchair spaces and companion seats that are sold or reserved for this door's performances. */
  listAccessible() {
    this.#onList();
    return this.#show({ title: t("door-accessible"), read: () => this.#accessibleSeats(), isPrintable: true });
  }

  /** Reads the open list again, after a scan or an undo. */
  refresh() {
    // The copy supersedes a read that is still under way.
    return this.#show(this.#shown && { ...this.#shown });
  }

  /** @param {string} words none closes the list */
  #find(words) {
    this.#onList();
    scrollTo(0, 0);
    return this.#show(words ? { title: words, read: () => (this.#gate.isAlone ? this.#guests(words) : this.#bookings(words).catch(() => this.#guests(words))) } : undefined);
  }

  /** @param {string} words */
  async #guests(words) {
    const found = findGuests(this.#lists, words);
    if (found.length === 0) return [notice("", t("door-found-nobody-offline")), notice("warn", t("door-found-offline"))];
    const more = found.length > FOUND_MAX ? [notice("", t("door-found-more"))] : [];
    return [notice("warn", t("door-found-offline")), ...found.slice(0, FOUND_MAX).map((booking) => this.#card(booking)), ...more];
  }

  /** @param {Listing} [listing] none closes the list */
  async #show(listing) {
    this.#shown = listing;
    if (!listing) return this.results.replaceChildren();
    const found = await listing.read().catch(() => [notice("warn", t("door-verdict-no-line-words"))]);
    if (this.#shown !== listing) return;
    const head = make("div", { class: "door-bar" }, make("h2", {}, listing.title), button(t("door-close"), () => this.#show()));
    this.results.replaceChildren(head, ...found, ...(listing.isPrintable ? [button(t("till-print"), () => print())] : []));
  }

  async #accessibleSeats() {
    const { line, post } = this.#lists;
    const cards = [];
    for (const { id } of this.#lists.chosen().filter((date) => date.has_accessible_seats)) {
      /** @type {{items: Booking[], reservations: Reservation[]}[]} */
      const pages = await line.pages(`/v1/offices/${post.office.id}/bookings?performance_id=${id}&accessible=true`);
      const sold = pages.flatMap(({ items }) => items).map((booking) => {
        const seats = booking.tickets.filter((ticket) => ticket.is_valid && ticket.seat_kind).sort(compareSeats);
        return { seats, card: this.#card({ ...booking, tickets: seats }) };
      });
      const reserved = pages[0].reservations.map(({ name, places }) => {
        const seats = places.filter((seat) => seat.seat_kind).sort(compareSeats);
        const rows = seats.map(({ place, kind }) => make("li", {}, place, make("small", { class: "soft" }, kind)));
        return { seats, card: this.#cardOf(dotted(name, t("till-unpaid")), id, [], rows) };
      });
      const parties = [...sold, ...reserved].filter(({ seats }) => seats.length > 0);
      cards.push(...parties.sort((one, other) => compareSeats(one.seats[0], other.seats[0])).map(({ card }) => card));
    }
    return cards.length > 0 ? cards : [notice("", t("door-accessible-none"))];
  }

  /** @param {string} q */
  async #bookings(q) {
    const nowMs = this.#lists.clock.nowMs();
    const distance = (/** @type {{starts_at: string}} */ date) => Math.abs(Date.parse(date.starts_at) - nowMs);
    // The node fills the page in this order, so the guests at the door come first.
    const ids = [...this.#lists.chosen()].sort((a, b) => distance(a) - distance(b)).map(({ id }) => id);
    const pages = (await Promise.all(groupByLength(ids).map((group) => this.#pages(q, group)))).flat();
    // A booking number is found whichever performance is asked.
    const bookings = new Map(pages.flatMap(({ items }) => items).map((booking) => [booking.id, booking]));
    const cards = [...bookings.values()].map((booking) => this.#card(booking));
    if (pages.some(({ next }) => next)) cards.push(notice("", t("door-found-more")));
    return cards.length > 0 ? cards : [notice("", t("door-found-nobody"))];
  }

  /** @type {(q: string, ids: string[]) => Promise<{items: Booking[], next: string | null}[]>} */
  async #pages(q, ids) {
    const { line, post } = this.#lists;
    try {
      return [await line.ask(`/v1/offices/${post.office.id}/bookings?performance_id=${ids.join()}&${new URLSearchParams({ q, limit: String(FOUND_MAX) })}`)];
    } catch (error) {
      // During an upgrade, the venue's node may accept only one performance.
      if (!(error instanceof Failed && error.isInvalid && ids.length > 1)) throw error;
      return (await Promise.all(ids.map((id) => this.#pages(q, [id])))).flat();
    }
  }

  /** @param {Booking} booking */
  #card(booking) {
    const admits = this.#lists.accepted(false).includes(booking.performance_id);
    const refusal = admits ? "" : verdictWords(this.#lists.refusal(booking.performance_id)).advice;
    const notes = [refusal, booking.note, ...bookingNotes(booking, t("door-add-ons"))].filter(Boolean);
    const rows = booking.tickets.map((ticket) => this.#row(booking, ticket, admits));
    const outside = booking.tickets.filter(({ is_valid, entries, exits }) => is_valid && entries <= exits);
    const card = this.#cardOf(dotted(booking.name, booking.number), booking.performance_id, notes, rows);
    if (admits && outside.length > 1) {
      const count = make("strong", {}, t("door-outside", { count: outside.length }));
      card.lastChild?.before(make("div", { class: "door-bar" }, count, this.#button(t("door-let-all-in"), booking, outside, false)));
    }
    return card;
  }

  /** @type {(label: string, booking: Booking, tickets: Ticket[], isExit: boolean) => HTMLButtonElement} */
  #button(label, { performance_id: performance }, tickets, isExit) {
    const act = button(label, () => {
      act.disabled = true;
      // By name, a ticket counts with its current code.
      return this.#pass(tickets.map((seat) => ({ ticket: seat.id, performance, serial: Number.MAX_VALUE, seat })), isExit);
    }, isExit ? "quiet" : "");
    return act;
  }

  /** @type {(title: string, performance: string, notes: string[], rows: HTMLElement[]) => HTMLElement} */
  #cardOf(title, performance, notes, rows) {
    const date = this.#lists.post.dates.find(({ id }) => id === performance);
    return make("div", { class: "card stack-s" },
      make("h3", {}, title),
      date && make("small", { class: "soft" }, dotted(date.title, when(this.#lists, date.starts_at))),
      ...notes.map((text) => notice("warn", text)),
      make("ul", { class: "door-rows" }, ...rows));
  }

  /** @type {(booking: Booking, ticket: Ticket, admits: boolean) => HTMLElement} */
  #row(booking, ticket, admits) {
    const { id, name, place, kind, is_valid, entries, exits } = ticket;
    const isInside = entries > exits;
    const act = this.#button(isInside ? t("door-let-out") : t("door-let-in"), booking, [ticket], isInside);
    act.setAttribute("aria-describedby", id);
    act.hidden = !admits && !isInside;
    const details = dotted(name === booking.name ? "" : name, kind, isInside ? t("door-inside") : "");
    return make("li", { class: "door-bar" },
      make("p", { id }, place, make("small", { class: "soft" }, details)),
      is_valid ? act : make("strong", {}, t("door-verdict-cancelled")));
  }
}

/** @type {(lists: Gate["lists"], query: string) => Booking[]} Searches the stored guests and attendees. */
function findGuests(lists, query) {
  const { manifests, names, uses } = lists.store;
  const keywords = new Keywords(query, JSON.parse(document.getElementById("main")?.dataset.spellings ?? "[]"));
  return lists.chosen().flatMap(({ id: performance_id }) => {
    const isValid = (/** @type {string} */ id) => !manifests.rows.get(performance_id)?.revoked.some((row) => row.id === id && row.reason === "cancelled");
    const guests = Object.values(names.rows.get(performance_id)?.guests ?? {}).flat();
    return guests.filter((guest) => keywords.matches(guest)).map((guest) => ({
      ...guest, id: guest.number, note: "", performance_id,
      tickets: guest.tickets.map((ticket) => ({ kind: "", entries: 0, exits: 0, ...uses.rows.get(ticket.id), ...ticket, is_valid: isValid(ticket.id) })),
    }));
  });
}
