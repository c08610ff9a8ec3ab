/** A museum's till: quantities, many time slots, and a school's invoice. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signedIn } from "../src/marquee.js";

const SLOTS = ["2099-01-20T10:00", "2099-01-20T10:30", "2099-03-18T10:00", "2099-03-19T10:00"];

let clerk, page, organizer;
const slots = [];

before(async () => {
  const { node, browser } = await openHouse({ onSale: false });
  organizer = await signedIn(node, "organizer");
  const venue = await organizer("POST", "/v1/venues", { name: "Museum", kind: "other", city: "Chicago", country: "US", time_zone: "America/Chicago" });
  const areas = [{ key: "all", name: "Galleries", capacity: 40, outline: [[0, 0], [9, 0], [9, 9]] }];
  const hall = await organizer("POST", `/v1/venues/${venue.id}/halls`, {
    name: "Galleries", seat_map: { price_categories: [{ key: "all", name: "Admission", color: "#2f7d4f" }], sections: [{ key: "all", name: "Galleries", price_category: "all", areas }] },
  });
  const event = await organizer("POST", "/v1/events", { kind: "other", title: "Collection", duration_min: 30 });
  const prices = [{ category: "all", amount: 1800 }, { category: "all", concession: "child", amount: 500 }];
  for (const start of SLOTS) {
    slots.push(await organizer("POST", "/v1/performances", { event_id: event.id, hall_id: hall.id, starts_at: start, currency: "USD", concessions: ["adult", "child"], prices }));
  }
  const office = await organizer("GET", `/v1/offices/${venue.id}`);
  await organizer("POST", `/v1/offices/${office.id}/members`, { name: "Ada", duty: "clerk", password: "eleven green curtains" });
  clerk = await newPerson(browser, node.url);
  page = clerk.page;
  await page.goto(`/till?office=${office.id}`);
  await page.getByLabel("Name").fill("Ada");
  await page.getByLabel("Password").fill("eleven green curtains");
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Till 1" }).click();
  await page.getByLabel("Float").fill("0");
  await page.keyboard.press("Enter");
});

after(closeHouse);

const top = () => page.locator("dialog[open]").last();
const press = (within, name) => within.getByRole("button", { name, exact: true }).first().click();
const type = (keys) => page.keyboard.type(keys, { delay: 60 });
const shows = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor();
const quantity = (kind) => page.getByRole("spinbutton", { name: kind });

async function selling(start) {
  await shows(page.locator(".till-seating > button"), start);
  await page.locator("[data-testid=live][data-state=live]").waitFor();
}

async function ring(act) {
  const [response] = await Promise.all([page.waitForResponse("**/trades"), act()]);
  const receipt = await response.json();
  assert.equal(response.status(), 201, receipt.detail);
  await shows(page.getByTestId("last"), `Receipt ${receipt.number} `);
  return receipt;
}

test("a school is invoiced for another day, and the till returns to the next slot", async () => {
  await selling("Jan 20, 2099, 10:00");
  await page.locator(".till-seating > button").click();
  await top().getByLabel("Date", { exact: true }).fill("2099-03-18");
  assert.deepEqual(await violations(page), []);
  await top().getByRole("button", { name: "40 left" }).click();
  await selling("Mar 18");
  await quantity("Child").fill("30");
  await quantity("Adult").fill("2");
  await shows(page.getByTestId("basket"), "30 × Child");
  assert.equal(await page.getByTestId("count").innerText(), "32 tickets");
  assert.doesNotMatch(await page.locator("main").innerText(), /seat/i);
  assert.deepEqual(await violations(page), []);
  await press(page, "Invoice");
  await top().getByLabel("Bill to").fill("Elm School, 1 Elm Street");
  const { amount, sold } = await ring(() => press(top(), "Sell"));
  assert.deepEqual([amount, sold.performance_id, sold.places.length], [18_600, slots[2].id, 32]);
  await selling("Jan 20, 2099, 10:00");

  await page.locator(".till-seating > button").click();
  await top().getByLabel("Date", { exact: true }).fill("2099-03-19");
  await top().getByTestId("dates").getByRole("button").first().click();
  await selling("Mar 19");
  await quantity("Adult").fill("1");
  await shows(page.getByTestId("basket"), "1 × Adult");
  await page.locator(".till-basket").getByRole("button", { name: "Clear" }).click();
  await selling("Jan 20, 2099, 10:00");
});

test("the unpaid invoice moves to another date", async () => {
  await type("selm\n");
  await page.locator("[data-testid=found] button:focus").press("Enter");
  await press(top(), "Change date");
  await type("March 19\n");
  await shows(page.getByTestId("count"), "32 tickets");
  await press(page, "Invoice");
  assert.equal(await top().getByLabel("Bill to").inputValue(), "Elm School, 1 Elm Street");
  const { amount, sold, returned, booking } = await ring(() => press(top(), "Confirm"));
  assert.deepEqual([amount, sold.performance_id, returned.places.length, booking.invoice_due], [0, slots[3].id, 32, 18_600]);
});

test("a quantity stops at the free tickets, and a full slot is marked", async () => {
  await type("d3/19\n");
  await selling("Mar 19");
  await type("t9");
  await shows(page, "Tickets available for this sale: 8 of 9");
  assert.equal((await ring(() => type("\n\n"))).sold.places.length, 8);
  await type("d3/19");
  await shows(top(), "Sold out");
  await page.keyboard.press("Enter");
  await page.reload();
  await selling("Jan 20, 2099, 10:00");
});

test("an idle till advances to the next slot", async () => {
  await type("2");
  await page.getByRole("button", { name: "One more: Child" }).click();
  await shows(page.getByTestId("count"), "3 tickets");
  await page.evaluate((startMs) => (Date.now = () => startMs + 60_000), Date.parse(slots[1].starts_at));
  await page.waitForResponse(/\/v1\/tills\/\w+$/);
  assert.equal((await ring(() => type("\n\n"))).sold.performance_id, slots[0].id);
  await selling("Jan 20, 2099, 10:30");
  assert.deepEqual(clerk.wrong, []);
});
