/** A theater switches from another ticketing system, on a new installation. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

import { newPerson, openBrowser } from "../src/browser.js";
import { install } from "../src/installation.js";
import { api, signedIn } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";
import { chooseCard } from "../src/paying.js";
import { newPhone } from "../src/phones.js";
import { symbolOf } from "../src/photographs.js";

/** @import { Locator, Page } from "playwright-core" */

/** The color has enough contrast to be used unchanged. */
const BRAND = { name: "Riverside Theater", legalName: "Riverside Arts LLC", color: "#14532d" };
const PHONE = { viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true };
const QR_IMAGE = fileURLToPath(new URL("../../output/switching/ticket.png", import.meta.url));
const SEAT_MAP = {
  price_categories: [{ key: "stalls", name: "Stalls", color: "#2f7d4f" }],
  sections: [{ key: "stalls", name: "Stalls", price_category: "stalls", blocks: [{ rows: "A-F", seats: 10, at: [0, 5] }] }],
};
const [OLD_BARCODE, REFUNDED_BARCODE] = ["004711000001", "004712000001"];

/** @type {(hours: number) => string} The time in Phoenix, which is UTC-7 all year, that many hours from now. */
const localTime = (hours) => new Date(Date.now() + (hours - 7) * 3_600_000).toISOString().slice(0, 16);
const [tonight, nextWeek] = [2, 170].map(localTime);
const PROGRAM = JSON.stringify([["Uncle Vanya", tonight], ["The Seagull", nextWeek]].map(([name, startDate]) => ({
  "@context": "https://schema.org", "@type": "TheaterEvent", name, startDate,
  location: { name: "Old Boathouse" }, offers: { price: 30, priceCurrency: "USD" },
})));
const SOLD_TICKETS = `Order,Event,Start,Row,Seat,Price,Status,Name,E-mail,Barcode
4711,Uncle Vanya,${tonight},C,5,30,paid,Olga Olsen,olga@example.org,${OLD_BARCODE}
4711,Uncle Vanya,${tonight},C,6,30,paid,Olga Olsen,olga@example.org,004711000002
4712,Uncle Vanya,${tonight},C,7,30,refunded,Ray Ross,ray@example.org,${REFUNDED_BARCODE}
4713,The Seagull,${nextWeek},C,5,25,paid,Sam Stone,sam@example.org,004713000001
`;
/** A later export, with an unpaid order under another title, merchandise and a past date. */
const LATER_TICKETS = `Order,Event,Start,Row,Seat,Status,Product,Barcode
4714,The Seagull (schools),${nextWeek},D,1,pending,Entry,004714000001
4714,The Seagull (schools),${nextWeek},,,pending,T-shirt,004714000002
4600,Ivanov,2001-02-03T19:30,A,1,paid,Entry,004600000001
`;

let node, browser;

before(async () => {
  node = await install();
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

test("a theater signs up, imports its season, sells in its storefront and scans old and new tickets offline", async (t) => {
  const [owner, operator, buyer] = await Promise.all([{}, {}, PHONE].map((options) => newPerson(browser, node.url, options)));
  await signUp(owner.page, operator.page);
  const seller = await signedIn(node, "rita");
  const venue = await seller("POST", "/v1/venues", { name: "Old Boathouse", kind: "theater", city: "Phoenix", zip: "85004", country: "US" });
  await seller("POST", `/v1/venues/${venue.id}/halls`, { name: "Main stage", seat_map: SEAT_MAP });

  await owner.page.goto("/organizer/import");
  assert.match(await importFile(owner.page, "program.jsonld", PROGRAM), /Uncle Vanya/);
  await follow(owner.page.getByRole("main").getByRole("link", { name: "Import sold tickets" }));
  assert.match(await importFile(owner.page, "tickets.csv", SOLD_TICKETS), /Imported tickets: 3/);
  const isShown = (field) => owner.page.locator(`select[data-field=${field}]`).isVisible();
  assert.deepEqual([await isShown("event"), await isShown("consent")], [true, false]);
  await owner.page.getByRole("button", { name: "Show all fields" }).click();
  assert.ok(await isShown("consent"));
  await importWithDecisions(owner.page);

  await owner.page.goto("/organizer/storefront");
  const storefront = await owner.page.getByTestId("storefront-url").getAttribute("href");
  assert.equal(storefront, `${node.url}/s/riverside-theater`);
  const { performance, code } = await buyTicket(buyer.page, storefront);
  const { seats } = await api(node.url)("GET", `/v1/performances/${performance}/seats`);
  assert.equal(seats.filter(({ status }) => status === "booked").length, 3);

  const scanner = await seller("POST", `/v1/offices/${venue.id}/members`, { name: "Foyer", duty: "scanner" });
  const attendance = () => seller("GET", `/v1/performances/${performance}/door/count`);
  const phone = await newPhone(t, browser, node);
  await phone.page.goto(`/door#${scanner.setup.code}`);
  await phone.is("online");
  assert.doesNotMatch(JSON.stringify(await phone.kept()), new RegExp(`${OLD_BARCODE}|Olga Olsen`));
  phone.wifi.cut();
  await phone.button("Start camera").click();
  assert.equal(await phone.verdict(() => phone.film(symbolOf([[OLD_BARCODE, "Numeric"]]))), "admitted, alone");
  await phone.page.keyboard.press("Escape");
  await phone.button("Stop camera").click();
  assert.equal(await phone.scan(code), "admitted, alone");
  for (const again of [OLD_BARCODE, code]) assert.equal(await phone.scan(again), "used, alone");
  assert.equal(await phone.scan(REFUNDED_BARCODE), "unknown_barcode, alone");
  await phone.is("alone", 2);
  assert.equal((await attendance()).admitted, 0);

  await phone.reconnect();
  await phone.is("online");
  assert.deepEqual(await attendance(), { admitted: 2, inside: 2, objections: 0, sold: 3 });
  for (const again of [OLD_BARCODE, code]) assert.equal(await phone.scan(again), "used");
  assert.deepEqual([...owner.wrong, ...operator.wrong, ...buyer.wrong], []);
});

/** @type {(page: Page, operator: Page) => Promise<void>} Creates the theater, gets it approved, and sets its payout account and color. */
async function signUp(page, operator) {
  await page.goto("/sell");
  await follow(page.getByTestId("sell-sign-up"));
  await fill(page, { name: "Rita Rivers", ...node.login("rita") });
  await follow(page.getByTestId("sign-up").getByRole("button"));
  await fill(page, { name: BRAND.name, legal_name: BRAND.legalName });
  await follow(page.getByTestId("organization-create"));

  await signInAs(operator, node, "operator");
  await operator.goto("/operator");
  await follow(operator.getByTestId("pending-organizations"));
  await follow(operator.getByTestId("set-active"));

  await page.goto("/organizer/payouts");
  await page.getByTestId("payouts-form-save").click();
  await page.waitForURL((url) => url.origin !== node.url);
  await page.getByRole("button").click();
  await page.locator("[data-testid=payouts-status][data-status=ready]").waitFor();
  await page.goto("/organizer/settings");
  await fill(page, { color: BRAND.color });
  await follow(page.getByTestId("profile-form-save"));
}

/** @type {(page: Page, name: string, text: string) => Promise<string>} Previews and applies a file, and returns the result's text. */
async function importFile(page, name, text) {
  const result = page.locator("#import-result");
  await page.locator("#import-file").setInputFiles({ name, mimeType: "text/plain", buffer: Buffer.from(text) });
  for (const button of ["import-preview", "import-apply"]) {
    await page.getByTestId(button).click();
    await result.locator("h2, [role=alert]").first().waitFor();
    assert.deepEqual(await result.getByRole("alert").allInnerTexts(), []);
  }
  await result.getByRole("heading", { name: "Import complete" }).waitFor();
  return result.innerText();
}

/** @param {Page} page */
async function importWithDecisions(page) {
  const result = page.locator("#import-result");
  const apply = page.getByTestId("import-apply");
  const target = (/** @type {string} */ value) => page.locator("#import-values").getByRole("combobox", { name: value });
  const preview = async (/** @type {string} */ expected) => {
    await page.getByTestId("import-preview").click();
    await result.getByText(expected).waitFor();
  };
  await page.locator("#import-file").setInputFiles({ name: "later.csv", mimeType: "text/csv", buffer: Buffer.from(LATER_TICKETS) });
  await preview("Rows that need your decision: 2");
  assert.equal(await apply.count(), 0);
  assert.equal(await target("Ivanov").locator("option:checked").innerText(), "Leave out");

  const seagull = await target("(schools)").getByRole("option", { name: "The Seagull" }).getAttribute("value");
  await target("(schools)").selectOption(seagull);
  await target("pending").selectOption({ label: "Import as valid tickets" });
  await preview("Earlier tickets that this file no longer lists: 1");
  await target("T-shirt").selectOption({ label: "Leave out" });
  assert.equal(await apply.count(), 0, "a changed target needs a new preview");
  await preview("Rows left out: 2");
  await apply.click();
  await result.getByText("Imported tickets: 1").waitFor();
}

/** @type {(page: Page, storefront: string) => Promise<{performance: string, code: string}>} */
async function buyTicket(page, storefront) {
  await page.goto(storefront);
  await assertBrand(page, storefront);
  await follow(page.getByTestId("events").getByRole("link", { name: "Uncle Vanya" }));
  assert.match(page.url().replace(storefront, ""), /^\/uncle-vanya-\w+$/);
  await assertBrand(page, storefront);

  await follow(page.locator("main a[href^='/performances/']:visible").first());
  await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await page.locator("[data-testid=live][data-state=live]").waitFor();
  await assertBrand(page, storefront);
  const performance = new URL(page.url()).pathname.split("/").at(-1);
  await page.getByTestId("best-available").getByLabel("Tickets").fill("1");
  await page.getByRole("button", { name: "Find the best seats" }).click();
  await page.getByTestId("proposal").waitFor();
  await follow(page.locator("[data-continue]:visible"));

  await assertBrand(page, storefront);
  assert.ok((await page.locator("body").innerText()).includes(BRAND.legalName), "the checkout names the legal seller");
  await page.getByLabel("E-mail", { exact: true }).fill("nina@example.org");
  await page.getByLabel("Name").fill("Nina Novak");
  await chooseCard(page);
  await page.getByTestId("pay").click();
  await page.locator("[data-testid=order-status][data-status=booked]").waitFor();
  await page.waitForLoadState();
  await assertBrand(page, storefront);

  await page.getByTestId("qr").screenshot({ path: QR_IMAGE, caret: "initial" });
  const { stdout } = await promisify(execFile)("zbarimg", ["--quiet", "--raw", "-Sdisable", "-Sqrcode.enable", QR_IMAGE]);
  return { performance, code: stdout.trim() };
}

/** @type {(page: Page, storefront: string) => Promise<void>} Also checks that the page fits the phone. */
async function assertBrand(page, storefront) {
  const shown = await page.getByTestId("brand").evaluate((link) => ({
    name: link.textContent.trim(),
    home: link.getAttribute("href"),
    title: document.title.split(" · ").at(-1),
    color: getComputedStyle(link).getPropertyValue("--accent"),
    width: document.documentElement.scrollWidth,
  }));
  const expected = { name: BRAND.name, home: new URL(storefront).pathname, title: BRAND.name, color: BRAND.color, width: PHONE.viewport.width };
  assert.deepEqual(shown, expected, `${page.url()} shows ${JSON.stringify(shown)}`);
}

/** @param {Locator} control a link or button that loads another page */
async function follow(control) {
  await Promise.all([control.page().waitForEvent("load"), control.click()]);
}

/** @type {(page: Page, fields: Record<string, string>) => Promise<void>} */
async function fill(page, fields) {
  for (const [name, value] of Object.entries(fields)) await page.locator(`main [name="${name}"]`).fill(value);
}
