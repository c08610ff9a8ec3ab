/** What the staff choose on a phone: the performances of this door, its gate, sound and language; and signing out. */

import { make } from "../elements.js";
import { t } from "../texts.js";
import { button, dotted, field, form, languages, notice, when } from "./components.js";
import { persist, silence } from "./phone.js";

/** @import { Gate } from "./gate.js" */

/** So many dates are shown at once, and all up to the last that is chosen. */
const DATES_SHOWN = 6;

/** @type {(gate: Gate, close: () => void, leave: () => void) => HTMLElement} */
export function settings(gate, close, leave) {
  const { lists } = gate;
  const { office, dates } = lists.post;
  const chosen = lists.chosen().map(({ id }) => id);
  // Checking today's performances would select them, and so turn off their admission periods.
  const pinned = lists.pinned().map(({ id }) => id);
  const choices = dates.map(({ id, title, hall, starts_at }) => {
    return choice({ name: "date", value: id, checked: pinned.includes(id) }, title, dotted(when(lists, starts_at), hall));
  });
  const later = choices.splice(Math.max(DATES_SHOWN, dates.findIndex(({ id }) => id === chosen.at(-1)) + 1));

  const save = async (/** @type {FormData} */ fields) => {
    const picked = fields.getAll("date").map(String);
    silence.set(!fields.has("sound"));
    await lists.amend({ picked, pickedAtMs: lists.clock.nowMs(), gate: String(fields.get("gate") ?? lists.post.gate).trim() });
    gate.refresh();
    gate.pulse();
    close();
  };
  const signOut = async () => {
    if (!confirm(gate.unsent().length > 0 ? t("door-leave-unsent") : t("door-leave-sure"))) return;
    gate.stop();
    // Without the line the key is only forgotten, which leaves nobody who has it.
    await lists.line.ask(`/v1/offices/${office.id}/keys/current`, { method: "DELETE", waitMs: 2_000 }).catch(() => {});
    leave();
  };
  const storage = make("small", { class: "soft" });
  persist().then((isPromised) => (storage.textContent = isPromised ? "" : t("door-storage-unsure")));

  return make("div", { class: "stack-l", "data-testid": "settings" },
    form({ class: "stack" }, save,
      make("div", { class: "door-bar" }, make("h1", { tabindex: -1 }, t("door-settings")), make("button", { class: "button" }, t("door-done"))),
      make("fieldset", { class: "stack-s" },
        make("legend", { class: "label" }, t("door-dates")),
        dates.length > 0 ? make("small", { class: "soft" }, t("door-dates-hint")) : notice("", t("door-dates-none")),
        ...choices,
        later.length > 0 ? make("details", {}, make("summary", {}, t("door-dates-later")), make("div", { class: "stack-s" }, ...later)) : null),
      office.duty === "scanner" ? null : field(t("door-gate"), { name: "gate", value: lists.post.gate, maxlength: 100 }),
      choice({ name: "sound", checked: !silence.isOn() }, t("door-sound"), t("door-sound-hint"))),
    languages(),
    make("div", { class: "door-bar" }, make("p", {}, office.duty === "manager" ? office.venue.name : office.you), button(t("door-leave"), signOut)),
    storage);
}

/** @type {(attributes: object, label: string, hint: string) => HTMLElement} */
function choice(attributes, label, hint) {
  const words = make("span", {}, make("strong", {}, label), make("small", { class: "soft" }, hint));
  return make("label", { class: "check door-choice" }, make("input", { type: "checkbox", ...attributes }), words);
}
