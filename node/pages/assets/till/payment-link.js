/** Phone orders: sends the customer of a reservation a link to the online checkout. */

import { when } from "../office/dates.js";
import { closeDialogs, count, dialog, explain, field, notice } from "../office/forms.js";
import { t } from "../texts.js";

/** @import { Reservation } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */
/** @typedef {{email?: ?string, hours?: string}} LinkValues */

const DEFAULT_HOURS = 24;
const HOURS_MAX = 14 * 24;

/** @param {LinkValues} values @param {boolean} required whether the form needs an e-mail address */
export function linkFields({ email, hours }, required) {
  return [
    field(t("till-link-email"), "email", { type: "email", maxlength: 254, value: email ?? "", required }),
    count(t("till-link-hours"), "hours", { min: 1, max: HOURS_MAX, value: hours ?? DEFAULT_HOURS, required: true }),
  ];
}

/**
 * Opens the dialog that sends, corrects or resends a link.
 * @param {Counter} counter
 * @param {Reservation} reservation
 * @param {LinkValues} values
 * @param {HTMLElement[]} [notices] the reason why the last attempt failed
 */
export function askForLink(counter, reservation, values, notices = []) {
  dialog(reservation.name, [...notices, ...linkFields(values, true)], {
    submit: t("till-link-send"),
    act: async (entered) => {
      if (await sendLink(counter, reservation, entered)) closeDialogs();
    },
  });
}

/**
 * Sends the link of a new reservation. After a failure, the seats stay reserved and the clerk can try again.
 * @param {Counter} counter
 * @param {Reservation} reservation
 * @param {LinkValues} values
 */
export async function sendFirstLink(counter, reservation, values) {
  try {
    await sendLink(counter, reservation, values);
  } catch (error) {
    askForLink(counter, reservation, values, [notice("bad", `${t("till-link-failed")} ${explain(error)}`)]);
  }
}

/** Returns whether the e-mail was queued. @param {Counter} counter @param {Reservation} reservation @param {LinkValues} values */
async function sendLink(counter, reservation, values) {
  const { connection, office } = counter.till;
  const body = { email: values.email, expires_in_minutes: Number(values.hours) * 60 };
  const key = crypto.getRandomValues(new Uint32Array(4)).join("-");
  const link = await connection.call("POST", `/v1/reservations/${reservation.id}/payment-link`, body, key);
  const until = t("till-reserved-until", { when: when(office, link.expires_at) });
  if (link.is_queued) {
    counter.tell("good", `${reservation.name}: ${t("till-link-sent", { email: link.email })}, ${until}`);
    return true;
  }
  counter.tell("warn", `${reservation.name}: ${until}`);
  askForLink(counter, reservation, values, [
    notice("warn", t("till-link-not-sent")),
    field(t("till-link"), "url", { value: link.url, readonly: true, maxlength: null }),
  ]);
  return false;
}
