/** A venue's branches and resellers, each with its limit, its standing rule and its own members. */

import { call } from "../api.js";
import { make } from "../elements.js";
import { t } from "../texts.js";
import { aside, button, count, counted, dialog, field, mistake, row } from "./forms.js";
import { branchMembers } from "./members.js";
import { part, read } from "./section.js";

/** @import { Branch, Office, Share } from "./shapes.js" */

/** @param {Office} office @param {() => void} changed */
export function branches(office, changed) {
  const path = `/v1/venues/${office.venue.id}/branches`;
  return part(async (refresh) => {
    const save = (/** @type {object} */ branch) => call("POST", path, branch).then(refresh).then(changed);
    // The node takes a known name as a change of that branch.
    const add = async (/** @type {{name: string}} */ branch) => {
      const isSame = (/** @type {Branch} */ { name }) => name.trim().toLowerCase() === branch.name.trim().toLowerCase();
      if ((await read(path)).items.some(isSame)) throw mistake(t("office-branch-exists"));
      return save(branch);
    };
    const listed = (await read(path)).items.map((/** @type {Branch} */ branch) => make("div", { class: "stack-s office-part", "data-testid": "branch" },
      make("div", { class: "row-between" }, make("h3", {}, branch.name), row(
        make("a", { class: "small", href: `${branch.staff_url ?? ""}/till?office=${branch.id}` }, t("office-to-till")),
        button(t("office-change"), () => edit(save, branch)))),
      aside(branch.limit !== null && `${t("office-limit")}: ${branch.limit}`, ...ruleWords(branch)),
      branch.node ? aside(t("office-at-node", { node: branch.node })) : null,
      branchMembers(branch.id)));
    return [row(button(t("office-add-branch"), () => edit(add))), ...listed];
  });
}

/** The fields of a part of some rows. @param {Partial<Share>} share @param {boolean} required */
export function shareFields({ percent, rows, section }, required) {
  return [
    count(t("office-percent"), "percent", { value: percent, min: 1, max: 100, required }),
    field(t("office-rows"), "rows", { value: rows, maxlength: 300, hint: t("office-rows-hint") }),
    field(t("office-section"), "section", { value: section, hint: t("office-section-hint") }),
  ];
}

/** @param {number} [value] */
export function backField(value) {
  return count(t("office-back"), "back", { value, hint: t("office-back-hint") });
}

/** @param {?number} [minutes] */
export function backWords(minutes) {
  return typeof minutes === "number" && t("office-back-words", { minutes });
}

/** @param {Branch} branch */
function ruleWords({ rule }) {
  if (!rule) return [];
  const { percent, rows, section } = rule.share;
  return [t("office-rule-words", { percent }), section, rows && `${t("office-rows")} ${rows}`, backWords(rule.back_minutes_before)];
}

/** A branch is known by its name, and its books stay at their node. @param {(branch: object) => Promise<unknown>} save @param {Branch} [branch] */
function edit(save, branch) {
  const rule = branch?.rule;
  dialog(branch?.name ?? t("office-add-branch"), [
    make("div", { class: "field-pairs" },
      branch ? null : field(t("office-name"), "name", { required: true }),
      count(t("office-limit"), "limit", { value: branch?.limit }),
      branch ? null : field(t("office-node"), "node", { hint: t("office-node-hint") })),
    make("div", { class: "office-part" }, make("h3", {}, t("office-rule")), aside(t("office-rule-hint"))),
    make("div", { class: "field-pairs" },
      ...shareFields(rule?.share ?? {}, false),
      count(t("office-days"), "days", { value: rule?.days_ahead ?? 14, min: 1, max: 366 }),
      backField(rule?.back_minutes_before)),
  ], {
    isWide: true,
    submit: t("office-save"),
    act: ({ name = branch?.name, node, limit, percent, rows, section, days, back }) => {
      if (!percent && !rule && (rows || section)) throw mistake(t("office-rule-hint"));
      const share = { percent: counted(percent), rows, section };
      return save({ name, node, limit: counted(limit), rule: percent && { share, days_ahead: counted(days), back_minutes_before: counted(back) } });
    },
  });
}
