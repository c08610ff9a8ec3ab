/** The organizer's page of a venue's box office. */

import { make } from "../elements.js";
import { learn, t } from "../texts.js";
import { allotments } from "./allotments.js";
import { branches } from "./branches.js";
import { datesOf, dateWords } from "./dates.js";
import { nextDate } from "./next-date.js";
import { doorCount, doorRules } from "./doors.js";
import { labelled, select } from "./forms.js";
import { members } from "./members.js";
import { part, read, section } from "./section.js";

/** @import { Office, Performance } from "./shapes.js" */

const root = /** @type {HTMLElement} */ (document.querySelector("[data-office]"));

await Promise.all([learn("seats-"), learn("office-")]);
root.append(part(async () => {
  const office = await read(`/v1/offices/${root.dataset.office}`);
  const dates = await datesOf(read, office);
  const ofDate = oneDate(office, dates);
  return [
    section(t("office-clerks"), t("office-clerks-words"), members(office.id, ["clerk"])),
    section(t("office-scanners"), t("office-scanners-words"), members(office.id, ["scanner"])),
    section(t("office-rules"), t("office-rules-words"), doorRules(office, dates, undefined, ofDate.show)),
    section(t("office-branches"), t("office-branches-words"), branches(office, ofDate.show)),
    section(t("office-by-date"), t("office-by-date-words"), ofDate.element),
  ];
}));

/** The door and the allotments of the date that is chosen. @param {Office} office @param {Performance[]} dates */
function oneDate(office, dates) {
  const which = select("date", dates.map((date) => [date.id, dateWords(office, date)]), nextDate(office, dates)?.id);
  const shown = make("div", { class: "stack" }, make("p", { class: "soft" }, t("office-no-dates")));
  const show = () => {
    const date = dates[which.selectedIndex];
    if (!date) return;
    const heading = (/** @type {string} */ words) => make("h3", { class: "office-part" }, words);
    shown.replaceChildren(
      doorCount(office, date),
      heading(t("office-allotments")), allotments(office, date),
      heading(t("office-date-rules")), doorRules(office, [date], date.id),
    );
  };
  which.addEventListener("change", show);
  show();
  return { show, element: make("div", { class: "stack" }, dates.length > 0 ? labelled(t("office-date"), which) : null, shown) };
}
