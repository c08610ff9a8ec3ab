/** The answer to a scan, over the whole screen: colour, sign, word and sound all say the same. Scanning goes on behind it. */

import { make } from "../elements.js";
import { bookingNotes } from "../office/booking-notes.js";
import { t } from "../texts.js";
import { passes } from "./gate.js";
import { button, dotted, icon, verdictWords, when } from "./parts.js";
import { signal } from "./phone.js";

/** @import { Verdict } from "./gate.js" */
/** @import { Lists } from "./lists.js" */

/** Green goes by itself, lest it seem to be the next visitor's. What has to be read waits for a touch or the next scan. */
const GREEN_MS = 2_500;

export class Answer {
  #timer = 0;
  #lists;
  /** @type {HTMLDialogElement} */
  element = make("dialog", {
    class: "door-answer", role: "alertdialog", "aria-labelledby": "verdict", "aria-describedby": "verdict-details", "data-testid": "answer",
    onclick: () => this.close(),
  });

  /** @param {Lists} lists */
  constructor(lists) {
    this.#lists = lists;
  }

  /** @param {Verdict} verdict */
  show(verdict) {
    const { result, reason = result, ticket, first_at, first_gate, isAlone = false } = verdict;
    const tone = passes(verdict) ? "go" : result === "refused" ? "stop" : "wait";
    const replacement = reason === "cancelled" && ticket?.exchanged_for;
    const { title, advice } = replacement
      ? { title: t("door-exchanged"), advice: t("door-exchanged-advice", { ticket: replacement }) }
      : verdictWords(verdict.isRepeat ? "just_admitted" : reason, result);
    const first = first_at && t("door-first-entry", { passage: dotted(when(this.#lists, first_at, "medium"), first_gate) });
    this.close();
    Object.assign(this.element.dataset, { tone, verdict: reason, alone: isAlone });
    this.element.replaceChildren(
      make("div", { class: "door-answer-body" },
        icon(result),
        make("h2", { id: "verdict" }, title),
        make("div", { id: "verdict-details", class: "stack" },
          paragraph("door-advice", advice ?? first),
          ticket && this.#ticket(ticket),
          isAlone && result !== "undecided" ? paragraph("", t("door-decided-alone")) : null)),
      button(t("door-next"), () => this.close(), "wide"));
    this.element.showModal();
    signal(tone);
    if (tone === "go" && !ticket?.note && !ticket?.seat_kind && bookingNotes(ticket ?? {}, t("door-add-ons")).length === 0) this.#timer = setTimeout(() => this.close(), GREEN_MS);
  }

  close() {
    clearTimeout(this.#timer);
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

/** @type {(kind: string, text: string | undefined) => HTMLElement | null} */
function paragraph(kind, text) {
  return text ? make("p", { class: kind }, text) : null;
}
