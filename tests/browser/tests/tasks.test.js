/** The effort of a seller's most common tasks on a new installation, and the sales of their second day. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { readQr } from "../../../node/pages/assets/door/qr.js";
import { field, fill, follow, group, newEvent, newSeller } from "../src/back-office.js";
import { eventually, newPerson, openBrowser } from "../src/browser.js";
import { install } from "../src/installation.js";
import { api } from "../src/marquee.js";
import { book } from "../src/pages.js";
import { chooseCard } from "../src/paying.js";

/** @import { Locator, Page } from "playwright-core" */

const DAY_MS = 86_400_000;
const PHONE = { width: 390, height: 844 };
/** This city has no daylight saving time. */
const CITY = { city: "Phoenix", zip: "85004", country: "US" };
const SEAT_MAP = {
  price_categories: [{ key: "stalls", name: "Stalls", color: "#2f7d4f" }],
  sections: [{ key: "stalls", name: "Stalls", price_category: "stalls", blocks: [{ rows: "A-F", seats: 10, at: [0, 5] }] }],
};
const nextMonth = new Date(Date.now() + 35 * DAY_MS);
/** Returns the date that is `offset` days after a Sunday in about a month. */
const day = (offset) => new Date(nextMonth.getTime() + (offset - nextMonth.getUTCDay()) * DAY_MS).toISOString().slice(0, 10);

let node, browser, guest;

before(async () => {
  node = await install();
  guest = api(node.url);
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

async function addVenue(seller, kind, halls) {
  const { id } = await seller("POST", "/v1/venues", { name: `Roosevelt ${kind}`, kind, ...CITY });
  for (const name of halls) await seller("POST", `/v1/venues/${id}/halls`, { name, seat_map: SEAT_MAP });
  return id;
}

function assertAtMost(t, effort, limits) {
  t.diagnostic(JSON.stringify(effort));
  for (const [name, limit] of Object.entries(limits)) assert.ok(effort[name] > 0 && effort[name] <= limit, `${effort[name]} ${name}; the limit is ${limit}`);
}

/** Selects one ticket per concession. `best_available` finds only seats. */
async function select(id, concessions) {
  const [area] = (await guest("GET", `/v1/performances/${id}/seats`)).areas;
  if (area) return { areas: concessions.map((concession) => ({ area: area.id, quantity: 1, concession })) };
  return { best_available: { quantity: concessions.length, concessions } };
}

/** Returns an event's public performances, after checking that a guest can hold a ticket for each. */
async function onSale(title) {
  const event = await eventually(`${title} to be listed`, async () => (await guest("GET", "/v1/events")).items.find((item) => item.title === title));
  const { items } = await guest("GET", `/v1/events/${event.id}/performances?limit=100`);
  const performances = await Promise.all(items.map(({ id }) => guest("GET", `/v1/performances/${id}`)));
  for (const { id } of performances) await guest("POST", `/v1/performances/${id}/holds`, await select(id, ["adult"]));
  return performances;
}

const start = (performance) => performance.local_starts_at.slice(0, 16);
const buy = async ({ id }, ...concessions) =>
  book(guest, id, await select(id, concessions), { email: "ada@example.org", name: "Ada" });

/** @type {(page: Page, title: string) => Promise<void>} Opens the seller's page of an event. */
async function manage(page, title) {
  const { items } = await guest("GET", "/v1/events");
  await page.goto(`/organizer/events/${items.find((item) => item.title === title).id}`);
}

/** @type {(page: Page, title: string, width: number, height: number) => Promise<void>} The title runs from edge to edge. */
async function uploadArtwork(page, title, width, height) {
  await manage(page, title);
  await page.getByTestId("event-pictures").click();
  await page.locator(".album[data-ready]").waitFor();
  const dataUrl = await page.evaluate(({ title, width, height }) => {
    const canvas = Object.assign(document.createElement("canvas"), { width, height });
    const context = canvas.getContext("2d");
    context.fillRect(0, 0, width, height);
    Object.assign(context, { fillStyle: "gold", font: `bold ${width / 4}px sans-serif` });
    context.fillText(title.toUpperCase(), 0, height / 2, width);
    return canvas.toDataURL();
  }, { title, width, height });
  const buffer = Buffer.from(dataUrl.split(",")[1], "base64");
  await page.locator("#album-files").setInputFiles({ name: "artwork.png", mimeType: "image/png", buffer });
  await page.locator(".album img[src*='/pictures/']").first().waitFor();
}

/** @type {(page: Page, price: string) => Promise<void>} Saves the adult price of the open event or price list. */
async function changePrice(page, price) {
  await fill(page, { "All categories, Adult": price });
  await follow(page, "Save");
  await follow(page, "Save and apply");
}

/** @type {(sellerPage: Page, title: string) => ReturnType<typeof newPerson>} A buyer finds an event in the storefront, on a phone. */
async function visitEvent(sellerPage, title) {
  await sellerPage.goto("/organizer/storefront");
  const storefront = await sellerPage.getByTestId("storefront-url").getAttribute("href");
  const buyer = await newPerson(browser, node.url, { viewport: PHONE });
  await buyer.page.goto(storefront);
  await follow(buyer.page, title);
  const image = buyer.page.locator(".hero img[srcset]");
  assert.equal(await image.evaluate((element) => getComputedStyle(element).objectFit), "contain", "the artwork is not cropped");
  const [artwork, heading, button] = await Promise.all(
    [image, buyer.page.locator("h1"), buyer.page.getByTestId("get-tickets")].map((element) => element.boundingBox()),
  );
  assert.ok(heading.y >= artwork.y + artwork.height, "the title is not on the artwork");
  assert.ok(button.y + button.height <= PHONE.height, "the way to buy is on the first screen");
  return buyer;
}

/** @param {Page} page a performance's seat map */
async function chooseSeat(page) {
  await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await page.locator("[data-testid=live][data-state=live]").waitFor();
  await page.getByTestId("best-available").getByLabel("Tickets").fill("1");
  await page.getByRole("button", { name: "Find the best seats" }).click();
  await page.getByTestId("proposal").waitFor();
  await page.locator("[data-continue]:visible").click();
}

/** @type {(buyer: Awaited<ReturnType<typeof newPerson>>, total: RegExp, onBooking?: () => Promise<void>) => Promise<void>} */
async function pay({ context, page, wrong }, total, onBooking) {
  await page.waitForURL("**/checkout/**");
  await page.getByLabel("E-mail", { exact: true }).fill("nina@example.org");
  await page.getByLabel("Name").fill("Nina Novak");
  if (await page.locator("#payment").isVisible()) await chooseCard(page);
  assert.match(await page.getByTestId("pay").innerText(), total);
  await page.getByTestId("pay").click();
  await page.locator("[data-testid=order-status][data-status=booked]").waitFor();
  await onBooking?.();
  assert.deepEqual(wrong, []);
  await context.close();
}

/** @type {(sellerPage: Page, name: string, total: RegExp, choose?: (offer: Locator) => Promise<void>) => Promise<string>} Returns the code. */
async function buyCard(sellerPage, name, total, choose) {
  const buyer = await visitEvent(sellerPage, "Nosferatu");
  await buyer.page.getByTestId("menu").click();
  await follow(buyer.page, "Gift cards");
  const offer = buyer.page.getByRole("form", { name, exact: true });
  await choose?.(offer);
  await offer.getByTestId("card-continue").click();
  let code;
  await pay(buyer, total, async () => {
    code = await buyer.page.getByTestId("sold-card-code").innerText();
  });
  return code;
}

/** @type {(performance: {id: string}, code: string) => ReturnType<typeof newPerson>} A buyer chooses a seat and enters a card at checkout. */
async function enterCard({ id }, code) {
  const buyer = await newPerson(browser, node.url, { viewport: PHONE });
  await buyer.page.goto(`/performances/${id}`);
  await chooseSeat(buyer.page);
  await buyer.page.waitForURL("**/checkout/**");
  await buyer.page.locator("#card-box summary").click();
  await buyer.page.getByLabel("Gift card or pass code").fill(code);
  await buyer.page.getByTestId("apply-card").click();
  await buyer.page.getByTestId("applied-card").waitFor();
  return buyer;
}

/** @type {(page: Page, code: string, cash: RegExp) => Promise<void>} Sells one ticket at an open till, for a card and any rest in cash. */
async function redeemAtTill(page, code, cash) {
  const dialog = page.locator("dialog[open]");
  await page.locator("[data-testid=live][data-state=live]").waitFor();
  await page.getByTestId("free").getByText(/[1-9]/).first().waitFor();
  await page.getByRole("button", { name: "1", exact: true }).click();
  await page.getByTestId("basket").locator(".till-line").waitFor();
  await page.getByRole("button", { name: "Gift card or pass" }).click();
  await dialog.getByLabel("Scan or type the code").fill(code);
  await dialog.getByRole("button", { name: "Apply" }).click();
  await page.getByTestId("total").getByText(cash).waitFor();
  await page.getByRole("button", { name: /^(Cash|Redeem)$/ }).click();
  await dialog.getByRole("button", { name: "Sell" }).click();
  await page.getByTestId("last").getByText(/^Receipt /).waitFor();
}

/** @type {(page: Page, name: string, dates: {id: string}[]) => Promise<void>} Fills in the form of a fixed series at $75. */
async function enterSeries(page, name, dates) {
  await page.goto("/organizer/packages");
  await follow(page, "New season ticket");
  await fill(page, { Name: name, "Stalls, Adult": "75" });
  for (const { id } of dates) await page.locator(`input[value=${id}]`).check();
}

/** @type {(page: Page) => Promise<string>} Reads the page's QR code with the door's decoder. */
async function shownCode(page) {
  const side = 400;
  const values = await page.getByTestId("qr").locator("svg").evaluate(async (svg, side) => {
    const image = Object.assign(new Image(), { src: `data:image/svg+xml,${encodeURIComponent(new XMLSerializer().serializeToString(svg))}` });
    await image.decode();
    const context = new OffscreenCanvas(side, side).getContext("2d");
    context.fillStyle = "white";
    context.fillRect(0, 0, side, side);
    context.drawImage(image, 40, 40, side - 80, side - 80);
    return context.getImageData(0, 0, side, side).data.filter((_, index) => index % 4 === 0).join();
  }, side);
  return readQr({ width: side, height: side, values: Float32Array.from(values.split(","), Number) });
}

test("a club publishes a standing night", async (t) => {
  const { seller, page, wrong, effort } = await newSeller(node, browser, "club");
  await follow(page, "Events");
  await newEvent(page, "Without seats");
  await fill(page, {
    Title: "Basement Night", Start: `${day(6)}T22:00`, Name: "The Basement", "Street address": "1 Roosevelt Street", City: CITY.city,
    "Postal code": CITY.zip, Capacity: "250", "General admission, Adult": "15",
  });
  await follow(page, "Publish event");
  assertAtMost(t, await effort(), { forms: 1, submissions: 1, fields: 10 });

  const nights = await onSale("Basement Night");
  assert.deepEqual(nights.map((night) => [start(night), night.venue.name, night.availability.capacity]), [[`${day(6)}T22:00`, "The Basement", 250]]);
  const { total } = await buy(nights[0], "adult", "adult");
  assert.deepEqual([total.amount, total.currency], [3000, "USD"]);

  await t.test("raises the price, and sells after the start", async () => {
    await uploadArtwork(page, "Basement Night", 400, 200);
    // The node's clock cannot be advanced, so the night moves instead.
    const startMs = Date.now() + 3000;
    const [starts_at, on_sale_until] = [startMs, startMs + 3_600_000].map((ms) => new Date(ms).toISOString());
    await seller("POST", `/v1/performances/${nights[0].id}/reschedule`, { starts_at, on_sale_until });
    await manage(page, "Basement Night");
    await follow(page, "Prices and rules");
    await changePrice(page, "20");
    assert.match(await page.getByTestId("current-price").innerText(), /\$20\.00/);
    await eventually("the night to start", async () => Date.now() > startMs);

    const buyer = await visitEvent(page, "Basement Night");
    await follow(buyer.page, "Get tickets");
    await buyer.page.locator("#ticket-form[data-ready]").waitFor();
    await buyer.page.getByLabel(/^Quantity/).fill("1");
    await buyer.page.getByRole("button", { name: "Continue" }).click();
    await pay(buyer, /\$20\b/);
  });
  assert.deepEqual(wrong, []);
});

test("a theater with a hall publishes six performances with two ticket types and tax", async (t) => {
  const { seller, page, wrong, effort } = await newSeller(node, browser, "theater");
  await addVenue(seller, "theater", ["Main stage"]);
  await follow(page, "Events");
  await newEvent(page, "With seats");
  await fill(page, { Title: "Uncle Vanya", "Duration in minutes": "140" });
  await field(page, "Type").selectOption("theatre");
  await follow(page, "Create event");
  await follow(page, "Repeat");
  await fill(page, { "First day": day(4), "Last day": day(13), "Times 1": "19:30" });
  for (const name of ["Thu", "Fri", "Sat"]) await page.getByRole("checkbox", { name }).check();
  await group(page, "Ticket types").getByRole("button", { name: "Add" }).click();
  await fill(page, { "Ticket types 2": "student" });
  await field(page, "Stalls, Adult").click();
  await fill(page, { "Stalls, Student": "20", "Stalls, Adult": "30", "Tax rate \\(%\\)": "10" });
  await field(page, "The amounts that you enter").selectOption({ label: "Exclude tax (net)" });
  await follow(page, "Preview dates");
  await follow(page, "Create all");
  assertAtMost(t, await effort(), { forms: 3, submissions: 3, fields: 20 });

  const run = await onSale("Uncle Vanya");
  assert.deepEqual(run.map(start), [4, 5, 6, 11, 12, 13].map((offset) => `${day(offset)}T19:30`));
  for (const performance of run) {
    const booking = await buy(performance, "adult", "student");
    assert.deepEqual([booking.total.amount, booking.tax.amount], [5500, 500]);
  }

  await t.test("changes the price of the run, and sells at it", async () => {
    await uploadArtwork(page, "Uncle Vanya", 200, 300);
    await manage(page, "Uncle Vanya");
    await follow(page, "Prices and rules");
    await changePrice(page, "40");
    assert.match(await page.getByTestId("current-price").innerText(), /\$44\.00.*\$22\.00.*6.* performances/);

    const buyer = await visitEvent(page, "Uncle Vanya");
    await buyer.page.getByTestId("performance").first().click();
    await chooseSeat(buyer.page);
    await pay(buyer, /\$44\b/);
  });

  await t.test("sells three plays with one payment", async () => {
    for (const [title, offset, fee] of /** @type {const} */ ([["The Seagull", 18, 200], ["Ivanov", 25, 300]])) {
      const event = await seller("POST", "/v1/events", { kind: "theatre", title });
      const terms = { currency: "USD", prices: [{ category: "stalls", amount: 3000 }], fees: [{ name: "Handling", per: "order", amount: fee }] };
      await seller("POST", "/v1/performances", { event_id: event.id, hall_id: run[0].hall.id, starts_at: `${day(offset)}T19:30`, ...terms });
    }
    const buyer = await visitEvent(page, "Uncle Vanya");
    await buyer.page.getByTestId("performance").first().click();
    await chooseSeat(buyer.page);
    for (const [index, title] of ["The Seagull", "Ivanov"].entries()) {
      await buyer.page.waitForURL("**/checkout/**");
      assert.equal(await buyer.page.getByLabel("Name").inputValue(), index === 0 ? "" : "Nina Novak");
      await buyer.page.getByLabel("Name").fill("Nina Novak");
      await follow(buyer.page, "Add another performance");
      await buyer.page.getByTestId("held-reminder").getByRole("timer").waitFor();
      assert.equal(await buyer.page.getByTestId("basket-count").textContent(), String(index + 1));
      await follow(buyer.page, title);
      await follow(buyer.page, "Get tickets");
      await chooseSeat(buyer.page);
    }
    await pay(buyer, /\$107\b/, async () => {
      assert.equal(await buyer.page.getByTestId("purchase-date").count(), 3);
      assert.equal(await buyer.page.getByTestId("purchase-date").filter({ hasText: "Ivanov" }).getByTestId("qr").count(), 1);
    });
  });

  /** Schedules a play on these days. */
  const schedule = async (title, ...offsets) => {
    const event = await seller("POST", "/v1/events", { kind: "theatre", title });
    const terms = { event_id: event.id, hall_id: run[0].hall.id, currency: "USD", prices: [{ category: "stalls", amount: 3000 }] };
    return Promise.all(offsets.map((offset) => seller("POST", "/v1/performances", { ...terms, starts_at: `${day(offset)}T19:30` })));
  };
  let ownSeat;
  await t.test("sells a series, exchanges one date, and scans the other two", async () => {
    const [first, alternative] = await schedule("Three Sisters", 32, 33);
    const later = [...await schedule("The Cherry Orchard", 39), ...await schedule("Platonov", 46)];
    // The map must not propose the best seats, which are sold on the last date.
    await buy(later[1], "adult", "adult");
    await enterSeries(page, "Thursdays", [first, ...later]);
    await follow(page, "Save");

    const buyer = await visitEvent(page, "Uncle Vanya");
    const card = buyer.page.getByTestId("package-card");
    await eventually("the cached storefront to show the series", async () => {
      await follow(buyer.page, "theater");
      return card.isVisible();
    });
    assert.match(await card.innerText(), /\$75.*Save up to 16%/s);
    await follow(buyer.page, "Thursdays");
    await follow(buyer.page, "Choose seats");
    await chooseSeat(buyer.page);
    await pay(buyer, /\$75\b/, async () => {
      const code = await shownCode(buyer.page);
      ownSeat = await buyer.page.locator(".ticket .seat").first().innerText();
      await buyer.page.getByTestId("exchange-link").first().click();
      await buyer.page.locator(`input[value=${alternative.id}]`).check();
      assert.equal(await buyer.page.getByTestId("exchange-other-events").count(), 0);
      await follow(buyer.page, "Find the best seats");
      await buyer.page.getByTestId("pay").click();
      await buyer.page.locator("[data-testid=order-status][data-status=booked]").waitFor();
      const admits = async (code, { id }) => (await seller("POST", "/v1/checkins", { code, performance_ids: [id] })).result === "admitted";
      assert.deepEqual([await admits(code, first), await admits(await shownCode(buyer.page), alternative)], [false, true]);
      for (const date of later) assert.deepEqual([await admits(code, date), await admits(code, date)], [true, false]);
    });
  });

  await t.test("renews the series from its link, in one page", async () => {
    await enterSeries(page, "Next Thursdays", [...await schedule("The Bear", 200), ...await schedule("The Proposal", 207), ...await schedule("The Wedding", 214)]);
    await field(page, "Keep seats for subscribers of").selectOption({ label: "Thursdays" });
    await fill(page, { "Renewal deadline": `${day(100)}T18:00` });
    await follow(page, "Save");
    // This installation sends no e-mail, so the test builds the e-mail's link from the list.
    const link = await page.getByTestId("renewal-link").getAttribute("href");
    const buyer = await newPerson(browser, node.url, { viewport: PHONE });
    await buyer.page.goto(`${link}&pay=yes`);
    assert.equal(await buyer.page.getByLabel("Name").inputValue(), "Nina Novak");
    await pay(buyer, /\$75\b/, async () => assert.equal(await buyer.page.locator(".ticket .seat").first().innerText(), ownSeat));
    await page.reload();
    assert.equal(await page.getByTestId("count-renewed").innerText(), "1");
  });
  assert.deepEqual(wrong, []);
});

test("a cinema with its films and price lists", async (t) => {
  const { seller, page, wrong, effort } = await newSeller(node, browser, "cinema");
  const screens = { "Screen 1": "Metropolis", "Screen 2": "Nosferatu", "Screen 3": "Sunrise" };
  const venue = await addVenue(seller, "cinema", Object.keys(screens));
  for (const title of Object.values(screens)) await seller("POST", "/v1/events", { kind: "movie", title, duration_min: 100 });
  for (const [name, from, until, amount] of [["Matinee", "06:00", "17:00", 800], ["Evening", "17:00", "06:00", 1200]]) {
    const terms = { currency: "USD", prices: [{ amount }], fees: [{ name: "Booking fee", per: "ticket", amount: 150 }] };
    await seller("POST", "/v1/price-lists", { name, conditions: { time: { from, until } }, terms });
  }
  const assertProgram = async (days) => {
    for (const [screen, title] of Object.entries(screens)) {
      const shows = await onSale(title);
      const expected = Array.from({ length: days }, (_, nth) => [`${screen} ${day(5 + nth)}T14:00`, `${screen} ${day(5 + nth)}T20:00`]);
      assert.deepEqual(shows.map((show) => `${show.hall.name} ${start(show)}`), expected.flat());
      assert.equal((await buy(shows.at(-2), "adult")).total.amount, 950);
      assert.equal((await buy(shows.at(-1), "adult")).total.amount, 1350);
    }
  };

  await t.test("plans a week on three screens", async (t) => {
    await follow(page, "Calendar");
    await fill(page, { "Week starts on": day(5) });
    await follow(page, "Show");
    for (const box of await group(page, "Days").getByRole("checkbox").all()) await box.check();
    for (const [screen, title] of Object.entries(screens)) {
      await field(page, "Film or event").selectOption({ label: `${title} · 100 min` });
      await field(page, "Hall").selectOption({ label: screen });
      await group(page, "Times").getByRole("button", { name: "Add" }).click();
      await fill(page, { "Times 1": "14:00", "Times 2": "20:00" });
      await follow(page, "Add as drafts");
    }
    await follow(page, "Publish this week");
    assertAtMost(t, await effort(), { pages: 1 });
    await assertProgram(7);
  });

  await t.test("repeats that week", async (t) => {
    await follow(page, "Copy to next week");
    await follow(page, "Publish this week");
    assertAtMost(t, await effort(), { clicks: 3 });
    await assertProgram(14);
  });

  await t.test("adds a late show to Friday, and sells it at Friday's new price", async () => {
    await page.goto(`/organizer/calendar?from=${day(5)}`);
    await page.locator("summary", { hasText: "Add performances" }).click();
    for (const [nth, box] of (await group(page, "Days").getByRole("checkbox").all()).entries()) await box.setChecked(nth === 0);
    await field(page, "Film or event").selectOption({ label: "Nosferatu · 100 min" });
    await field(page, "Hall").selectOption({ label: "Screen 2" });
    await fill(page, { "Times 1": "00:30" });
    await follow(page, "Add as drafts");
    await follow(page, "Publish this week");
    await uploadArtwork(page, "Nosferatu", 240, 240);
    await page.goto("/organizer/price-lists/new");
    await page.locator("#field-name").fill("Friday");
    for (const name of ["Apply automatically", "Fri"]) await page.getByRole("checkbox", { name }).check();
    await changePrice(page, "16");

    const buyer = await visitEvent(page, "Nosferatu");
    const storefront = await buyer.page.getByTestId("brand").getAttribute("href");
    await buyer.page.goto(`${storefront}/timetable?day=${day(5)}`);
    await buyer.page.getByTestId("performance").filter({ hasText: /night from .*Fri.* to .*Sat/ }).click();
    await chooseSeat(buyer.page);
    await pay(buyer, /\$16\b/);
  });

  // The till starts with the first performance, which is on Friday and costs $16.
  const office = await seller("GET", `/v1/offices/${venue}`);
  const saturday = (await onSale("Sunrise")).find((show) => start(show) === `${day(6)}T20:00`);
  const remaining = async (code) => {
    await page.goto(`/venues/${venue}/balance`);
    await fill(page, { "Gift card or pass code": code });
    await follow(page, "Check balance");
    return page.getByTestId("card-left").innerText();
  };

  await t.test("sells a gift card, which is spent online and at the till, and refunds to it", async () => {
    await page.goto("/organizer/gift-cards");
    await follow(page, "Set up sales");
    await follow(page, "Save");
    const code = await buyCard(page, "Gift card", /\$20\b/, async (offer) => {
      await offer.getByText("Other", { exact: true }).click();
      await offer.getByRole("textbox", { name: "Amount" }).fill("20");
      await offer.getByLabel("Message").fill("Happy birthday, Tom!");
    });
    const recipient = await enterCard(saturday, code);
    await pay(recipient, /pay with gift card/);
    assert.equal(await remaining(code), "$6.50");

    await page.goto(`/till?office=${office.id}`);
    await page.getByRole("button", { name: "Till 1" }).click();
    await page.getByLabel("Float").fill("100");
    await page.keyboard.press("Enter");
    await redeemAtTill(page, code, /\$9\.50/);
    assert.match(await remaining(code), /^\$0(\.00)?$/);

    await page.goto(`/organizer/orders/${recipient.page.url().match(/bookings\/(\w+)/)[1]}/refund`);
    await page.getByLabel("Reason").fill("Tom is ill");
    await follow(page, "Review refund");
    await Promise.all([page.waitForEvent("load"), page.getByTestId("refund-confirm").click()]);
    assert.equal(await remaining(code), "$13.50");
  });

  await t.test("sells a pass, which is used online and at the till", async () => {
    await page.goto(`/organizer/venues/${venue}/card-products`);
    await follow(page, "Add a gift card or pass");
    await fill(page, { "Price per visit": "9", "Covers tickets up to": "12" });
    await follow(page, "Save");
    const code = await buyCard(page, "Pass", /\$90\b/);
    // The pass covers neither the booking fee nor Friday's higher price.
    await pay(await enterCard(saturday, code), /\$1\.50/);
    await page.goto(`/till?office=${office.id}`);
    await redeemAtTill(page, code, /\$4\b/);
    assert.equal(await remaining(code), "8 visits");
  });
  assert.deepEqual(wrong, []);
});
