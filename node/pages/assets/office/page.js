/** Adds the actions and the live data to the organizer's box office page, which the server renders. */

import { make } from "../elements.js";
import { learn, t } from "../texts.js";
import { allotments } from "./allotments.js";
import { branches } from "./branches.js";
import { nextDate } from "./next-date.js";
import { accessibleSeats, doorCount, doorRules } from "./doors.js";
import { venueMembers } from "./members.js";
import { boxOfficeNode } from "./node.js";
import { performanceList } from "./section.js";

/** @import { Office, Performance } from "./shapes.js" */

const { dataset } = /** @type {HTMLElement} */ (document.querySelector("[data-office]"));
const office = /** @type {Office} */ ({ id: dataset.office, venue: { id: dataset.venue, time_zone: dataset.timeZone }, now_ms: Number(dataset.nowMs) });
const dates = [...(performanceList?.options ?? [])].map(({ value, dataset: { start, end, cancelled, accessible } }) => {
  return /** @type {Performance} */ ({ id: value, starts_at: start, ends_at: end, is_cancelled: cancelled !== undefined, has_accessible_seats: accessible !== undefined });
});

await learn("office-");
document.getElementById("box-office-node")?.append(boxOfficeNode(office));
venueMembers(office.id, "clerk");
venueMembers(office.id, "scanner");
doorRules(office, undefined, showPerformance);
document.getElementById("branches")?.append(branches(office, showPerformance));
if (performanceList) {
  performanceList.value = nextDate(office, dates).id;
  performanceList.disabled = false;
  performanceList.addEventListener("change", showPerformance);
  showPerformance();
}

/** Loads the attendance, wheelchair spaces, allotments and door rules of the selected performance. */
function showPerformance() {
  if (!performanceList) return;
  const date = dates[performanceList.selectedIndex];
  const heading = (/** @type {string} */ words) => make("h3", { class: "office-part" }, words);
  document.getElementById("performance-details").replaceChildren(
    doorCount(office, date),
    ...(date.has_accessible_seats ? [heading(t("door-accessible")), accessibleSeats(office, date)] : []),
    ...("seats" in performanceList.selectedOptions[0].dataset ? [heading(t("office-allotments")), allotments(office, date)] : []),
    heading(t("office-date-rules")), doorRules(office, date.id),
  );
}
