/** What stays on the screen until somebody has seen to it: who came in wrongly, and scans that this phone cannot send. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { button, dotted, notice, verdictWords, when } from "./components.js";

/** @import { Unsent } from "./gate.js" */
/** @import { Lists } from "./lists.js" */
/** @import { Store } from "./store.js" */

/** @type {(lists: Lists) => HTMLElement[]} */
export function objections(lists) {
  const { store } = lists;
  const shown = store.objections.all();
  if (shown.length === 0) return [];
  const rows = shown.map(({ reason, ticket, passages }) => make("li", { "data-testid": "objection" },
    make("p", {}, dotted(verdictWords(reason).title, ticket)),
    ...passages.map(({ at, gate }) => make("small", {}, dotted(when(lists, at, "medium"), gate)))));
  const seen = async () => {
    await store.write(() => store.objections.drop((objection) => shown.includes(objection)));
    element.remove();
  };
  const head = make("div", { class: "door-bar" }, make("h2", {}, t("door-objections", { count: shown.length })), button(t("door-seen"), seen));
  const element = notice("bad", head, make("ul", { class: "door-rows" }, ...rows));
  return [element];
}

/** @type {(store: Store, office?: string) => HTMLElement[]} Scans of offices other than the one for which the phone has a key. */
export function stranded(store, office) {
  const scans = store.unsent.all().filter((scan) => scan.office !== office);
  if (scans.length === 0) return [];
  const discard = async () => {
    if (!confirm(t("door-discard-sure"))) return;
    await store.write(() => store.unsent.drop((scan) => scans.includes(scan)));
    element.remove();
  };
  const element = notice("warn",
    make("h2", { "data-testid": "stranded" }, t("door-unsent", { count: scans.length })),
    make("p", {}, t("door-stranded")),
    make("div", { class: "row" }, button(t("door-save"), () => save(scans)), button(t("door-discard"), discard)));
  return [element];
}

/** @param {Unsent[]} scans saved as `POST /v1/checkins/batch` takes them */
function save(scans) {
  const forms = [...scans].sort((one, other) => one.number - other.number).map(({ form }) => form);
  const file = new Blob([JSON.stringify({ scans: forms }, null, 2)], { type: "application/json" });
  make("a", { href: URL.createObjectURL(file), download: "scans.json" }).click();
}
