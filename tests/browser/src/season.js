/** The demo's season tickets, for audits and pictures. */

import assert from "node:assert/strict";

import { eventually } from "./browser.js";
import { api } from "./marquee.js";

const SUBSCRIBERS = ["Ada Abbott,ada@example.org", "Ada Abbott,ada@example.org", "Ben Brooks,", "Chloe Chen,chloe@example.org"];
const WEEK_MS = 7 * 86_400_000;

/**
 * Gives the series a renewal period and subscribers. Returns the packages' ids, one renewal link, and the
 * paths of a subscriber's order and of an imported subscriber's page.
 * @param {Awaited<ReturnType<typeof import("./marquee.js").startMarquee>>} node
 */
export async function openRenewals(node) {
  const { email, password } = node.login("organizer");
  const { access_token: token } = await api(node.url)("POST", "/v1/sessions", { email, password });
  const organizer = api(node.url, token);
  const venue = (await organizer("GET", "/v1/venues?limit=200")).items.find(({ name }) => name === "Symphony Hall");
  const { items } = await organizer("GET", `/v1/venues/${venue.id}/packages`);
  const [series, choice] = ["Masterworks Series", "Pick Three"].map((name) => items.find(({ definition }) => definition.name === name));
  const until = `${new Date(Date.now() + WEEK_MS).toISOString().slice(0, 10)}T22:00:00Z`;
  await organizer("PUT", `/v1/packages/${series.id}`, { ...series.definition, renewal: { until } });

  const { seats } = await organizer("GET", `/v1/performances/${series.remaining_performance_ids[0]}/seats`);
  const rows = SUBSCRIBERS.map((person, nth) => [person, seats[nth].section, seats[nth].row, seats[nth].number]);
  const imported = await fetch(`${node.url}/v1/packages/${series.id}/subscriber-imports`, {
    method: "POST", headers: { authorization: `Bearer ${token}` }, body: ["Name,E-mail,Section,Row,Seat", ...rows].join("\n"),
  });
  assert.ok(imported.ok, await imported.text());
  const list = await fetch(`${node.url}/organizer/packages/${series.id}/renewals`, { headers: { cookie: `marquee_access=${token}` } });
  const html = await list.text();
  const [link] = html.match(/\/packages\/\w+\/renewal\?[^"]+/);
  const [subscriber] = html.match(/\/organizer\/packages\/\w+\/renewals\/\w+\/customer/);

  const guest = api(node.url);
  const performances = [{ performance_id: series.remaining_performance_ids[0], selection: { best_available: { quantity: 2 } } }];
  const { holds } = await guest("POST", `/v1/packages/${series.id}/holds`, { performances });
  const { id } = await guest("POST", "/v1/purchases", {
    holds: holds.map((hold) => ({ hold_id: hold.id, hold_token: hold.token })), name: "Dev Desai", email: "dev@example.org", payment: { method: "card_ok" },
  });
  await eventually("the season ticket to be booked", async () => (await organizer("GET", `/v1/bookings/${id}`)).status === "booked");
  const order = `/organizer/orders/${id}`;
  return { series: series.id, choice: choice.id, link, order, subscriber };
}
