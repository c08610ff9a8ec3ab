/** The dialog that chooses the performance to sell. */

import { make } from "../elements.js";
import { dateWords } from "../office/dates.js";
import { dayOf } from "../office/days.js";
import { button, dialog, field } from "../office/forms.js";
import { language, t } from "../texts.js";
import { matching } from "./matching.js";
import { dateLabel } from "./seating.js";

/** @import { Package, Performance } from "../office/shapes.js" */

/** A day of 15-minute slots fits. More performances are found by typing. */
const DATES_SHOWN = 60;

/**
 * Lists the performances from the next one on, and then the earlier ones.
 * @param {import("./counter.js").Counter} counter
 * @param {?Package} offer limits the list to its performances
 * @param {(date: Performance) => unknown} choose
 */
export function pickDate(counter, offer, choose) {
  const { office } = counter.till;
  const search = field(t("till-date-search"), "q", { oninput: () => show() });
  const day = field(t("till-date-day"), "day", { type: "date", maxlength: null, oninput: () => show() });
  const found = make("div", { class: "stack-s", "data-testid": "dates" });
  /** The tag of each listed performance, by id. @type {Map<string, HTMLElement>} */
  const tags = new Map();
  const option = (/** @type {Performance} */ date) => {
    const label = dateLabel(office, date);
    tags.set(date.id, label.appendChild(make("span")));
    return button(label, () => {
      asking.close();
      choose(date);
    }, { look: "quiet option" });
  };
  const show = () => {
    const wantedDay = day.querySelector("input").value;
    const offered = counter.dates.filter(({ id, starts_at: start }) => (!offer || offer.performance_ids.includes(id)) && (!wantedDay || dayOf(office, start) === wantedDay));
    const describe = (/** @type {Performance} */ date) => ({ text: dateWords(office, date), day: dayOf(office, date.starts_at) });
    const next = counter.nextDate();
    const isPast = (/** @type {Performance} */ date) => Number(Date.parse(date.starts_at) < Date.parse(next.starts_at));
    const dates = matching(offered, search.querySelector("input").value, describe, language).sort((one, other) => isPast(one) - isPast(other)).slice(0, DATES_SHOWN);
    // New counts must not replace the button that the clerk is about to press.
    if (dates.length === 0 || dates.map(({ id }) => id).join() !== [...tags.keys()].join()) {
      tags.clear();
      found.replaceChildren(...(dates.length > 0 ? dates.map(option) : [t("till-nothing-found")]));
    }
    for (const { id, free, is_cancelled: isCancelled } of dates) {
      if (free === undefined || isCancelled) continue;
      tags.get(id).className = free > 0 ? "tag" : "tag bad";
      tags.get(id).textContent = free > 0 ? t("places-left-in-area", { count: free }) : t("till-sold-out");
    }
  };
  const asking = dialog(t("office-date"), [make("div", { class: "till-date-fields" }, search, day), found], { isWide: true });
  // A form with two fields and no submit button ignores Enter.
  asking.addEventListener("keydown", (event) => {
    if (event.key !== "Enter" || !(event.target instanceof HTMLInputElement)) return;
    event.preventDefault();
    found.querySelector("button")?.click();
  });
  show();
  counter.seating.readDates().then((hasChanged) => hasChanged && show());
}
