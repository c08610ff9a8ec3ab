/** A guest on a phone exchanges a ticket, and a party of four gets seats from the waiting list. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";

import { violations } from "../src/axe.js";
import { newPerson, openBrowser, seatBox } from "../src/browser.js";
import { api, putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { chooseCard } from "../src/paying.js";

/** @typedef {import("playwright-core").Page} Page */

const SCREENSHOTS = fileURLToPath(new URL("../../output/changing-plans", import.meta.url));
const PHONE = { width: 390, height: 844 };

/** @type {Awaited<ReturnType<typeof startMarquee>>} */
let node;
/** @type {import("playwright-core").Browser} */
let browser;
/** @type {Awaited<ReturnType<typeof signedIn>>} */
let organizer;
/** @type {Awaited<ReturnType<typeof putOnSale>>} */
let stage;

before(async () => {
  node = await startMarquee({ empty: true });
  browser = await openBrowser();
  organizer = await signedIn(node, "organizer");
  stage = await putOnSale(organizer);
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/**
 * Saves a light and a dark screenshot, and checks the page's width and accessibility.
 * @param {Page} page
 * @param {string} name
 */
async function inspect(page, name) {
  await page.waitForLoadState();
  for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-${colorScheme}.png`), fullPage: true });
  }
  assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= PHONE.width, name);
  assert.deepEqual(await violations(page), [], name);
}

/**
 * Books the best seats as a guest.
 * @param {string} event
 * @param {string} performance
 * @param {number} quantity
 */
function book(event, performance, quantity) {
  const body = { performance_id: performance, best_available: { quantity }, payment: { method: "card_ok" }, email: "ada@example.com", name: "Ada" };
  return api(node.url)("POST", `/v1/events/${event}/bookings`, body, { prefer: "wait=30" });
}

/**
 * Waits for an e-mail and returns its first link.
 * @param {string} subject
 */
async function emailedLink(subject) {
  const { context, page } = await newPerson(browser, node.url);
  await page.goto(node.mail);
  const email = page.locator("article", { has: page.getByRole("heading", { name: subject }) }).first();
  const link = await email.getByRole("link", { name: /^http/ }).first().getAttribute("href");
  await context.close();
  return link ?? "";
}

test("a guest exchanges a ticket for another date and pays the difference", async () => {
  /**
   * @param {string} starts_at
   * @param {number} amount
   */
  const schedule = (starts_at, amount) => organizer("POST", "/v1/performances", {
    event_id: stage.event, hall_id: stage.hall, starts_at, currency: "USD", allows_exchange: true,
    prices: ["front", "rear"].map((category) => ({ category, amount })),
  });
  const first = await schedule("2099-06-01T19:30", 4000);
  const second = await schedule("2099-06-02T19:30", 4500);
  const old = await book(stage.event, first.id, 1);
  const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE });
  await page.goto(`/bookings/${old.id}?key=${old.token}`);
  await page.getByTestId("exchange-link").click();
  await page.locator(`input[value="${second.id}"]`).check();
  await inspect(page, "exchange-form");
  await page.getByTestId("exchange-best").click();
  await page.getByTestId("exchange-difference").filter({ hasText: "You pay $5.00" }).waitFor();

  await page.getByTestId("release").click();
  await page.locator(`input[value="${second.id}"]`).check();
  await page.getByTestId("exchange-map").click();
  await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await (await seatBox(page, "Circle", "B", 3)).check();
  await inspect(page, "exchange-seats");
  await page.locator("[data-continue]:visible").last().click();
  await page.getByTestId("exchange-review").filter({ hasText: "Circle" }).waitFor();
  await chooseCard(page);
  await inspect(page, "exchange-review");
  assert.match(await page.getByTestId("pay").innerText(), /\$5\.00/);
  await page.getByTestId("pay").click();
  await page.getByTestId("qr").waitFor();
  assert.match(await page.getByTestId("exchange-credit").first().innerText(), /\$40\.00/);
  await inspect(page, "exchange-new-booking");

  const other = await newPerson(browser, node.url, { viewport: PHONE });
  await other.page.goto(`/bookings/${old.id}?key=${old.token}`);
  assert.equal(await other.page.getByTestId("order-status").getAttribute("data-status"), "booked");
  assert.equal(await other.page.getByTestId("ended-items").getByTestId("purchase-date").getAttribute("data-state"), "exchanged");
  await inspect(other.page, "exchange-old-booking");
  await other.page.getByTestId("qr").waitFor();
  assert.deepEqual([...wrong, ...other.wrong], []);
  await Promise.all([context.close(), other.context.close()]);
});

test("a party of four is offered the seats of a canceled booking and buys them", async () => {
  const hall = await organizer("POST", `/v1/venues/${stage.venue}/halls`, {
    name: "Salon",
    seat_map: {
      price_categories: [{ key: "front", name: "Front", color: "#8e5bd0" }],
      sections: [{ key: "salon", name: "Salon", price_category: "front", blocks: [{ rows: "A", seats: 4, at: [0, 5] }] }],
    },
  });
  const event = await organizer("POST", "/v1/events", { kind: "theatre", title: "The Quartet", waitlist_offers: true });
  const performance = await organizer("POST", "/v1/performances", {
    event_id: event.id, hall_id: hall.id, starts_at: "2099-07-01T19:30", currency: "USD", prices: [{ category: "front", amount: 3000 }],
  });
  const booking = await book(event.id, performance.id, 4);
  const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE });
  await page.goto(`/performances/${performance.id}`);
  await page.getByLabel("Number of people").fill("4");
  await page.getByTestId("waitlist").getByLabel("E-mail").fill("bob@example.com");
  await inspect(page, "waitlist-form");
  await page.getByTestId("waitlist-join").click();
  await page.getByTestId("waitlist-page").waitFor();
  await page.goto(await emailedLink("Confirm your place on the waiting list"));
  await page.getByTestId("waitlist-submit").click();
  await page.getByRole("heading", { name: "You are on the waiting list" }).waitFor();

  await organizer("POST", `/v1/bookings/${booking.id}/cancellation`, {});
  await page.goto(await emailedLink("Tickets are held for you"));
  await page.waitForURL("**/checkout/**");
  await page.getByLabel("E-mail", { exact: true }).fill("bob@example.com");
  await page.getByLabel("Name", { exact: true }).fill("Bob Baker");
  await chooseCard(page);
  assert.match(await page.getByTestId("countdown").innerText(), /^1[12]:\d\d:\d\d$/);
  await inspect(page, "waitlist-checkout");
  await page.getByTestId("pay").click();
  await page.getByTestId("qr").nth(3).waitFor();
  assert.deepEqual(wrong, []);
  await context.close();
});
