/** Reservations: making one for a customer who pays later, and collecting or releasing it. */

import { dateWords, when } from "../office/dates.js";
import { aside, button, count, counted, dialog, entry, mistake, notice, readFirst } from "../office/forms.js";
import { isArea, seatLabel } from "../office/seat-kinds.js";
import { t, texts } from "../texts.js";
import { tickets } from "../words.js";
import { sum } from "./basket.js";
import { toBasket, withDetails } from "./bookings.js";
import { CustomerFields } from "./customer.js";
import { askForLink } from "./payment-link.js";
import { tally } from "./tally.js";

/** @import { Reservation } from "../office/shapes.js" */
/** @import { Counter } from "./counter.js" */

/** Keeps the basket's places unpaid. @param {Counter} counter */
export function reserve(counter) {
  const { basket, till } = counter;
  if (!basket.isPlain) throw mistake(t("till-reserve-one"));
  const { promo_code: code, add_ons: addOns = [], donation } = basket.options;
  const customer = new CustomerFields(till, { required: ["name"], hasEmail: false });
  dialog(t("till-reserve"), [
    code || addOns.length > 0 || donation ? notice("warn", t("till-reserve-without-extras")) : null,
    customer.element,
    count(t("till-reserve-minutes"), "minutes", { value: 30, required: true }),
  ], {
    submit: t("till-reserve"),
    act: ({ minutes }) => counter.post(`/v1/performances/${basket.date?.id}/reservations`, { selection: basket.selection(), ...customer.read(), until_minutes_before: counted(minutes) }),
  }).dataset.ofBasket = "";
}

/** @param {Counter} counter @param {Reservation} reservation @param {() => unknown} changed */
export function reservationEntry(counter, reservation, changed) {
  const { connection, office } = counter.till;
  const isCancelled = reservation.call_reason === "cancelled";
  const parts = reservation.linked ?? [reservation];
  const labels = parts.map((part) => {
    const date = counter.dates.find(({ id }) => id === part.performance_id);
    return date ? dateWords(office, date) : reservation.performanceLabel;
  });
  const release = () => dialog(reservation.name, [
    readFirst(isCancelled ? t("till-release-cancelled-words") : t("till-release-words")),
    ...labels.map((label) => aside(label)),
  ], { submit: t("till-release"), look: "danger", act: () => connection.call("DELETE", `/v1/reservations/${reservation.id}`).then(changed) });
  const content = isCancelled
    ? [reservation.performanceLabel, tickets(reservation.places.length)]
    : [...labels, tickets(parts.flatMap(({ places }) => places).length), t("till-reserved-until", { when: when(office, reservation.expires_at) })];
  const call = reservation.call_reason && texts.word("till-call", reservation.call_reason);
  const link = button(t("till-link-send"), () => askForLink(counter, reservation));
  link.hidden = !counter.acceptsLink(parts.map((part) => part.performance_id));
  const collect = async () => {
    const opened = await withDetails(counter, reservation, reservation.name);
    toBasket(counter, () => putInBasket(counter, opened, labels));
  };
  const actions = [button(t("till-collect"), collect), link];
  return entry(reservation.name, [reservation.package_name, ...content, ...reservation.places.filter((seat) => seat.seat_kind).map(seatLabel), reservation.phone, reservation.email && `${t("till-link")}: ${reservation.email}`, reservation.contact?.note, call],
    ...(isCancelled ? [] : actions), button(t("till-release"), release));
}

/**
 * Selects a reservation's seats in its performance, where the clerk can change them. A season ticket, a link for several
 * performances, and a reservation with a ticket type that is no longer for sale become an item, which is sold whole.
 * @param {Counter} counter
 * @param {Reservation} reservation
 * @param {string[]} performances the description of each of its link's performances
 */
function putInBasket({ basket, dates }, reservation, performances) {
  const parts = reservation.linked ?? [reservation];
  const date = dates.find(({ id }) => id === reservation.performance_id);
  const hasPrices = reservation.places.every((place) => date?.prices.some((price) => price.price_category === place.price_category && price.concession === place.concession));
  const isChangeable = parts.length === 1 && !reservation.package_name && hasPrices;
  if (!isChangeable && basket.back) throw mistake(t("till-return-separately"));
  basket.items = basket.items.filter((item) => !parts.some(({ id }) => id === item.reservation?.id));
  if (basket.reservation?.id === reservation.id) basket.reservation = null;
  basket.dropSelection();
  if (isChangeable) {
    if (basket.date?.id !== date.id) basket.homeDate ??= basket.date;
    basket.date = date;
    basket.package = null;
    basket.reservation = reservation;
    basket.lines = reservation.places.map((place) => ({
      id: place.place_id, words: seatLabel(place), category: place.price_category, concession: place.concession, pool: isArea(place) ? "areas" : "seats",
    }));
  } else {
    basket.items.push({
      title: reservation.package_name ?? reservation.name,
      details: parts.flatMap(({ places }, nth) => [performances[nth], ...tally(places.map(seatLabel))]),
      count: sum(parts.map(({ places }) => places.length)),
      price: sum(parts.flatMap(({ places }) => places.map(({ price }) => price))),
      package: null,
      reservation,
      sale: parts.map(({ id, performance_id: performance }) => ({ performance_id: performance, reservation_id: id })),
    });
  }
  basket.onChange();
}
