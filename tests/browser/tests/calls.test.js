/** A clerk answers calls, starting from the search box of the till or the back office. */

import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { eventually, newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api, signedIn } from "../src/marquee.js";
import { book, signInAs } from "../src/pages.js";
import { chooseCard } from "../src/paying.js";

/** @import { Locator, Page } from "playwright-core" */

const PASSWORD = "eleven green curtains";
const ONE_SEAT = { best_available: { quantity: 1 } };

let node, browser, stage, organizer, friday, saturday, trades, till, desk, people;

const top = () => till.locator("dialog[open]").last();
/** @param {Page | Locator} within @param {string} name */
const press = (within, name) => within.getByRole("button", { name, exact: true }).first().click();
/** @param {Page | Locator} within @param {string | RegExp} text */
const shows = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor();

before(async () => {
  const house = await openHouse();
  ({ node, browser, stage } = house);
  organizer = await signedIn(node, "organizer");
  const event = await organizer("POST", "/v1/events", { kind: "theatre", title: "Our Town" });
  const offer = (/** @type {string} */ start) => organizer("POST", "/v1/performances", {
    event_id: event.id, hall_id: house.stage.hall, starts_at: start, currency: "USD",
    prices: ["front", "rear"].map((category) => ({ category, amount: 3000 })),
    add_ons: [{ key: "dinner", name: "Dinner", amount: 4000, max_per_order: 2 }],
  });
  friday = await offer("2099-01-02T19:30");
  saturday = await offer("2099-01-03T19:30");
  const office = await organizer("GET", `/v1/offices/${house.stage.venue}`);
  trades = `/v1/tills/${office.tills[0].id}/trades`;
  await organizer("POST", `/v1/offices/${office.id}/members`, { name: "Ada", duty: "clerk", password: PASSWORD });

  people = [await newPerson(browser, node.url), await newPerson(browser, node.url)];
  [till, desk] = people.map(({ page }) => page);
  await signInAs(desk, node, "organizer");
  await desk.goto("/organizer");
  await till.goto(`/till?office=${office.id}`);
  await till.getByLabel("Name").fill("Ada");
  await till.getByLabel("Password").fill(PASSWORD);
  await till.keyboard.press("Enter");
  await till.getByRole("button", { name: "Till 1" }).click();
  await till.getByLabel("Float").fill("100");
  await till.locator("[name=increment]").fill("0.05");
  await till.keyboard.press("Enter");
  await till.locator("[data-testid=live][data-state=live]").waitFor();
});

afterEach(() => assert.deepEqual(people.flatMap(({ wrong }) => wrong), []));
after(closeHouse);

/** Opens the first booking that the till finds. @param {string} text */
async function findAtTill(text) {
  await searchAtTill(text);
  await top().getByTestId("found").locator("button:focus").click();
}

/** Searches at the till, and leaves the results open. @param {string} text */
async function searchAtTill(text) {
  await press(till, "Find booking");
  await top().locator("[name=q]").fill(text);
  await till.keyboard.press("Enter");
}

/** Waits for an e-mail, and returns its text. @param {string} recipient @param {RegExp} subject */
function emailTo(recipient, subject) {
  return eventually(`${subject} for ${recipient}`, async () => {
    const messages = await (await fetch(`${node.mail}/messages`)).json();
    return messages.find((message) => message.to.includes(recipient) && subject.test(message.subject))?.text;
  });
}

/** Pays the link that was sent to a caller, and returns their page. @param {string} recipient @param {string} title */
async function payLink(recipient, title) {
  const { page: caller } = await newPerson(browser, node.url);
  await caller.goto((await emailTo(recipient, new RegExp(`^Pay for your tickets: ${title}`))).match(/http\S+\/checkout\/\S+/)[0]);
  await chooseCard(caller);
  await caller.getByTestId("pay").click();
  await caller.getByTestId("qr").first().waitFor();
  return caller;
}

/** @param {string} text */
async function findAtDesk(text) {
  await desk.getByTestId("staff-search").fill(text);
  await Promise.all([desk.waitForEvent("load"), desk.keyboard.press("Enter")]);
}

test("an old order number finds the imported order, whose refund the till pays out", async () => {
  const { email, password } = node.login("organizer");
  const session = await api(node.url)("POST", "/v1/sessions", { email, password });
  const imported = await fetch(`${node.url}/v1/order-imports?performance=${friday.id}`, {
    method: "POST",
    headers: { authorization: `Bearer ${session.access_token}` },
    body: "order,section,row,seat,price,status,name,barcode\n8804711,Stalls,F,5,30,paid,Olga Olsen,990012345678\n",
  });
  assert.equal((await imported.json()).tickets.imported, 1);

  await findAtDesk("8804711");
  await desk.getByTestId("found-orders").getByRole("link", { name: "Olga Olsen" }).click();
  await desk.getByTestId("refund-link").click();
  await desk.getByLabel("Reason").fill("Illness");
  await desk.getByTestId("refund-ask").click();
  await press(desk, "Refund $30.00");
  await shows(desk.getByTestId("purchase"), "Still to be refunded");

  await findAtTill("990012345678");
  await press(top(), "Pay out");
  await press(top(), "Refund $30.00 in cash");
  await shows(till.getByTestId("last"), /Receipt.*Refund/);
  await desk.reload();
  await shows(desk.getByTestId("purchase"), "At the box office");
});

test("after a change of date, the first number leads to the current ticket and its refund", async () => {
  const first = await book(api(node.url), friday.id, ONE_SEAT, { name: "Ben Brandt", email: "ben@example.org" });
  const { page: buyer } = await newPerson(browser, node.url);
  await buyer.goto(`/bookings/${first.id}?key=${first.token}`);
  const { booking: current } = await organizer("POST", trades, {
    is_exchange: true, sale: { performance_id: saturday.id, selection: ONE_SEAT }, return: { booking_id: first.id, reason: "Travel" }, tender: "cash",
  });
  await buyer.goto("/bookings");
  await buyer.locator(`a[href^="/bookings/${first.id}"]`).click();
  await buyer.locator(`[data-order="${current.id}"]`).getByTestId("qr").waitFor();

  const { number } = await organizer("GET", `/v1/bookings/${current.id}`);
  await findAtTill(first.number);
  await shows(top(), "Exchanged");
  assert.deepEqual(await violations(till), []);
  await press(top(), `Open ${number}`);
  await press(top(), "Refund or exchange");
  await press(till, "Refund $30.00 to the card");
  await press(top(), "Refund $30.00 to the card");
  await top().waitFor({ state: "detached" });
  await shows(till.getByTestId("last"), "$30.00 goes back to the card that paid online");
  assert.doesNotMatch(await till.getByTestId("last").innerText(), /Cash/);
  await findAtDesk(number);
  await shows(desk.getByTestId("refund"), "$30.00");
});

test("a subscriber is one result, and the clerk refunds a later date", async () => {
  const series = await organizer("POST", "/v1/packages", {
    name: "Weekend", performance_ids: [friday.id, saturday.id], prices: ["front", "rear"].map((category) => ({ category, concession: "adult", amount: 5000 })),
  });
  const guest = api(node.url);
  const { holds } = await guest("POST", `/v1/packages/${series.id}/holds`, { performances: [{ performance_id: friday.id, selection: ONE_SEAT }] });
  const { bookings: [, later] } = await guest("POST", "/v1/purchases", {
    holds: holds.map(({ id, token }) => ({ hold_id: id, hold_token: token })), name: "Sam Sousa", email: "sam@example.org", payment: { method: "card_ok" },
  });
  await eventually("the season ticket is booked", async () => (await organizer("GET", `/v1/bookings/${later.id}`)).status === "booked");

  await findAtTill("Sousa");
  assert.equal(await till.getByTestId("found").getByRole("listitem").count(), 1);
  await shows(top(), "Season ticket · 2 dates");
  await press(top(), `Open ${later.number}`);
  await shows(top().getByTestId("opened-item"), "Jan 3");
  assert.deepEqual(await violations(till), []);
  await press(top(), "Refund or exchange this date");
  await press(till, "Refund $25.00 to the card");
  await press(top(), "Refund $25.00 to the card");
  await top().waitFor({ state: "detached" });

  await findAtDesk(later.number);
  await shows(desk.getByTestId("purchase-outline").locator(".."), "2 dates · 1 canceled");
  assert.equal(await desk.getByTestId("purchase-item").last().getAttribute("data-id"), later.id);
  assert.deepEqual(await violations(desk), []);
});

test("an add-on is refunded, and the ticket stays valid", async () => {
  const choice = { ...ONE_SEAT, add_ons: [{ key: "dinner", quantity: 2 }] };
  const booking = await book(api(node.url), friday.id, choice, { name: "Cleo Cruz", email: "cleo@example.org" });
  await findAtDesk(booking.number);
  await desk.getByTestId("refund-link").click();
  await desk.getByRole("radio", { name: "Add-ons, fees or donation" }).check();
  await desk.getByLabel("2 × Dinner").check();
  await desk.getByLabel("Reason").fill("The kitchen is closed");
  assert.deepEqual(await violations(desk), []);
  await desk.getByTestId("refund-ask").click();
  await press(desk, "Refund $80.00 to the card");
  await desk.getByTestId("order-line").filter({ hasText: "Dinner" }).locator(".tag").waitFor();
  assert.equal(await desk.getByTestId("ticket").getAttribute("data-status"), "valid");
  const { page: buyer } = await newPerson(browser, node.url);
  await buyer.goto(`/bookings/${booking.id}?key=${booking.token}`);
  await shows(buyer, "2 × Dinner ($80.00 refunded)");
});

test("a payment on the wrong invoice is taken back, and the till collects that invoice", async () => {
  const { booking } = await organizer("POST", trades, { sale: { performance_id: friday.id, selection: ONE_SEAT }, tender: "invoice", note: "Elm School" });
  await findAtDesk(booking.number);
  for (const action of ["Record payment", "Take back payment"]) {
    await desk.getByRole("link", { name: action }).click();
    await desk.getByLabel("Reason").fill("Transfer from Oak School");
    await press(desk, action);
  }
  await shows(desk.getByTestId("purchase"), "Still to pay");

  await findAtTill(booking.number);
  await press(top(), "Take payment");
  await top().locator("[name=amount]").fill("9.98");
  await shows(top(), "Take $10.00");
  await top().locator("[name=amount]").fill("30");
  await top().getByLabel("Cash received").fill("50");
  await press(top(), "Take $30.00");
  await shows(till.getByTestId("last"), "$20.00");
  await desk.reload();
  assert.equal(await desk.getByTestId("balance").count(), 0);
});

test("a phone order is found as a reservation, and as a booking once its link is paid", async () => {
  await till.keyboard.press("1");
  await press(till, "Payment link");
  for (const [name, value] of Object.entries({ name: "Eve Ebert", phone: "312 555 0188", email: "eve@example.org" })) {
    await top().locator(`[name=${name}]`).fill(value);
  }
  await press(top(), "Send payment link");
  await shows(till, "payment link sent to eve@example.org");
  await findAtDesk("3125550188");
  await shows(desk.getByTestId("found-reservations"), "Eve Ebert");

  await payLink("eve@example.org", "Our Town");
  await findAtDesk("Ebert");
  await shows(desk.getByTestId("found-orders"), "Eve Ebert");
  assert.equal(await desk.getByTestId("found-reservations").count(), 0);
});

test("a theater's clerk answers five calls from the search box", async (t) => {
  const schedule = async (/** @type {string} */ title, /** @type {string} */ day) => {
    const event = await organizer("POST", "/v1/events", { kind: "theatre", title });
    const prices = ["front", "rear"].map((category) => ({ category, amount: 3000 }));
    return organizer("POST", "/v1/performances", { event_id: event.id, hall_id: stage.hall, starts_at: `${day}T19:30`, currency: "USD", prices });
  };
  const offer = (/** @type {string} */ name, /** @type {{id: string}[]} */ dates, /** @type {object} */ terms = {}) => organizer("POST", "/v1/packages", {
    name, performance_ids: dates.map(({ id }) => id), prices: ["front", "rear"].map((category) => ({ category, concession: "adult", amount: 2500 * dates.length })), ...terms,
  });
  const season = [await schedule("Proof", "2099-02-06"), await schedule("Doubt", "2099-02-13"), await schedule("Wit", "2099-02-20")];
  await schedule("Cabaret", "2099-02-27");
  const series = await offer("Fridays", season);
  const nextSeason = [await schedule("Hamlet", "2099-09-04"), await schedule("Medea", "2099-09-11")];
  await offer("Next Fridays", nextSeason, { renewal: { previous_package_id: series.id, until: "2099-06-01T00:00:00Z" } });
  const { seats } = await organizer("GET", `/v1/performances/${season[0].id}/seats`);
  const subscribe = async (/** @type {object} */ customer, /** @type {{id: string}} */ seat) => {
    const dates = [{ performance_id: season[0].id, selection: { seats: [seat.id] } }];
    await organizer("POST", trades, { basket: { sale: { packages: [{ package_id: series.id, dates }], ...customer } }, tender: "cash" });
  };
  await subscribe({ name: "John Smith", email: "john@example.org", contact: { phone: "(312) 555-0111", note: "Needs an aisle seat" } }, seats.at(-1));
  await subscribe({ name: "Mabel Okoro", contact: { phone: "312-555-0122" } }, seats.at(-2));
  await subscribe({ name: "Priya Nair", email: "priya@example.org" }, seats.at(-3));
  await till.reload();
  const sellForCash = async (/** @type {string} */ confirm) => {
    await press(till, "Cash");
    await press(top(), confirm);
    await top().waitFor({ state: "detached" });
  };

  await t.test("a misheard name", async () => {
    await searchAtTill("Jon Smyth");
    await shows(top().getByTestId("similar"), "John Smith");
    assert.deepEqual(await violations(till), []);
    await press(top().getByTestId("similar"), "Show");
    await shows(top(), "Needs an aisle seat");
    await press(top(), "Close");
    await press(top(), "Close");
  });

  await t.test("a subscriber without e-mail", async () => {
    await searchAtTill("+1 312 555 0122");
    await shows(top().getByTestId("subscribers"), "Mabel Okoro");
    await press(top(), "Show payment link");
    await shows(top(), "has no e-mail address");
    await press(top(), "Close");
    await searchAtTill("Okoro");
    await press(top(), "Renew");
    await shows(till.getByTestId("total"), "$50.00");
    await sellForCash("Sell");
    await searchAtTill("3125550122");
    await shows(top(), "Mabel Okoro · Next Fridays");
    assert.equal(await top().getByTestId("subscribers").count(), 0);
    await press(top(), "Close");
  });

  await t.test("a swap for another play", async () => {
    await findAtTill("Smith Doubt");
    await shows(top().getByTestId("opened-item"), "Doubt");
    await press(top(), "Refund or exchange this date");
    await till.keyboard.type("dcabaret\n", { delay: 60 });
    await till.locator("[data-testid=live][data-state=live]").waitFor();
    await press(till, "2");
    await shows(till.getByTestId("basket"), "not an exchange");
    await press(till, "Cash");
    await shows(top(), "not an exchange");
    assert.equal(await top().locator("[name=email]").inputValue(), "john@example.org");
    await press(top(), "Cancel");
    await press(till, "1");
    await sellForCash("Confirm");
    await emailTo("john@example.org", /^Your tickets were exchanged: Cabaret/);
  });

  await t.test("a move to better seats, and its renewal", async () => {
    await findAtTill("priya nair");
    await press(top(), "Move seats");
    for (const key of ["ArrowRight", "Enter"]) await top().getByRole("application").press(key);
    const [, seat] = (await top().getByRole("status").innerText()).match(/^New seats: (Stalls.+)/);
    assert.deepEqual(await violations(till), []);
    await press(top(), "Move seats");
    await shows(till, `Priya Nair: moved to ${seat}`);
    await searchAtTill("priya nair");
    await press(top(), "Renew");
    await shows(till.getByTestId("basket"), seat);
    await press(till, "Payment link");
    await press(top(), "Send payment link");
    await shows(till, "payment link sent to priya@example.org");
    await emailTo("priya@example.org", /Next Fridays/);
  });

  await t.test("a series sold by phone", async () => {
    await press(till, "Add");
    await press(top(), "Fridays");
    await till.getByTestId("free").waitFor();
    await press(till, "2");
    await press(till, "Cash");
    await press(top(), "Sell");
    assert.equal(await top().locator("[name=name]:invalid:focus").count(), 1);
    await press(top(), "Cancel");
    await press(till, "Payment link");
    await top().getByLabel("Name").fill("Ebert");
    await top().getByTestId("customers").getByRole("button", { name: "eve@example.org" }).click();
    await top().getByLabel("Staff note").fill("Prefers matinees");
    assert.deepEqual(await violations(till), []);
    await press(top(), "Send payment link");
    await shows(till, "payment link sent to eve@example.org");
    await searchAtTill("Ebert");
    await shows(top(), /^Fridays · .*Proof.*Wit.*6 tickets/);
    assert.equal(await top().getByRole("button", { name: "Collect" }).count(), 1);
    await press(top(), "Close");

    const caller = await payLink("eve@example.org", "Fridays");
    assert.doesNotMatch(await caller.content(), /matinees|555 0188/);
    await findAtTill("Ebert Wit");
    await shows(top(), "Season ticket · 3 dates");
    await shows(top(), "Prefers matinees");
  });
});

test("a regular without an e-mail address stays one customer, and the door list sorts by surname", async () => {
  const sell = (/** @type {object} */ customer) => organizer("POST", trades, { sale: { performance_id: friday.id, selection: ONE_SEAT, ...customer }, tender: "cash" });
  for (const name of ["Adam Young Jr.", "Dr. Ines de Vries", "Baker, Tom"]) await sell({ name });
  await sell({ name: "Zoe Abbott", contact: { note: "Brings a guide dog" } });
  await till.reload();
  await till.locator("[data-testid=live][data-state=live]").waitFor();
  await press(till, "1");
  await press(till, "Reserve");
  await top().getByLabel("Name").fill("abb");
  await top().getByTestId("customers").getByRole("button", { name: "Zoe Abbott" }).click();
  await top().getByLabel("Phone").fill("312 555 0177");
  await press(top(), "Reserve");
  await shows(till, "Zoe Abbott: reserved");
  const { items } = await organizer("GET", `/v1/offices/${stage.venue}/customers?q=abbott`);
  assert.deepEqual(items.map(({ contact }) => contact), [{ phone: "312 555 0177", address: "", note: "Brings a guide dog" }]);

  await till.evaluate(() => (window.print = () => {}));
  await till.keyboard.press("m");
  await press(till, "Print door list");
  await till.locator(".door-list").waitFor({ state: "attached" });
  const names = await till.locator(".door-list tbody td:nth-child(2)").allTextContents();
  assert.deepEqual([...new Set(names)].filter((name) => /Young|Vries|Baker|Abbott/.test(name)), ["Zoe Abbott", "Baker, Tom", "Dr. Ines de Vries", "Adam Young Jr."]);

  // The list has no notes, so opening a booking reads it again.
  await press(till, "Find booking");
  await press(top().getByRole("listitem").filter({ hasText: "Zoe Abbott" }), "Show");
  await shows(top(), "Brings a guide dog");
});

test("the till offers no payment link that could not be paid", async () => {
  await till.route(/\/v1\/offices\/[^/]+\/performances/, async (route) => {
    const json = await (await route.fetch()).json();
    for (const performance of json.items) performance.accepts_payment_link = false;
    await route.fulfill({ json });
  });
  await till.reload();
  await till.locator("[data-testid=live][data-state=live]").waitFor();
  const link = till.getByRole("button", { name: "Payment link", exact: true });
  assert.equal(await link.count(), 0);
  await press(till, "1");
  await till.getByRole("button", { name: "Cash", exact: true, disabled: false }).waitFor();
  assert.equal(await link.count(), 0);
});
