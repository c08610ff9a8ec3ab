/** An evening at the box office, in order: the organizer sets it up, two clerks sell, and the till is closed. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { keyPresses } from "../src/keyboards.js";
import { api, signedIn } from "../src/marquee.js";

const PASSWORD = "eleven green curtains";

let node, browser, organizer, venue, date, laterDate, office, boss, ada;
const people = [];

before(async () => {
  ({ node, browser } = await openHouse({ onSale: false }));
  organizer = await signedIn(node, "organizer");
  venue = await organizer("POST", "/v1/venues", { name: "Playhouse", kind: "theater", address: "1 Side Street", city: "Chicago", region: "IL", country: "US", zip: "60601", time_zone: "America/Chicago" });
  const hall = await organizer("POST", `/v1/venues/${venue.id}/halls`, {
    name: "Main stage",
    seat_map: {
      stage: { shape: "stage", label: "Stage", outline: [[-8, 0], [8, 0], [8, 2], [-8, 2]] },
      price_categories: [{ key: "seated", name: "Seated", color: "#8e5bd0" }, { key: "standing", name: "Standing", color: "#2f7d4f" }],
      sections: [
        { key: "stalls", name: "Stalls", price_category: "seated", blocks: [{ rows: "A-H", seats: 16, at: [0, 5], curve: 22, aisle_after: [8] }] },
        { key: "back", name: "Back", price_category: "standing", areas: [{ key: "gallery", name: "Gallery", capacity: 30, outline: [[-8, 16], [8, 16], [8, 19], [-8, 19]] }] },
      ],
    },
  });
  const event = await organizer("POST", "/v1/events", { kind: "theatre", title: "The Understudy" });
  const offer = (starts, amount) => organizer("POST", "/v1/performances", {
    event_id: event.id, hall_id: hall.id, starts_at: starts, currency: "USD", concessions: ["adult", "child"],
    prices: [{ category: "seated", amount }, { category: "seated", concession: "child", amount: 1250 }, { category: "standing", amount: 800 }],
  });
  date = await offer("2099-05-01T19:30", 2000);
  laterDate = await offer("2099-06-01T19:30", 3000);
  office = await organizer("GET", `/v1/offices/${venue.id}`);
  [boss, ada] = [await person(), await person()];
});

after(closeHouse);

async function person() {
  const somebody = await newPerson(browser, node.url);
  people.push(somebody);
  return somebody.page;
}

const top = (page) => page.locator("dialog[open]").last();
const press = (within, name) => within.getByRole("button", { name, exact: true }).first().click();
/** As the fastest of clerks does; without the delay it is a scanner. */
const type = (page, keys) => page.keyboard.type(keys, { delay: 60 });
const shows = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor();
const live = (page) => page.locator("[data-testid=live][data-state=live]").waitFor();
const latest = async () => (await organizer("GET", `/v1/tills/${office.tills[0].id}/receipts?limit=1`)).items[0];
const decoded = (png) => execFileSync("zbarimg", ["--quiet", "--raw", "-Sdisable", "-Sqrcode.enable", "-"], { input: png, stdio: "pipe" }).toString().trim();

async function accessible(page) {
  assert.deepEqual(await violations(page), []);
}

/** Fills the topmost dialog in, and sends it. */
async function answer(page, fields) {
  for (const [label, value] of Object.entries(fields)) await top(page).getByLabel(label, { exact: true }).fill(value);
  await page.keyboard.press("Enter");
}

/** Types keys that end in a trade; resolves to its receipt once the page shows it. */
async function ring(page, keys) {
  const [response] = await Promise.all([page.waitForResponse("**/trades"), type(page, keys)]);
  const receipt = await response.json();
  assert.equal(response.status(), 201, receipt.detail);
  assert.equal(response.request().postDataJSON().expected, (receipt.basket ?? receipt).amount);
  await shows(page.getByTestId("last"), `Receipt ${receipt.number} `);
  return receipt;
}

/** The file that something saves. In a driven browser, that is also what a till prints. */
async function saved(page, act) {
  const [download] = await Promise.all([page.waitForEvent("download"), act()]);
  return download.path();
}

async function openTill(page, name, float) {
  await page.getByRole("button", { name }).click();
  await page.getByLabel("Float").fill(float);
  await page.keyboard.press("Enter");
}

/** Finds a booking or a reservation, and presses its first button. */
async function find(page, words) {
  await type(page, `s${words}\n`);
  await page.locator("[data-testid=found] button:focus").press("Enter");
}

test("an organizer adds a clerk and a scanner, revokes the scanner, and sets the door's rules", async () => {
  const { email, password } = node.login("organizer");
  await boss.goto(`/organizer/venues/${venue.id}`);
  await boss.getByLabel("E-mail").fill(email);
  await boss.getByLabel("Password").fill(password);
  await boss.keyboard.press("Enter");
  await boss.getByRole("link", { name: "Box office and door" }).click();
  await press(boss, "Add a clerk");
  await answer(boss, { Name: "Ada", Password: PASSWORD });
  await press(boss, "Add a scanner");
  await answer(boss, { Name: "Phone 1", Gate: "North" });
  const code = new URL(decoded(await boss.getByRole("img", { name: "Setup code" }).screenshot())).hash.slice(1);
  const { key } = await api(node.url)("POST", `/v1/offices/${office.id}/keys`, { code });
  await press(top(boss), "Close");
  await press(boss, "Revoke: Phone 1");
  await shows(boss.getByRole("region", { name: "Scanners" }), "None yet.");
  await assert.rejects(api(node.url, key)("GET", `/v1/offices/${office.id}`), /key-ended/);

  await press(boss.getByRole("region", { name: "Door rules" }), "Edit");
  await press(boss, "Restrict a gate");
  await boss.getByLabel("standing").check();
  await answer(boss, { Gate: "Stairs" });
  await shows(boss, "Gate: Stairs");
  assert.deepEqual((await organizer("GET", `/v1/offices/${office.id}/rules`)).gates, [{ name: "Stairs", price_categories: ["standing"] }]);
});

test("the box office page has its staff, door rules and performances without scripts", async () => {
  const { context, page } = await newPerson(browser, node.url, { javaScriptEnabled: false, storageState: await boss.context().storageState() });
  await page.goto(`/organizer/venues/${venue.id}/office`);
  assert.match(await page.locator("#clerk-list").innerText(), /Ada\s+Refund and exchange · .* · Created by /);
  assert.match(await page.locator("#venue-rules").innerText(), /Gate: Stairs\s+standing/);
  assert.match((await page.locator("#performance option").allTextContents()).join("\n"), /^The Understudy · .*May 1.*Main stage\n.*Jun 1.*$/);
  await context.close();
});

test("an organizer sets the door rules of one performance", async () => {
  const section = boss.getByRole("region", { name: "By performance" });
  const [later] = await section.getByLabel("Performance").selectOption({ index: 1 });
  await press(section, "Edit");
  await answer(boss, { "Entries per ticket": "7" });
  await shows(section.locator(".door-rules"), /^7$/);
  const entries = async (id) => (await organizer("GET", `/v1/offices/${office.id}/rules?performance_id=${id}`)).entries;
  assert.deepEqual([await entries(date.id), await entries(later)], [1, 7]);
});

test("a clerk signs in beside the cookies of an account that prove nothing, and opens a till", async () => {
  await ada.context().addCookies(["marquee_access", "marquee_refresh"].map((name) => ({ name, value: "stale", url: node.url })));
  const shell = await ada.goto(`/till?office=${office.id}`);
  assert.equal(await shell.headerValue("set-cookie"), null, "the shell leaves sessions alone");
  await ada.getByLabel("Name").fill("Ada");
  await ada.getByLabel("Password").fill(PASSWORD);
  await accessible(ada);
  await ada.keyboard.press("Enter");
  await openTill(ada, "Till 1", "1.000,5");
  await live(ada);
  assert.equal((await latest()).amount, 100_050);
});

test("amounts are read as people type them", async () => {
  const cases = [
    ["20", 2, 2000], ["20,5", 2, 2050], [".05", 2, 5], ["$1,200.50", 2, 120_050], ["1 200,50 €", 2, 120_050], ["20,-", 2, 2000], ["1,200", 2, 120_000],
    ["1,200", 0, 1200], ["1.200", 3, 1200], ["1.5", 0], ["0.125", 2], ["1.200.50", 2], ["12,34,56", 2], ["-5", 2], ["1e3", 2], [",", 2], ["9".repeat(20), 2],
  ];
  const read = await ada.evaluate(async (cases) => {
    const { readAmount } = await import(document.querySelector("link[href$='amounts.js']").href);
    return cases.map(([typed, digits]) => readAmount(typed, digits));
  }, cases);
  assert.deepEqual(read, cases.map(([, , amount]) => amount));
  const shown = await ada.evaluate(async () => {
    const { money } = await import(document.querySelector("link[href$='/words.js']").href);
    return ["HUF", "IQD", "JPY"].map((currency) => money(12_345, currency).replace(/^\D+/, ""));
  });
  assert.deepEqual(shown, ["123.45", "12.345", "12,345"]);
});

test("a sale has a price type per ticket, gives change, and prints codes that a scanner reads", async () => {
  await type(ada, "2tt");
  await ada.keyboard.press("ArrowDown");
  await accessible(ada);
  await type(ada, "\n5\n");
  await shows(top(ada), "$27.50 short");
  await accessible(ada);
  let receipt;
  const pdf = await saved(ada, async () => (receipt = await ring(ada, "0\n")));
  await shows(ada.getByTestId("last"), "$17.50");
  assert.match(execFileSync("pdftotext", ["-layout", pdf, "-"]).toString(), /Change\s+\$17\.50/);
  assert.equal(decoded(execFileSync("pdftoppm", ["-r", "150", "-png", "-singlefile", pdf])), receipt.booking.tickets[0].code);
  await saved(ada, () => ada.keyboard.press("p"));
  assert.equal((await latest()).kind, "handout");
});

test("ten sales take thirty keys", async (context) => {
  await ada.evaluate(() => document.addEventListener("keydown", () => (globalThis.presses = (globalThis.presses ?? 0) + 1)));
  const [began, seats] = [performance.now(), new Set()];
  for (let sale = 0; sale < 10; sale++) for (const place of (await ring(ada, "2\n\n")).sold.places) seats.add(place.place_id);
  const seconds = (performance.now() - began) / 1000;
  context.diagnostic(`${seconds.toFixed(1)} s`);
  assert.deepEqual([seats.size, await ada.evaluate(() => globalThis.presses)], [20, 30]);
  await ada.keyboard.press("m");
  await ada.getByLabel("Print every receipt").uncheck();
  await ada.keyboard.press("Escape");
});

test("two tills see each other, and the slower one gets the next best seats", async () => {
  await boss.goto("/till");
  await openTill(boss, "Till 2", "0");
  await live(boss);
  await type(boss, "2");
  // A shortcut takes effect on a timer.
  await boss.getByTestId("basket").locator("li").first().waitFor();
  const proposed = await boss.getByTestId("basket").innerText();
  const first = await ring(ada, "2\n\n");
  assert.ok(proposed.includes(first.sold.places[0].place));
  await shows(boss, "The next best seats are selected");
  await ring(boss, "iSchool of Drama\n");
  await shows(ada.getByTestId("free"), "102");
});

test("an answer that is lost sells once, also over a reload", async () => {
  const { number } = await latest();
  await ada.route("**/trades", async (route) => {
    // Only the first attempt reaches the node.
    await ada.route("**/trades", (later) => later.abort());
    await route.fetch();
    await route.abort();
  });
  // Unlike a seat, a standing place could be sold again.
  await ada.getByRole("button", { name: "Gallery" }).click();
  await type(ada, "c\n");
  await shows(ada, "Waiting for a response");
  await ada.goto("/till");
  await shows(ada, "Waiting for a response");
  await ada.unrouteAll({ behavior: "ignoreErrors" });
  await shows(ada.getByTestId("last"), `Receipt ${number + 1} `);
  await live(ada);
  assert.equal((await latest()).number, number + 1);
});

test("a sale is voided, and a card is confirmed by the clerk", async () => {
  assert.equal((await ring(ada, "v\n")).amount, -800);
  await ring(ada, "1k\n");
  await shows(ada.getByTestId("troubles"), "card payment of $20.00 is not confirmed");
  const keyboard = await ada.context().newCDPSession(ada);
  // A busy machine can deliver the second key after the first key's timer has fired, so timers are delayed during the scan.
  const original = await ada.evaluateHandle(() => {
    const { setTimeout } = window;
    window.setTimeout = (callback, ms = 0, ...rest) => setTimeout(callback, ms + 5000, ...rest);
    return { setTimeout };
  });
  const timestamp = Date.now() / 1000;
  await Promise.all([..."YV4006381", "Enter"].map((key) => keyboard.send("Input.dispatchKeyEvent", { type: "keyDown", key, text: key.replace("Enter", "\r"), timestamp })));
  await original.evaluate(({ setTimeout }) => void (window.setTimeout = setTimeout));
  assert.equal((await latest()).card_due, 2000, "a scanner presses nothing");
  assert.equal(await ada.getByText("Reprint").count(), 0);
  await accessible(ada);
  await ada.waitForFunction((scanned) => Date.now() / 1000 - scanned > 0.25, timestamp);
  await ada.keyboard.press("y");
  await shows(ada, "Reprint");
  await ada.getByText("is not confirmed").waitFor({ state: "detached" });
  assert.equal((await latest()).card_approval, "Ada");
});

test("the page says what to do about a declined card and a printer without paper", async () => {
  const { id } = office.tills[0];
  const state = await organizer("GET", `/v1/tills/${id}`);
  await ada.route(`**/tills/${id}`, (route) => route.fulfill({ json: { ...state, has_terminal: true, has_printer: true, troubles: ["out_of_paper"], unprinted: [2] } }));
  const results = ["silent", "declined"];
  await ada.route("**/card", (route) => route.fulfill({ json: { result: results.shift() } }));
  await shows(ada, "Load a new roll");
  await saved(ada, () => press(ada, "Print receipt 2 from the browser"));
  await ring(ada, "1k\n");
  await shows(top(ada), "Retry with another card, or void");
  await ada.unrouteAll();
  await type(ada, "v");
  await shows(top(ada), "Cancel the payment on the terminal first");
  assert.equal((await ring(ada, "\n")).card_due, null);
});

test("a card sale that is resumed leaves the terminal alone; what is confirmed during another entry is refused", async () => {
  const { id } = office.tills[0];
  const state = await organizer("GET", `/v1/tills/${id}`);
  let asks = 0;
  await ada.route(`**/tills/${id}`, (route) => route.fulfill({ json: { ...state, has_terminal: true } }));
  await ada.route("**/card", (route) => {
    asks++;
    return route.abort();
  });
  await ada.route("**/trades", (route) => route.abort());
  await type(ada, "1k\n");
  await shows(ada, "Waiting for a response");
  await ada.reload();
  await ada.unroute("**/trades");
  await shows(top(ada), "No approval from the terminal yet");
  await live(ada);
  await ring(ada, "v\n");
  assert.equal(asks, 0);
  await ada.unrouteAll();

  await ring(ada, "1\n\n");
  const waiting = [];
  await ada.route("**/handouts", (route) => waiting.push(route), { times: 1 });
  await type(ada, "pv\n");
  await shows(top(ada), "this one was not recorded");
  await saved(ada, () => waiting[0].continue());
  assert.equal((await ring(ada, "\n")).amount, -2000);
});

test("a reservation leaves no earlier receipt on show, and is released", async () => {
  await type(ada, "1rLi\n");
  await shows(ada, "Li: reserved");
  assert.equal(await ada.getByTestId("last").getByRole("button").count(), 0);
  await type(ada, "s");
  await press(top(ada), "Release");
  await press(top(ada), "Release");
  await ada.getByRole("button", { name: "Collect" }).waitFor({ state: "detached" });
  await press(ada, "Close");
});

test("a reservation is collected by name, blocked, listed for the door, and exchanged for another date", async () => {
  await type(ada, "2r<b>Okafor\n");
  await shows(ada, "<b>Okafor: reserved until Fri, May 1, 2099, 7:00");
  await find(ada, "okaf");
  const { sold } = await ring(ada, "\n\n");
  await find(ada, sold.booking_number);
  await press(ada, "Note for door staff");
  await ada.getByLabel("Block these tickets").check();
  await answer(ada, { "Shown with each scan": "Reported lost" });
  await shows(ada, "Saved for door staff");
  await ada.keyboard.press("m");
  await press(ada, "Print door list");
  assert.match(await ada.locator(".door-list tbody tr").first().textContent(), /<b>Okafor.*Blocked: Reported lost/);

  await find(ada, "okaf");
  assert.equal(await top(ada).getByRole("checkbox", { checked: true }).count(), 0);
  await top(ada).getByRole("checkbox").last().check();
  await accessible(ada);
  await press(ada, "Refund or exchange");
  await type(ada, "djun\n");
  await shows(ada.getByTestId("free"), "128");
  const exchange = await ring(ada, "1\n\n");
  assert.deepEqual([exchange.kind, exchange.amount, exchange.returned.places], ["exchange", 1000, sold.places.slice(1)]);
  assert.deepEqual([exchange.booking.name, exchange.booking.is_blocked], ["<b>Okafor", true]);
  await shows(ada.locator(".till-date"), "May 1");
});

test("a customer is found in another performance, and a taken seat opens its booking", async () => {
  await organizer("POST", `/v1/performances/${date.id}/reservations`, { selection: { best_available: { quantity: 1 } }, name: "Imani", phone: "312 555 0188" });
  await type(ada, "d6/1\n");
  await find(ada, "3125550188");
  await shows(ada.locator(".till-date"), "May 1, 2099");
  assert.equal((await ring(ada, "\n\n")).sold.performance_id, date.id);
  await ring(ada, "v\n");

  const pickSeat = () => ada.getByRole("application").press("Enter");
  await ada.getByRole("application").press("ArrowRight");
  await pickSeat();
  await type(ada, "rRavi\n");
  await shows(ada, "Ravi: reserved");
  await pickSeat();
  await press(top(ada), "Collect");
  const { booking } = await ring(ada, "\n\n");
  await pickSeat();
  await shows(top(ada), booking.number);
  await shows(top(ada), "May 1, 2099");
  await press(top(ada), "Close");
  await ring(ada, "v\n");
});

test("a reservation is changed in a small window, found by its ticket, and refunded to the card", async () => {
  const { id, places } = await organizer("POST", `/v1/performances/${date.id}/reservations`, { selection: { best_available: { quantity: 4 } }, name: "Quinn" });
  const lines = ada.getByTestId("basket").locator(".till-line");
  await find(ada, "quinn");
  await shows(ada.getByTestId("basket"), "Reserved for Quinn");
  await ada.keyboard.press("Escape");
  await shows(ada, "The reservation for Quinn was removed from this sale");
  await find(ada, "quinn");
  await shows(ada.getByTestId("basket"), "Reserved for Quinn");
  await type(ada, "djun\n");
  await shows(ada, "The reservation for Quinn was removed from this sale");

  const size = ada.viewportSize();
  await ada.setViewportSize({ width: 1024, height: 690 });
  await find(ada, "quinn");
  await shows(ada.locator(".till-date"), "May 1");
  await live(ada);
  const [list, fourth, pay] = await Promise.all([ada.locator(".till-lines"), lines.nth(3), ada.locator(".till-pay")].map((part) => part.boundingBox()));
  assert.ok(fourth.y + fourth.height <= list.y + list.height && pay.y + pay.height <= 690, JSON.stringify({ list, fourth, pay }));
  await ada.setViewportSize(size);

  await press(ada, "1");
  await shows(ada.getByTestId("count"), "5 tickets");
  await lines.first().getByRole("button").click();
  await lines.first().getByRole("combobox").selectOption("child");
  await shows(ada.getByTestId("total"), "$72.50");
  await press(ada, "Invoice");
  await answer(ada, { "Bill to": " " });
  await top(ada).locator("[name=note]:invalid:focus").waitFor();
  // The node's own rejection names the field too, and omits the advice for API clients.
  await ada.route("**/trades", (route) => route.continue({ postData: JSON.stringify({ ...route.request().postDataJSON(), note: "" }) }), { times: 1 });
  await answer(ada, { "Bill to": "School" });
  assert.equal(await top(ada).locator(".faults .notice").textContent(), "Bill to: Must not be empty.");
  await press(top(ada), "Cancel");
  const { booking, sold } = await ring(ada, "k\n");
  const isSold = places.map((place) => sold.places.some((seat) => seat.place_id === place.place_id));
  assert.deepEqual([booking.name, sold.amount, isSold], ["Quinn", 7250, [false, true, true, true]]);
  await assert.rejects(organizer("DELETE", `/v1/reservations/${id}`));
  await press(top(ada), "Payment approved");
  await shows(ada, "Reprint");

  await press(ada, "1");
  await shows(ada.getByTestId("count"), "1 ticket");
  const { code, id: scannedId } = booking.tickets[2];
  const keyboard = await ada.context().newCDPSession(ada);
  // As in the test of the card payment, timers are delayed during the scan.
  const original = await ada.evaluateHandle(() => {
    const { setTimeout } = window;
    window.setTimeout = (callback, ms = 0, ...rest) => setTimeout(callback, ms + 5000, ...rest);
    return { setTimeout };
  });
  const timestamp = Date.now() / 1000;
  const SHIFT = 8;
  const scan = ({ key, code, shiftKey }) =>
    keyboard.send("Input.dispatchKeyEvent", { type: "keyDown", key, code, modifiers: shiftKey ? SHIFT : 0, text: key.replace("Enter", "\r"), timestamp });
  const [search] = await Promise.all([ada.waitForResponse(/q=MQ1/), ...keyPresses(`${code}\n`, "french").map(scan)]);
  await original.evaluate(({ setTimeout }) => void (window.setTimeout = setTimeout));
  await ada.waitForFunction((scanned) => Date.now() / 1000 - scanned > 0.25, timestamp);
  assert.ok(!search.url().includes(code), "a code that admits is in no URL");
  await ada.locator("[data-testid=found] button:focus").press("Enter");
  await shows(top(ada), booking.number);
  assert.equal(await top(ada).getByRole("checkbox", { checked: true }).getAttribute("name"), scannedId);
  assert.equal(await top(ada).getByLabel("Scanned ticket").getAttribute("name"), scannedId);
  assert.equal(await lines.count(), 1, "the basket is kept");
  for (const box of await top(ada).getByRole("checkbox").all()) await box.check();
  await press(ada, "Refund or exchange");
  await lines.getByRole("button").click();
  await press(ada, "Refund $72.50 to the card");
  await ring(ada, "\n");
  await shows(top(ada), "Enter the amount as a refund");
  assert.doesNotMatch(await top(ada).innerText(), /pay/i);
  await press(top(ada), "Refund approved");
  await shows(ada, "Reprint");
});

test("a tap waits for a screen that is still loading, and reports one that failed to load", async () => {
  const tab = await ada.context().newPage();
  const requested = new Promise((resolve) => void tab.route("**/till/menu.js", resolve));
  await tab.route("**/till/receipt-list.js", (route) => route.abort());
  await tab.goto("/till", { waitUntil: "commit" });
  await press(tab, "Receipts");
  await shows(tab, "This screen did not load");
  await press(tab, "Menu");
  await (await requested).continue();
  await shows(top(tab), "Close the till");
  await tab.close();
});

test("what an organizer refunds of a counter's sale is owed until a till pays it", async () => {
  await type(ada, "1\n");
  await ada.getByText("Add customer details").click();
  const consent = ada.getByLabel("news and offers from");
  assert.equal(await consent.isChecked(), false);
  await consent.check();
  await consent.press("Enter");
  await shows(top(ada), "Marketing consent needs an e-mail address");
  await ada.getByLabel("E-mail for tickets").fill("noor@example.com");
  const { booking } = await ring(ada, "\n");
  await boss.goto(`/organizer/orders/${booking.id}/customer`);
  await shows(boss.getByTestId("consent"), "Given");
  await boss.goto(`/organizer/orders/${booking.id}/refund?what=amount&amount=5&reason=Draught&review=yes`);
  await shows(boss, "owed until a till pays it out");
  await boss.getByTestId("refund-confirm").click();
  await shows(boss.getByTestId("refund"), "Owed at the box office");
  await shows(boss.getByTestId("payment"), "In cash at the box office");
  await boss.goto(await boss.getByTestId("booking-link").inputValue());
  await shows(boss, "You are owed $5.00");
  assert.equal(await boss.getByTestId("payment-pending").count(), 0);
  const mailbox = await boss.context().newPage();
  await mailbox.goto(node.mail);
  await shows(mailbox, "You are owed $5.00");
  // The mailbox reloads itself, which would interrupt a later navigation.
  await mailbox.close();
  await find(ada, booking.number);
  await press(top(ada), "Pay out");
  assert.equal((await ring(ada, "\n\n")).amount, -500);

  // The ticket's price is more than is left of the payment.
  await find(ada, booking.number);
  await press(ada, "Refund or exchange");
  await shows(ada.getByTestId("total"), "$15.00");

  // Meanwhile, another refund is paid out.
  await boss.goto(`/organizer/orders/${booking.id}/refund?what=amount&amount=5&reason=Noise&review=yes`);
  await boss.getByTestId("refund-confirm").click();
  await shows(boss.getByTestId("refund"), "Owed at the box office");
  await organizer("POST", `/v1/tills/${office.tills[0].id}/trades`, { return: { booking_id: booking.id, ticket_ids: [], reason: "Noise" }, tender: "cash" });
  await type(ada, "\n\n");
  await shows(top(ada), "The total has changed");
  assert.equal((await ring(ada, "\n")).amount, -1000);
});

test("voiding a used ticket shows a warning and needs a permission", async () => {
  const { booking } = await ring(ada, "1\n\n");
  const scan = { ticket_id: booking.tickets[0].id, performance_ids: [booking.performance_id] };
  assert.equal((await organizer("POST", "/v1/checkins", scan)).result, "admitted");
  await type(ada, "v");
  await shows(top(ada), "Tickets already used at the door: 1");
  await shows(top(ada), "You do not have the permission “Return used tickets”");

  await boss.goto(`/organizer/venues/${venue.id}/office`);
  await press(boss, "Permissions: Ada");
  await top(boss).getByLabel("Return used tickets").check();
  await accessible(boss);
  await press(top(boss), "Save");
  await shows(boss.getByRole("region", { name: "Clerks" }), "Return used tickets");

  await ada.reload();
  await live(ada);
  await press(ada, "Receipts");
  await press(top(ada), "Void");
  await top(ada).getByLabel("Put the seats back on sale").check();
  assert.equal((await ring(ada, "\n")).returned.used, 1);
  await shows(ada.getByTestId("last"), "Used tickets returned: 1");
});

test("a branch sells its allotment without the seat map and gives it back; the organizer seizes one, and sees duplicates", async () => {
  const page = `/organizer/venues/${venue.id}/office`;
  await boss.goto(page);
  await press(boss, "Add a branch");
  await answer(boss, { Name: "Kiosk", "Maximum seats per performance": "20" });
  await press(boss, "Allot by rows");
  await answer(boss, { "Share (%)": "50", Rows: "H" });
  await shows(boss, "0 of 8 reported sold");
  await boss.route("**/seats", (route) => route.abort());
  await boss.getByTestId("branch").getByRole("link").click();
  await openTill(boss, "Till 1", "0");
  await shows(boss.getByTestId("stock"), "row H");
  await press(boss, "Add");
  await shows(boss, "own box office can do this");
  const { booking } = await ring(boss, "2fPress\n");
  await accessible(boss);
  await press(boss, "Return allotment");
  await press(top(boss), "Return allotment");
  await shows(boss, "This branch has no seats");
  await boss.unrouteAll();

  const scans = ["North", "South"].map((gate) => ({ code: booking.tickets[0].code, gate, at: new Date().toISOString() }));
  await organizer("POST", "/v1/checkins/batch", { scans });
  await boss.goto(page);
  await shows(boss.getByTestId("duplicates"), /North.*South, already used/);
  await shows(boss, "2 of 8 reported sold");
  await shows(boss, /^Returned$/);
  await press(boss, "Allot on the map");
  await top(boss).getByLabel("Return unsold seats").press("Tab");
  await boss.keyboard.press("Enter");
  await press(top(boss), "Allot");
  await press(boss, "Seize");
  await boss.getByLabel("seats may be sold twice").check();
  const [seizure] = await Promise.all([boss.waitForRequest("**/recall"), press(top(boss), "Seize")]);
  assert.deepEqual(seizure.postDataJSON(), { accept_loss: true });
  await top(boss).waitFor({ state: "detached" });
  await accessible(boss);
  const { items } = await organizer("GET", `/v1/performances/${date.id}/allotments`);
  assert.deepEqual(items.map(({ seats }) => seats), [8, 1]);
});

test("a branch's name is given once; a standing rule is kept, a reseller set up, and seats recalled", async () => {
  await press(boss, "Allot by rows");
  await answer(boss, { "Share (%)": "25", Rows: "H" });
  await press(boss, "Recall");
  await boss.getByText("With the branch").waitFor({ state: "detached" });
  await press(boss, "Add a reseller API client");
  await answer(boss, { Name: "Agency" });
  await shows(top(boss), "exchanges this code");
  const [code, branch] = /mqk\.(off_\w+)\.\d+\.\w{32}/.exec(await top(boss).innerHTML());
  const { key } = await api(node.url)("POST", `/v1/offices/${branch}/keys`, { code });
  assert.equal((await api(node.url, key)("GET", `/v1/offices/${branch}`)).duty, "reseller");
  await press(top(boss), "Close");
  await press(boss, "Add a branch");
  await answer(boss, { Name: "Kiosk", "Share (%)": "10", Rows: "B" });
  await shows(top(boss), "A branch with this name already exists");
  await answer(boss, { Name: "Library" });
  await shows(boss, "10% of every performance · Rows B");
});

test("a series and a gift card share a sale, and the card pays for a part of two performances", async () => {
  await organizer("POST", `/v1/venues/${venue.id}/card-products`, { name: "Gift card", currency: "USD", gift_card: { suggested_amounts: [4000], min_amount: 1000, max_amount: 9000 } });
  await organizer("POST", "/v1/packages", { name: "Spring series", performance_ids: [date.id, laterDate.id], prices: [{ category: "seated", concession: "adult", amount: 4500 }] });
  const add = async (name) => {
    await press(ada, "Add");
    await press(top(ada), name);
  };
  const total = (amount) => shows(ada.locator("[data-testid=total]:not(.is-estimate)"), amount);
  const scanCard = async () => {
    await press(ada, "Gift card or pass");
    await ada.keyboard.type("6035710000123456\n");
  };
  await type(ada, "dMay\n");
  await live(ada);
  await add("Spring series");
  await ada.locator(".hall-map:not(:has(.map-live))").waitFor();
  await press(ada, "1");
  await add("Gift card");
  await press(top(ada), "$40.00");
  await accessible(ada);
  await answer(ada, { "Code of a preprinted card": "6035 7100 0012 3456" });
  await total("$85.00");
  await accessible(ada);
  await type(ada, "k");
  await top(ada).getByLabel("Name").fill("Sue Subscriber");
  const sale = await ring(ada, "\n");
  await press(top(ada), "Payment approved");
  const pdf = await saved(ada, () => press(ada, "Reprint"));
  assert.match(execFileSync("pdftotext", ["-l", "1", pdf, "-"]).toString(), /Spring series.*May 1.*Jun/s);
  const code = decoded(execFileSync("pdftoppm", ["-r", "150", "-png", "-singlefile", pdf]));
  assert.equal((await organizer("POST", "/v1/checkins", { code, performance_ids: [laterDate.id] })).result, "admitted");
  assert.equal(sale.card_due, 8500);

  await live(ada);
  await press(ada, "1");
  await add("Another performance");
  await top(ada).getByRole("button", { name: /Jun 1/ }).click();
  await live(ada);
  await press(ada, "1");
  await scanCard();
  await total("$10.00");
  assert.equal((await ring(ada, "c\n")).basket.gift_cards, 4000);
  await shows(ada.locator(".till-date"), "May 1");
  await scanCard();
  await shows(top(ada), "The card is used up.");
  await ada.keyboard.press("Escape");
  assert.equal((await ring(ada, "v\n")).basket.cash, -1000);
  await scanCard();
  await shows(ada, "Balance: $40.00");

  await live(ada);
  await press(ada, "1");
  await find(ada, (await ring(ada, "c\n")).sold.booking_number);
  await press(ada, "Refund or exchange");
  await type(ada, "djun\n");
  await live(ada);
  await press(ada, "1");
  await total("$10.00");
  await scanCard();
  await total("$0.00");
  assert.equal((await ring(ada, "c\n")).kind, "exchange");
  await shows(ada.getByTestId("last"), "Balance: $30.00");
  await press(ada, "Void");
  await shows(top(ada).getByTestId("due"), "$20.00");
  assert.equal((await ring(ada, "\n")).gift_cards, -1000);
});

test("cash is taken out, and the till is closed with its difference and exported", async () => {
  await ada.keyboard.press("m");
  await press(ada, "Remove cash");
  await answer(ada, { Amount: "500", Reason: "To the safe" });
  await shows(ada.getByTestId("last"), "To the safe");
  await ada.keyboard.press("m");
  await press(ada, "Close the till");
  // 1,000.50 + 32.50 + 12 × 40 + 10 − 500 = 1,023
  await answer(ada, { Counted: "1,020" });
  await shows(ada.getByTestId("difference"), "-$3.00");
  await press(top(ada), "Close the till");
  await shows(top(ada), "Closing 1");
  await shows(top(ada), "Gift cards and passes sold · $40.00");
  await press(top(ada), "Close");
  await press(ada, "Receipts");
  const table = readFileSync(await saved(ada, () => press(ada, "Export CSV")), "utf8").trim().split("\n");
  await accessible(ada);
  assert.equal(table.length, (await latest()).number + 1);
  assert.match(table.at(-1), /Ada,closing,,USD,1020\.00,-3\.00/);
  await ada.goto("/till?lang=de");
  await shows(ada, "Kasse eröffnen");
  assert.deepEqual(people.flatMap(({ wrong }) => wrong).filter((words) => !words.includes("net::ERR_FAILED")), []);
});
