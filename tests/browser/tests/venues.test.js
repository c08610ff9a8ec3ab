/** A club, a festival and a museum follow their guides, from a new installation to the day's report. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { field, fill, follow, group, newEvent, newSeller } from "../src/back-office.js";
import { eventually, newPerson, openBrowser } from "../src/browser.js";
import { measureEffort } from "../src/effort.js";
import { install } from "../src/installation.js";
import { chooseCard } from "../src/paying.js";

/** @import { Locator, Page } from "playwright-core" */

const MINUTE_MS = 60_000;
const SLOT_MS = 30 * MINUTE_MS;
const DAY_MS = 1440 * MINUTE_MS;
const PHONE = { viewport: { width: 390, height: 844 } };
/** These zones have no daylight saving time, and are at most four hours apart. */
const ZONES = ["Pacific/Honolulu", "America/Phoenix", "America/Sao_Paulo", "Africa/Abidjan", "Asia/Dubai", "Asia/Singapore", "Pacific/Guadalcanal"];

/** @type {(ms: number, timeZone: string) => string} As in a `datetime-local` field. */
const localTime = (ms, timeZone) => new Date(ms).toLocaleString("sv", { timeZone }).slice(0, 16).replace(" ", "T");
/** The node's clock cannot be set, so the venues are in a zone where it is about noon. */
const ZONE = ZONES.find((zone) => /T1[0-3]/.test(localTime(Date.now(), zone)));
/** Every event begins today, in 30 to 60 minutes. */
const START_MS = Math.ceil(Date.now() / SLOT_MS + 1) * SLOT_MS;
/** @type {(offset: number) => string} */
const day = (offset) => localTime(START_MS + offset * DAY_MS, ZONE).slice(0, 10);
/** @type {(nth: number) => string} The time of a day's nth half-hour slot. */
const slot = (nth) => localTime(START_MS + nth * SLOT_MS, ZONE).slice(11);

/** @type {Awaited<ReturnType<typeof install>>} */
let node;
/** @type {import("playwright-core").Browser} */
let browser;
/** The page errors of each buyer and door phone. @type {string[][]} */
const errors = [];

before(async () => {
  node = await install();
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/** @type {(scope: Page | Locator, name: string) => Promise<void>} */
const press = (scope, name) => scope.getByRole("button", { name, exact: true }).click();
/** @type {(page: Page, title: string) => Promise<void>} */
const unfold = (page, title) => page.locator("summary", { hasText: title }).click();
/** @type {(page: Page, link: Locator) => Promise<unknown>} */
const open = (page, link) => Promise.all([page.waitForEvent("load"), link.click()]);

/** @type {(url: string) => Promise<Page>} */
async function openOnPhone(url) {
  const { page, wrong } = await newPerson(browser, node.url, PHONE);
  errors.push(wrong);
  await page.goto(url);
  return page;
}

/** @type {(page: Page, values: Record<string, string>) => Promise<void>} Fills in the form for an event without seats at a new venue. */
async function enterEvent(page, values) {
  await follow(page, "Events");
  await newEvent(page, "Without seats");
  await unfold(page, "Venue type, country and time zone");
  await fill(page, { Start: `${day(0)}T${slot(0)}`, City: "Harborview", Country: "US", "Time zone": ZONE, ...values });
}

/** @type {(page: Page, title: string) => Promise<void>} */
async function manageEvent(page, title) {
  await follow(page, "Events");
  await follow(page, title);
}

/** @type {(page: Page, title: string, nth?: number) => Promise<void>} */
async function managePerformance(page, title, nth = 0) {
  await manageEvent(page, title);
  await open(page, page.getByTestId("dates").locator("tbody tr").nth(nth).getByRole("link").first());
}

/** @type {(page: Page, name: string) => Promise<Page>} A buyer follows a link in the storefront. */
async function visitShop(page, name) {
  await page.goto("/organizer/storefront");
  const buyer = await openOnPhone(await page.getByTestId("storefront-url").getAttribute("href"));
  await follow(buyer, name);
  return buyer;
}

/** @type {(buyer: Page, quantities: Record<string, number>) => Promise<void>} Holds tickets by type, and continues to the checkout. */
async function chooseTickets(buyer, quantities) {
  await buyer.locator("#ticket-form[data-ready]").waitFor();
  for (const [type, quantity] of Object.entries(quantities)) {
    await buyer.getByRole("spinbutton", { name: type }).fill(String(quantity));
  }
  await open(buyer, buyer.getByTestId("basket-continue"));
}

/** @type {(buyer: Page, name: string, total: RegExp) => Promise<void>} */
async function pay(buyer, name, total) {
  await buyer.getByLabel("E-mail", { exact: true }).fill(`${name.split(" ")[0].toLowerCase()}@example.org`);
  await buyer.getByLabel("Name", { exact: true }).fill(name);
  if (await buyer.locator("#payment").isVisible()) await chooseCard(buyer);
  await buyer.getByTestId("pay").filter({ hasText: total }).click();
  await buyer.locator("[data-testid=order-status][data-status=booked]").waitFor();
}

/** @type {(page: Page) => Promise<void>} */
async function openBoxOffice(page) {
  await page.goto("/organizer/box-office");
  await follow(page, "Box office and door");
}

/** @type {(page: Page) => Promise<Page>} Sets up a phone that may look up guests. */
async function addScanner(page) {
  await openBoxOffice(page);
  await press(page, "Add a scanner");
  const dialog = page.locator("dialog[open]");
  await dialog.getByLabel("Name").fill("Front door");
  await dialog.getByLabel("Allow guest lookup").check();
  await dialog.getByLabel("Name").press("Enter");
  const door = await openOnPhone(await dialog.locator("input[name=setup]").inputValue());
  await door.locator("[data-testid=line][data-state=online]").waitFor();
  return door;
}

/** @type {(door: Page, name: string) => Promise<Locator>} */
async function findAtDoor(door, name) {
  await door.getByRole("searchbox").click();
  await door.keyboard.insertText(name);
  await press(door, "Search");
  return door.getByTestId("found");
}

/** @type {(door: Page, name: string, count: number) => Promise<void>} */
async function admitGroup(door, name, count) {
  await press(await findAtDoor(door, name), "Check in all");
  await door.locator("[data-verdict=admitted]").getByText(`${count} of ${count} checked in`).waitFor();
}

/** @type {(page: Page, expected: {net: string, admitted: string}) => Promise<void>} */
async function checkReport(page, expected) {
  await page.goto("/organizer/analytics");
  await open(page, page.getByTestId("periods").getByRole("link", { name: "Today" }));
  const read = async () => ({ net: await page.getByTestId("net").innerText(), admitted: await page.getByTestId("admitted").innerText() });
  // The sales figures are summed in the background.
  await eventually(`net sales of ${expected.net}`, async () => (await read()).net === expected.net || void (await page.reload()));
  assert.deepEqual(await read(), expected);
}

test("a club withholds tickets for its guest list, and sells the rest", async () => {
  const { page, wrong, effort } = await newSeller(node, browser, "club");
  await enterEvent(page, { Title: "Basement Night", Name: "The Basement", Capacity: "32", "General admission, Adult": "15" });
  await follow(page, "Publish event");
  await managePerformance(page, "Basement Night");
  await follow(page, "Capacity");
  await fill(page, { "Withheld tickets": "30" });
  await follow(page, "Save");

  const buyer = await visitShop(page, "Basement Night");
  await follow(buyer, "Get tickets");
  await chooseTickets(buyer, { Adult: 2 });
  await pay(buyer, "Nina Novak", /\$30\b/);

  await managePerformance(page, "Basement Night");
  assert.deepEqual(await page.getByTestId(/^(free|withheld)$/).allInnerTexts(), ["0", "30"]);
  await follow(page, "Guest list");
  await effort();
  const crew = Array.from("ABCDEFGHIJKLMNOPQR", (initial) => `${initial}. Roadie`);
  await fill(page, { Guests: ["Ana Ruiz +2", "Theo Brandt, 2", ...crew].join("\n") });
  await follow(page, "Preview");
  await follow(page, "Add to the guest list");
  assert.equal((await effort()).forms, 1);
  assert.equal(await page.getByTestId("guest").count(), 20);
  const guestList = page.url();

  const door = await addScanner(page);
  await admitGroup(door, "ruiz", 3);
  await press(door, "Next");
  await admitGroup(door, "novak", 2);
  await page.goto(guestList);
  assert.equal(await page.getByTestId("guests-arrived").innerText(), "Arrived: 3 of 23");
  await checkReport(page, { net: "$30.00", admitted: "5" });
  assert.deepEqual([wrong, errors].flat(2), []);
});

test("a festival sells named passes with camping, also after one day's capacity is raised", async () => {
  const { page, wrong } = await newSeller(node, browser, "festival");
  await enterEvent(page, { Title: "Meadow Days", Name: "The Meadow", Capacity: "500", "General admission, Adult": "60" });
  await follow(page, "Publish and repeat");
  await fill(page, { "First day": day(1), "Last day": day(2), "Times 1": slot(0) });
  await follow(page, "Preview dates");
  await follow(page, "Create all");
  await follow(page, "Edit event");
  await unfold(page, "Names and transfers");
  await field(page, "Name on the tickets").selectOption({ label: "Ask for each attendee’s name" });
  await follow(page, "Save");
  await follow(page, "Prices and rules");
  await unfold(page, "Add an add-on");
  await group(page, "Add an add-on").getByLabel("Name").fill("Camping");
  await group(page, "Add an add-on").getByLabel("Unit price").fill("25");
  await follow(page, "Save");
  await follow(page, "Save and apply");

  await follow(page, "Passes");
  await follow(page, "New pass");
  await fill(page, { Name: "Weekend pass", "General admission, Adult": "150" });
  for (const date of await group(page, "Meadow Days").getByRole("checkbox").all()) await date.check();
  await follow(page, "Save");
  await managePerformance(page, "Meadow Days", 1);
  await follow(page, "Capacity");
  await fill(page, { Capacity: "600" });
  await follow(page, "Save");

  const buyer = await visitShop(page, "Weekend pass");
  assert.doesNotMatch(await buyer.getByRole("main").innerText(), /seat|season/i);
  await follow(buyer, "Choose passes");
  await chooseTickets(buyer, { Adult: 2 });
  await buyer.getByRole("spinbutton", { name: "Camping" }).fill("1");
  for (const [nth, name] of ["Omar Haddad", "Lucy Park"].entries()) await buyer.getByTestId("attendee").nth(nth).fill(name);
  await pay(buyer, "Omar Haddad", /\$325\b/);
  await managePerformance(page, "Meadow Days", 1);
  assert.equal(await page.getByTestId("free").innerText(), "598");

  const door = await addScanner(page);
  const found = await findAtDoor(door, "lucy");
  await found.getByText("Camping").waitFor();
  await press(found.getByRole("listitem").filter({ hasText: "Lucy Park" }), "Check in");
  await door.locator("[data-verdict=admitted]").getByText("Lucy Park").waitFor();
  await checkReport(page, { net: "$325.00", admitted: "1" });
  assert.deepEqual([wrong, errors].flat(2), []);
});

test("a museum sells time slots online, and invoices and admits a school class", async (t) => {
  const { page, wrong, effort } = await newSeller(node, browser, "museum");
  await enterEvent(page, { Title: "Old Maps", Name: "Map Museum", Capacity: "40", "General admission, Adult": "12" });
  await unfold(page, "Ticket types and tax");
  for (const [nth, type, price] of [[2, "Child", "5"], [3, "Infant", "0"]]) {
    await press(group(page, "Ticket types"), "Add");
    await fill(page, { [`Ticket types ${nth}`]: String(type) });
    await field(page, "General admission, Adult").click();
    await fill(page, { [`General admission, ${type}`]: String(price) });
  }
  await follow(page, "Publish and repeat");
  await field(page, "Each day").selectOption({ label: "Every 30 minutes" });
  await fill(page, {
    "First day": day(0), "Last day": day(19), "First time": slot(0), "Last time": slot(3),
    "Admit from \\(minutes before the start\\)": "60", "Admit until \\(minutes after the start\\)": "30",
  });
  await follow(page, "Preview dates");
  await follow(page, "Create all");
  await follow(page, "Prices and rules");
  await unfold(page, "Cancellations and exchanges");
  await field(page, "Exchanges").selectOption({ label: "Buyers may exchange tickets" });
  await follow(page, "Save");
  await follow(page, "Save and apply");

  const parent = await visitShop(page, "Old Maps");
  await open(parent, parent.getByTestId("performance").nth(1));
  await chooseTickets(parent, { Infant: 1 });
  await pay(parent, "Pia Lund", /./);
  await follow(parent, "Cancel tickets");
  await parent.getByRole("checkbox").check();
  await follow(parent, "Continue");
  await open(parent, parent.getByTestId("cancel-confirm"));
  await parent.getByRole("heading", { name: "Canceled booking" }).waitFor();

  const visitor = await visitShop(page, "Old Maps");
  /** @param {number} offset */
  const showDay = async (offset) => {
    await visitor.getByLabel("Day", { exact: true }).fill(day(offset));
    await follow(visitor, "Show times");
  };
  await showDay(18);
  await open(visitor, visitor.getByTestId("performance").first());
  await chooseTickets(visitor, { Adult: 1 });
  await pay(visitor, "Vic Adler", /\$12\b/);
  await follow(visitor, "Exchange tickets");
  await showDay(0);
  assert.equal(await visitor.getByRole("radio").count(), 4);
  await visitor.getByRole("radio").last().check();
  await follow(visitor, "Continue");
  await visitor.getByTestId("pay").click();
  await visitor.locator("[data-testid=order-status][data-status=booked]").waitFor();

  await openBoxOffice(page);
  await follow(page, "Go to the till");
  await page.getByRole("button", { name: "Till 1" }).click();
  await page.getByLabel("Float").fill("100");
  await press(page, "Open the till");
  await page.getByTestId("quantities").waitFor();
  await effort();
  for (const [type, quantity] of [["Child", "30"], ["Adult", "2"]]) {
    await page.getByRole("spinbutton", { name: type }).click();
    await page.keyboard.insertText(quantity);
  }
  await page.getByTestId("total").getByText("$174.00").waitFor();
  await press(page, "Invoice");
  await page.getByLabel("Bill to").click();
  // The till would take keys at this speed for a handheld scanner.
  await page.keyboard.insertText("Hill School");
  await press(page.locator("dialog[open]"), "Sell");
  await page.getByTestId("last").getByText(/^Receipt /).waitFor();
  const { clicks: tillClicks } = await effort();

  const door = await addScanner(page);
  const doorEffort = await measureEffort(door);
  await door.reload();
  await door.locator("[data-testid=line][data-state=online]").waitFor();
  await admitGroup(door, "hill school", 32);
  const { clicks: doorClicks } = await doorEffort();
  t.diagnostic(JSON.stringify({ tillClicks, doorClicks }));
  assert.ok(tillClicks > 0 && tillClicks <= 12, `${tillClicks} clicks at the till`);
  assert.ok(doorClicks > 0 && doorClicks <= 3, `${doorClicks} clicks at the door`);

  await press(door, "Next");
  await press(await findAtDoor(door, "adler"), "Check in");
  await door.getByRole("alertdialog", { name: "Too early" }).waitFor();
  await checkReport(page, { net: "$186.00", admitted: "32" });
  assert.deepEqual([wrong, errors].flat(2), []);
});
