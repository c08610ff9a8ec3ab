/** The answer to a scan, over the whole screen: colour, sign, word and sound all say the same. Scanning goes on behind it. */

import { make } from "../elements.js";
import { bookingNotes } from "../office/booking-notes.js";
import { t } from "../texts.js";
import { passes } from "./gate.js";
import { button, dotted, icon, verdictWords, when } from "./components.js";
import { signal } from "./phone.js";

/** @import { Found, Verdict } from "./gate.js" */
/** @import { Lists } from "./lists.js" */

/** Green goes by itself, lest it seem to be the next visitor's. What has to be read waits for a touch or the next scan. */
const GREEN_MS = 2_500;
/** Leaves the time to check in the rest of the booking. */
const GROUP_MS = 8_000;

export class Answer {
  #timer = 0;
  #lists;
  #passAll;
  /** @type {((isConfirmed: boolean) => void) | undefined} Settles the open question. */
  #reply;
  /** @type {HTMLDialogElement} */
  element = make("dialog", {
    class: "door-answer", role: "alertdialog", "aria-labelledby": "verdict", "aria-describedby": "verdict-details", "data-testid": "answer",
    onclick: () => this.close(), oncancel: () => this.close(),
  });

  /**
   * @param {Lists} lists
   * @param {(tickets: Found[]) => unknown} passAll
   */
  constructor(lists, passAll) {
    this.#lists = lists;
    this.#passAll = passAll;
  }

  /** @param {Verdict} verdict */
  show(verdict) {
    const { result, ticket, first_at, first_gate, others = [] } = verdict;
    const { title, advice } = this.#words(verdict);
    const first = first_at && t("door-first-entry", { passage: dotted(when(this.#lists, first_at, "medium"), first_gate) });
    const all = others.length > 0 && make("div", { class: "stack-s" },
      paragraph("", t("door-group", { count: others.length })), button(t("door-let-all-in"), () => this.#passAll(others), "wide"));
    const tone = toneOf(verdict);
    this.#open(verdict, tone, result, title, paragraph("door-advice", advice ?? first), ticket && this.#ticket(ticket), all || null);
    const hasNotes = ticket?.note || ticket?.seat_kind || bookingNotes(ticket ?? {}, t("door-add-ons")).length > 0;
    if (tone === "go" && !hasNotes) this.#timer = setTimeout(() => this.close(), all ? GROUP_MS : GREEN_MS);
  }

  /** @type {(question: Verdict) => Promise<boolean>} Asks whether to admit a later slot. Closing the answer or scanning on declines. */
  confirmLater(question) {
    const { ticket } = question;
    const advice = t("door-later-advice", { time: when(this.#lists, ticket?.starts_at ?? "") });
    this.#open(question, "wait", "undecided", t("door-later"),
      paragraph("door-advice", advice), ticket && this.#ticket(ticket), button(t("door-later-admit"), () => this.#reply?.(true), "wide"));
    return new Promise((resolve) => (this.#reply = resolve));
  }

  /** @param {Verdict[]} verdicts of tickets that were checked in together. The exceptions are listed first. */
  showAll(verdicts) {
    const numbered = verdicts.map((verdict, at) => ({ verdict, number: at + 1 }));
    numbered.sort((one, other) => Number(passes(one.verdict)) - Number(passes(other.verdict)));
    const rows = numbered.map(({ verdict, number }) => make("li", { class: "door-bar" },
      make("span", {}, dotted(verdict.ticket?.name, verdict.ticket?.place, verdict.ticket?.kind) || t("door-ticket-number", { number })),
      make("strong", {}, this.#words(verdict).title)));
    const worst = numbered[0].verdict;
    const admitted = verdicts.filter(passes).length;
    const isMixed = admitted > 0 && !passes(worst);
    this.#open(worst, isMixed ? "wait" : toneOf(worst), isMixed ? "used" : worst.result, t("door-group-result", { admitted, count: verdicts.length }),
      paragraph("door-advice", this.#words(worst).advice), make("ul", { class: "door-ticket door-rows", "data-testid": "results" }, ...rows));
  }

  /** @type {(verdict: Verdict, tone: ReturnType<typeof toneOf>, sign: Verdict["result"], title: string, ...details: (Node | null | undefined)[]) => void} */
  #open({ result, reason = result, isAlone = false }, tone, sign, title, ...details) {
    const next = button(t("door-next"), () => this.close(), "wide");
    // A handheld scanner ends each code with Enter, which must not press another button.
    next.autofocus = true;
    this.close();
    Object.assign(this.element.dataset, { tone, verdict: reason, alone: isAlone });
    this.element.replaceChildren(
      make("div", { class: "door-answer-body" },
        icon(sign),
        make("h2", { id: "verdict" }, title),
        make("div", { id: "verdict-details", class: "stack" },
          ...details, isAlone && result !== "undecided" ? paragraph("", t("door-decided-alone")) : null)),
      next);
    this.element.showModal();
    this.element.scrollTop = 0;
    signal(tone);
  }

  /** @param {Verdict} verdict */
  #words({ result, reason = result, ticket, isRepeat }) {
    const replacement = reason === "cancelled" && ticket?.exchanged_for;
    if (replacement) return { title: t("door-exchanged"), advice: t("door-exchanged-advice", { ticket: replacement }) };
    if (reason === "other_date") return verdictWords(this.#lists.refusal(ticket?.performance_id, ticket?.starts_at));
    return verdictWords(isRepeat ? "just_admitted" : reason, result);
  }

  close() {
    clearTimeout(this.#timer);
    this.#reply?.(false);
    this.element.close();
    this.element.replaceChildren();
  }

  /** @param {NonNullable<Verdict["ticket"]>} ticket */
  #ticket(ticket) {
    const { name, place, kind, note, title, starts_at, booking_number } = ticket;
    return make("div", { class: "door-ticket" },
      paragraph("door-place", ticket.exchanged_for ? undefined : place),
      paragraph("door-name", name),
      paragraph(ticket.seat_kind ? "door-note" : "", kind),
      ...[note, ...bookingNotes(ticket, t("door-add-ons"))].map((text) => paragraph("door-note", text)),
      paragraph("door-stub", dotted(title, when(this.#lists, starts_at), booking_number)));
  }
}

/** @param {Verdict} verdict */
function toneOf(verdict) {
  return passes(verdict) ? "go" : verdict.result === "refused" ? "stop" : "wait";
}

/** @type {(kind: string, text: string | undefined) => HTMLElement | null} */
function paragraph(kind, text) {
  return text ? make("p", { class: kind }, text) : null;
}
