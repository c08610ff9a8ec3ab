/** The waiting room on a phone. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { eventually, newPerson, seatBox } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api, putOnSale, signedIn } from "../src/marquee.js";
import { chooseCard } from "../src/paying.js";

const PHONE = { viewport: { width: 360, height: 740 }, hasTouch: true };

let node, browser, organizer;

before(async () => {
  ({ node, browser } = await openHouse({ onSale: false }));
  organizer = await signedIn(node, "organizer");
});

after(closeHouse);

/** Schedules a paused room for a performance that is on sale, and lets a new visitor join it. */
async function joinPausedRoom(performance, options = {}) {
  const room = `/v1/performances/${performance}/waiting-room`;
  await organizer("PUT", room, { require_account: false });
  await organizer("PATCH", room, { paused: true });
  const person = await newPerson(browser, node.url, { ...PHONE, ...options });
  await person.page.goto(`/performances/${performance}`);
  await person.page.getByTestId("room-join").click();
  await person.page.getByTestId("room-joined").waitFor();
  return { ...person, room };
}

test("a visitor queues, is admitted and buys a ticket", async () => {
  const { performance } = await putOnSale(organizer);
  const { page, context, wrong, room } = await joinPausedRoom(performance);
  await organizer("PATCH", room, { message: "We start shortly." });
  await page.getByTestId("room-announcements").getByText("We start shortly.").waitFor({ state: "attached" });
  await page.reload();
  await page.getByTestId("room-position").getByText("1", { exact: true }).waitFor();
  assert.deepEqual(await violations(page), []);

  await organizer("PATCH", room, { paused: false });
  await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await (await seatBox(page, "Stalls", "C", 1)).check();
  await page.locator(".basket-float [data-continue]").click();
  await page.waitForURL("**/checkout/**");
  await page.getByLabel("E-mail", { exact: true }).fill("ada@example.org");
  await page.getByLabel("Name").fill("Ada");
  await chooseCard(page);
  await page.getByTestId("pay").click();
  await page.locator("[data-testid=order-status][data-status=booked]").waitFor();
  assert.deepEqual(wrong, []);
  await context.close();
});

test("without JavaScript, reloading can be stopped and the pass still arrives", async () => {
  const { performance } = await putOnSale(organizer);
  const { page, context, room } = await joinPausedRoom(performance, { javaScriptEnabled: false });
  const refresh = /http-equiv="refresh"/;
  assert.match(await (await context.request.get(page.url())).text(), refresh);
  const manual = await page.goto(await page.locator("a[href$='manual=yes']").getAttribute("href"));
  assert.doesNotMatch(await manual.text(), refresh);
  await organizer("PATCH", room, { paused: false });
  await eventually("admission", async () => {
    await page.reload();
    return !page.url().includes("/queue");
  });
  await page.getByRole("button", { name: "Find the best seats" }).click();
  await page.waitForURL("**/checkout/**");
  await context.close();
});

test("a waiting visitor learns of a sell-out without reloading", async () => {
  const { venue, event } = await putOnSale(organizer);
  const hall = await organizer("POST", `/v1/venues/${venue}/halls`, {
    name: "Studio",
    seat_map: {
      price_categories: [{ key: "all", name: "All", color: "#8e5bd0" }],
      sections: [{ key: "floor", name: "Floor", price_category: "all", blocks: [{ rows: "A", seats: 2, at: [0, 5] }] }],
    },
  });
  const { id } = await organizer("POST", "/v1/performances", {
    event_id: event, hall_id: hall.id, starts_at: "2099-05-02T19:30", currency: "USD", prices: [{ category: "all", amount: 1000 }],
  });
  const buyer = api(node.url);
  const hold = await buyer("POST", `/v1/performances/${id}/holds`, { best_available: { quantity: 2 } });
  const { page, context } = await joinPausedRoom(id);
  await buyer("POST", "/v1/bookings", { hold_id: hold.id, hold_token: hold.token, email: "ben@example.org", name: "Ben", payment: { method: "card_ok" } });
  await page.getByTestId("room-announcements").getByText("Sold out").waitFor({ state: "attached" });
  assert.equal(await page.getByTestId("room-joined").isVisible(), false);
  await context.close();
});

test("the prices and the sold-out categories follow the sale", async () => {
  const { venue, event } = await putOnSale(organizer);
  const keys = ["stalls", "balcony"];
  const hall = await organizer("POST", `/v1/venues/${venue}/halls`, {
    name: "Studio",
    seat_map: {
      price_categories: [{ key: "stalls", name: "Stalls", color: "#8e5bd0" }, { key: "balcony", name: "Balcony", color: "#2f6fed" }],
      sections: keys.map((key, index) => ({ key, name: key, price_category: key, blocks: [{ rows: "A", seats: 2, at: [0, 5 + 3 * index] }] })),
    },
  });
  const prices = [{ category: "stalls", amount: 9000 }, { category: "balcony", amount: 1000 }];
  const { id } = await organizer("POST", "/v1/performances", { event_id: event, hall_id: hall.id, starts_at: "2099-05-02T19:30", currency: "USD", prices });
  const { seats } = await organizer("GET", `/v1/performances/${id}/seats`);
  const { page, context, wrong } = await joinPausedRoom(id);
  assert.equal(await page.getByTestId("room-prices").innerText(), "$10.00 – $90.00");
  await organizer("POST", `/v1/performances/${id}/kills`, { seats: seats.slice(2).map((seat) => seat.id), reason: "Camera" });
  await page.getByTestId("room-categories").getByText("Balcony").waitFor();
  assert.equal(await page.getByTestId("room-prices").innerText(), "$90.00");
  assert.deepEqual(await violations(page), []);
  assert.deepEqual(wrong, []);
  await context.close();
});
