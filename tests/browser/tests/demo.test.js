/** The terms, the clerk and the booking that `marquee demo` adds to its catalog. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { eventually, newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signedIn } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

let node, browser, organizer;

before(async () => {
  ({ node, browser } = await openHouse({ empty: false, history: true, onSale: false }));
  organizer = await signedIn(node, "organizer");
});

after(closeHouse);

const performancePath = async (word) => `/v1/performances/${(await organizer("GET", `/v1/events?q=${word}`)).items[0].next_performance.id}`;

test("the cinema inherits its prices from two lists, and exchanges from the organization", async () => {
  const { items: lists } = await organizer("GET", "/v1/price-lists");
  for (const [film, name, amount] of [["dragons", "Matinee", 1050], ["orbit", "Evening", 1450]]) {
    const resolved = await organizer("GET", `${await performancePath(film)}/terms`);
    const price = resolved.prices.find(({ category, concession }) => category === "standard" && concession === "adult");
    assert.equal(resolved.applied_price_list, lists.find((list) => list.name === name).id);
    assert.deepEqual([price.amount, price.source, resolved.overrides], [amount, "price_list", {}]);
    assert.deepEqual([resolved.terms.allows_exchange, resolved.outdated], [true, false]);
  }
});

test("the standing night has a tier by quantity and an add-on with stock", async () => {
  const path = await performancePath("halcyon");
  await eventually("the event's terms", async () => !(await organizer("GET", `${path}/terms`)).outdated);
  const night = await organizer("GET", path);
  assert.deepEqual([night.tiers[0].quantity, night.add_ons[0].stock, night.all_in_prices[0].amount], [10, 8, 2400]);
});

test("the museum opens today and has an admission window, and the club withholds tickets", async () => {
  const ownerApi = (name) => signedIn({ ...node, login: () => ({ ...node.login("organizer"), email: `${name}@marquee.example` }) }, name);
  const slot = await organizer("GET", await performancePath("keepers"));
  const museum = await ownerApi("museum");
  const rules = await museum("GET", `/v1/offices/${slot.venue.id}/rules?performance_id=${slot.id}`);
  assert.deepEqual([rules.opens_minutes_before, rules.closes_minutes_after], [15, 30]);
  // The longest gap is from 14:30 to 11:00, on a night when the clocks go back.
  assert.ok(Date.parse(slot.starts_at) - Date.now() < 22 * 3_600_000, `the next slot is at ${slot.starts_at}`);
  const { availability } = await organizer("GET", await performancePath("pressure"));
  assert.equal(availability.free, 250 - 30);
});

test("the search of the three sellers' marketplace finds gift cards and season tickets", async () => {
  for (const [words, name] of [["gift+card", "Grand Lake Theatre"], ["season+tickets", "Masterworks Series"]]) {
    assert.match(await (await fetch(`${node.url}/search?q=${words}`)).text(), new RegExp(`data-testid="(gift-card-result|package-card)"[^]*${name}`));
  }
});

test("the box office login leads to the cinema's till", async () => {
  const { page } = await newPerson(browser, node.url);
  await signInAs(page, node, "box_office");
  await page.waitForURL(/\/till\?office=/);
  await page.getByText("Grand Lake Theatre").first().waitFor();
});

test("the customer has a booking that the gateway can refund, and support has her question", async () => {
  const customer = await signedIn(node, "customer");
  const path = `/v1/bookings/${(await customer("GET", "/v1/accounts/me/bookings")).items[0].id}`;
  await eventually("the payment", async () => (await customer("GET", path)).status === "booked");
  await customer("POST", `${path}/cancellation`, {});
  await eventually("the refund", async () => (await customer("GET", path)).refunds[0].status === "settled");

  const { page } = await newPerson(browser, node.url);
  await signInAs(page, node, "support");
  await page.goto("/support");
  await page.getByText("Can I return one ticket?").waitFor();
});

test("saving an imported or a list-priced event's prices unchanged changes nothing", async () => {
  const { page } = await newPerson(browser, node.url);
  await signInAs(page, node, "organizer");
  for (const word of ["starlight", "planets", "orbit", "swan"]) {
    const [event] = (await organizer("GET", `/v1/events?q=${word}`)).items;
    const read = () => Promise.all([`events/${event.id}`, `performances/${event.next_performance.id}`].map(async (path) => {
      const { terms, price_list: list } = await organizer("GET", `/v1/${path}/terms`);
      return { terms, list };
    }));
    const stored = await read();
    await page.goto(`/organizer/events/${event.id}/terms`);
    assert.match(await page.locator(".price-grid input:visible").first().inputValue(), /\d/, word);
    await page.getByTestId("rules-form-save").click();
    await page.waitForURL(/saved=yes$/);
    assert.deepEqual(await read(), stored, word);
  }
});
