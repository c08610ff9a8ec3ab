/** Shows whether the venue's box office node sells offline, and opens and closes it. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { t, texts } from "../texts.js";
import { when } from "./dates.js";
import { aside, button, notice, row } from "./forms.js";
import { part, read } from "./section.js";

/** @import { BoxOfficeNode, Office } from "./shapes.js" */

/** @param {Office} office */
export function boxOfficeNode(office) {
  const path = `/v1/venues/${office.venue.id}/box-office-node`;
  return part(async (refresh) => {
    /** @type {BoxOfficeNode} */
    const node = await read(path);
    const isOpen = node.state === "open";
    const switchTo = (/** @type {boolean} */ open) => () => call("PUT", path, { open }).then(refresh);
    const actions = [
      ["closed", "closing"].includes(node.state) ? button(t("office-node-open"), switchTo(true), { look: "" }) : null,
      ["open", "waiting"].includes(node.state) ? button(t("office-node-close"), switchTo(false), { look: isOpen ? "" : "quiet" }) : null,
    ];
    return [
      make("div", { class: "stack-s", role: "status", "data-testid": "node-state", "data-state": node.state },
        row(make("span", { class: isOpen ? "tag good" : "tag warn" }, isOpen ? t("office-sells-offline") : t("office-needs-internet"))),
        make("p", { class: "strong measure" }, describe(node))),
      node.assignment === "suspended" ? notice("warn", t("office-node-suspended")) : null,
      node.assignment === "none" ? aside(t("office-node-unassigned")) : null,
      lastSwitch(office, node),
      node.assignment === "active" ? row(...actions) : null,
    ];
  }, true);
}

/** @param {BoxOfficeNode} node */
function describe({ state, is_connected: isConnected, may_switch_off: maySwitchOff, rows_copied: rows }) {
  if (state === "closed") return maySwitchOff ? t("office-node-closed") : t("office-node-closed-shared");
  if (!isConnected) return ["open", "closing"].includes(state) ? t("office-node-offline") : t("office-node-missing");
  const words = texts.word("office-node-is", state);
  return rows ? `${words} ${t("office-node-copied", { count: rows })}` : words;
}

/** @param {Office} office @param {BoxOfficeNode} node */
function lastSwitch(office, { state, last_switch: last }) {
  if (!last) return null;
  if (last.is_complete) {
    const values = { count: last.seconds, when: when(office, last.ended_at) };
    return aside(last.is_opening ? t("office-node-opened-in", values) : t("office-node-closed-in", values));
  }
  if (last.is_opening) return state === "waiting" ? notice("warn", t("office-node-opening-failed")) : null;
  return state === "open" ? notice("warn", t("office-node-closing-failed")) : null;
}
