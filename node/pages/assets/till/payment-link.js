/** Phone orders: sends a caller the link to an online checkout, for the basket, a reservation or a renewal. */

import { make } from "../elements.js";
import { when } from "../office/dates.js";
import { aside, closeDialogs, count, dialog, field, mistake, notice } from "../office/forms.js";
import { t } from "../texts.js";
import { money } from "../words.js";
import { areSameTickets } from "./basket.js";
import { requestKey } from "./connection.js";
import { CustomerFields, consentField } from "./customer.js";

/** @import { PaymentLink, Renewal, Reservation } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

const DEFAULT_HOURS = 24;
const HOURS_MAX = 14 * 24;

/** Opens the dialog for the basket's link, or explains why the basket cannot have one. @param {Counter} counter */
export function askForBasketLink(counter) {
  const { basket, currency, till } = counter;
  const items = basket.allItems();
  const [{ package: offer, reservation, sale }] = items;
  if (items.some((item) => item.card)) throw mistake(t("till-link-no-cards"));
  if (basket.giftCards.length > 0) throw mistake(t("till-link-no-card-payment"));
  if (items.some((item) => item.package !== offer || item.reservation !== reservation)) throw mistake(t("till-link-separately"));
  const clear = () => counter.endSale();
  if (reservation && [sale].flat()[0].selection) throw mistake(t("till-link-changed"));
  if (reservation) return askForLink(counter, reservation, clear);
  if (offer?.renewal && !areSameTickets(basket.lines, offer.renewal.seats)) throw mistake(t("till-link-other-seats"));
  if (offer?.renewal) return askForRenewalLink(counter, offer.id, offer.renewal, clear);

  const customer = new CustomerFields(till, { required: ["name", "email"], seller: counter.seller() });
  const total = make("p", { class: "till-figure", "data-testid": "due" });
  let expected = 0;
  const showTotal = (amount = basket.due()) => {
    expected = amount;
    total.replaceChildren(make("span", {}, t("till-to-pay")), money(amount, currency));
  };
  showTotal();
  counter.panel.quoting.then(() => showTotal());
  dialog(t("till-link"), [total, customer.element, hoursField()], {
    submit: t("till-link-send"),
    act: async ({ hours }) => {
      const body = { sale: { ...basket.basketSale(), ...customer.read() }, expected, expires_in_minutes: Number(hours) * 60 };
      const made = await counter.ring("payment-links", body).catch((error) => {
        if (error.code === "other-amount") showTotal(error.problem.due);
        throw error;
      });
      if (made && "link" in made) showLink(counter, made.name, made.link);
    },
  }).dataset.ofBasket = "";
}

/**
 * Opens the dialog that sends, corrects or resends a reservation's link.
 * @param {Counter} counter
 * @param {Reservation} reservation
 * @param {() => void} [onSent]
 */
export function askForLink(counter, { id, name, email, performance_id: performance }, onSent) {
  const recipient = field(t("till-link-email"), "email", { type: "email", maxlength: 254, value: email, required: true });
  dialog(name, [recipient, consentField(counter.seller(performance)), hoursField()], {
    submit: t("till-link-send"),
    act: (values) => sendLink(counter, name, `/v1/reservations/${id}/payment-link`, { email: values.email, marketing_consent: Boolean(values.consent), expires_in_minutes: Number(values.hours) * 60 }).then(onSent),
  });
}

/** @param {Counter} counter @param {string} packageId @param {Renewal} renewal @param {() => void} [onSent] */
export function askForRenewalLink(counter, packageId, { id, name, email, seats }, onSent) {
  const act = () => sendLink(counter, name, `${counter.till.path}/renewal-links`, { package_id: packageId, renewal_id: id }).then(onSent);
  // Nothing is sent without an e-mail address, so there is nothing to confirm.
  if (!email) return act();
  dialog(name, [make("p", {}, t("till-link-renewal")), aside(...seats.map(({ place }) => place))], { submit: t("till-link-send"), act });
}

function hoursField() {
  return count(t("till-link-hours"), "hours", { min: 1, max: HOURS_MAX, value: DEFAULT_HOURS, required: true });
}

/** @param {Counter} counter @param {string} name the customer's @param {string} path @param {object} body */
async function sendLink(counter, name, path, body) {
  const link = await counter.till.connection.call("POST", path, body, requestKey());
  closeDialogs();
  showLink(counter, name, link);
}

/** Confirms the e-mail, or shows the link for the clerk to pass on. @param {Counter} counter @param {string} name @param {PaymentLink} link */
function showLink(counter, name, link) {
  const until = t("till-reserved-until", { when: when(counter.till.office, link.expires_at) });
  if (link.is_queued) return counter.tell("good", `${name}: ${t("till-link-sent", { email: link.email })}, ${until}`);
  dialog(name, [
    notice("warn", link.email ? t("till-link-not-sent") : t("till-link-no-email")),
    field(t("till-link"), "url", { value: link.url, readonly: true, maxlength: null, hint: until }),
  ]);
}
