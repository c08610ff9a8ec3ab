/** What a clerk needs a few times a day. */

import { make } from "../elements.js";
import { aside, button, check, dialog } from "../office/forms.js";
import { t } from "../texts.js";
import { keep, kept } from "./connection.js";
import { closeTill, moveCash } from "./drawer.js";
import { languages } from "./languages.js";

/** @param {import("./counter.js").Counter} counter */
export function menu(counter) {
  const { till, basket: { date } } = counter;
  const { connection, office, state: { id, session, has_printer: hasPrinter } } = till;
  const item = (/** @type {string} */ label, /** @type {() => unknown} */ act) => button(label, async () => {
    await act();
    shown.close();
  }, { look: "quiet" });
  const leaveTill = () => {
    keep(`at.${office.id}`, null);
    location.reload();
  };
  const setting = (label, offName) => check(label, offName, { checked: !kept(offName), onchange: (event) => keep(offName, !event.target.checked) });
  const shown = dialog(t("till-menu"), [
    make("div", { class: "till-tenders" },
      session && item(t("till-put-in"), () => moveCash(counter, session, 1)),
      session && till.may("cash_out") ? item(t("till-take-out"), () => moveCash(counter, session, -1)) : null,
      date && office.branch === null ? item(t("till-door-list"), async () => (await import("./bookings.js")).printDoorList(till, date)) : null,
      session && item(t("till-close"), () => closeTill(counter)),
      item(t("till-other"), leaveTill),
      connection.key ? item(t("till-sign-out"), () => connection.signOut().then(() => location.reload())) : null),
    hasPrinter ? null : setting(t("till-prints"), "paperless"),
    setting(t("till-keys"), "keyless"),
    make("div", {}, aside(t("till-id")), make("code", { "data-testid": "till-id" }, id)),
    languages(),
  ]);
}
