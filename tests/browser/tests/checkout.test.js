/** The checkout on a phone, with and without JavaScript: its choices, its Pay button, and keeping what was typed. */

import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";

import { violations } from "../src/axe.js";
import { eventually, newPerson, openBrowser } from "../src/browser.js";
import { putOnSale, putStandingOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { checkOut, chooseCard } from "../src/paying.js";

/** @typedef {import("playwright-core").Page} Page */

const SCREENSHOTS = fileURLToPath(new URL("../../output/checkout", import.meta.url));
const LANGUAGES = readdirSync(new URL("../../../node/texts/languages", import.meta.url)).sort();
const PHONE = { width: 390, height: 844 };

/** @type {Awaited<ReturnType<typeof startMarquee>>} */
let node;
/** @type {import("playwright-core").Browser} */
let browser;
let event = "";
let performance = "";

before(async () => {
  node = await startMarquee({ empty: true });
  browser = await openBrowser();
  const organizer = await signedIn(node, "organizer");
  const { hall } = await putOnSale(organizer);
  ({ id: event } = await organizer("POST", "/v1/events", { kind: "theatre", title: "The Matinee" }));
  ({ id: performance } = await organizer("POST", "/v1/performances", {
    event_id: event, hall_id: hall, starts_at: "2099-06-01T15:00", currency: "USD", concessions: ["adult", "child"],
    prices: ["front", "rear"].flatMap((category) => [{ category, amount: 4000 }, { category, concession: "child", amount: 2000 }]),
    tax: { rate_percent: "19", included: true, rounding: "line" },
    add_ons: [{ key: "program", name: "Program", amount: 500, max_per_order: 10 }], questions: [{ key: "diet", label: "Your diet" }],
    donation: { name: "New roof", suggested_amounts: [200] },
  }));
  await organizer("POST", `/v1/events/${event}/promo-codes`, { code: "SPRING", percent_off: "25" });
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/**
 * @param {Page} page
 * @param {string} amount
 */
const totalIs = (page, amount) => page.getByTestId("total").filter({ hasText: amount }).waitFor();

/**
 * Saves a light and a dark screenshot, and checks the page's width and accessibility.
 * @param {Page} page
 * @param {string} name
 */
async function inspect(page, name) {
  for (const colorScheme of /** @type {const} */ (["dark", "light"])) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-${colorScheme}.png`), fullPage: true });
  }
  assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= PHONE.width, name);
  assert.deepEqual(await violations(page), [], name);
}

test("a type change and a code keep the hold, the buyer's details and the payment form", async () => {
  const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE });
  await checkOut(page, performance, "pia@example.org", "Pia Payer");
  await chooseCard(page);
  const url = page.url();
  await page.getByTestId("ticket-type").selectOption("child");
  await totalIs(page, "$20.00");

  await page.getByText("Have a promo code?").click();
  await page.getByTestId("code").fill("winter");
  await page.getByTestId("code").press("Enter");
  await page.getByTestId("code-fault").filter({ hasText: "not valid" }).waitFor();
  await inspect(page, "wrong-code");
  await page.getByTestId("code").fill("spring");
  await page.getByTestId("code").press("Enter");
  await totalIs(page, "$15.00");
  assert.match(await page.getByTestId("order-summary").innerText(), /Discount: SPRING\s+−\$5\.00[^]*19% tax\s+\$2\.39/);
  await inspect(page, "code");

  assert.equal(page.url(), url);
  assert.equal(await page.getByLabel("Name").inputValue(), "Pia Payer");
  assert.equal(await page.getByTestId("payment-form").getAttribute("data-amount"), "1500");
  await page.getByTestId("pay").filter({ hasText: "$15.00" }).click();
  await page.locator("[data-testid=order-status][data-status=booked]").waitFor();

  // Other seats keep the code, the donation, the add-on and the consent.
  await checkOut(page, performance, "pia@example.org", "Pia Payer");
  await page.waitForLoadState();
  await page.locator("[name=marketing_consent]").check();
  await page.getByTestId("donation").getByText("$2.00").click();
  await totalIs(page, "$42.00");
  await page.getByTestId("add-on").fill("1");
  await page.getByTestId("add-on").press("Enter");
  await totalIs(page, "$47.00");
  await page.getByText("Have a promo code?").click();
  await page.getByTestId("code").fill("spring");
  await page.getByTestId("code").press("Enter");
  await totalIs(page, "$37.00");
  await page.getByTestId("release").click();
  await page.waitForURL("**/performances/**");
  await checkOut(page, performance, "pia@example.org", "Pia Payer");
  await totalIs(page, "$37.00");
  assert.ok(await page.locator("[name=marketing_consent]").isChecked());
  assert.deepEqual(wrong, []);
  await context.close();
});

/**
 * Scrolls to Pay and presses it at once. A locator's click would wait until the button has stopped moving.
 * @param {Page} page
 */
async function tapPay(page) {
  const { x, y } = await page.getByTestId("pay").evaluate((button) => {
    button.scrollIntoView({ block: "center", behavior: "instant" });
    const { left, top, width, height } = button.getBoundingClientRect();
    return { x: left + width / 2, y: top + height / 2 };
  });
  await page.mouse.click(x, y, { delay: 100 });
}

test("in every language, a tap on Pay orders or shows why not, and the details last until the booking", async () => {
  const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE });
  await checkOut(page, performance, "tia@example.org", "Tia Tapper");
  const checkout = page.url();
  const pay = page.getByTestId("pay");
  await page.getByLabel("Your diet").fill("Vegan");
  await page.locator("details:has(#billing-address) summary").click();
  await page.locator("#billing-address").fill("1 Quay Street");
  await page.locator("[name=marketing_consent]").check();
  const assertDetails = async (/** @type {string} */ step) => {
    await page.locator("[data-testid=payment-form][data-ready=true]").waitFor();
    const names = ["email", "name", "answer.diet", "billing_address"];
    const values = await Promise.all(names.map((name) => page.locator(`[name="${name}"]`).inputValue()));
    assert.deepEqual(values, ["tia@example.org", "Tia Tapper", "Vegan", "1 Quay Street"], step);
    assert.ok(await page.locator("[name=marketing_consent]").isChecked(), step);
  };

  // Orders get no response, so one hold serves all languages.
  let orders = 0;
  const devTools = await context.newCDPSession(page);
  await page.route(checkout, () => void orders++);
  for (const [index, language] of LANGUAGES.entries()) {
    await page.locator(`[name=lang][value=${language}]`).click();
    await page.locator(`html[lang=${language}]`).waitFor();
    await assertDetails(language);
    const label = await pay.innerText();
    await tapPay(page);
    await eventually(`the order in ${language}`, async () => orders > index);
    await devTools.send("Page.stopLoading");
    await pay.filter({ hasText: label }).waitFor();

    await page.getByTestId("add-on").fill(String(index + 1));
    await tapPay(page);
    await page.getByTestId("payment-problem").waitFor();
    assert.notEqual(await pay.innerText(), label, language);
    assert.equal(orders, index + 1, `a total that was not shown is ordered in ${language}`);
  }
  await page.unrouteAll({ behavior: "ignoreErrors" });

  const shift = await pay.evaluate(async (button) => {
    const painted = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    await painted();
    const before = button.getBoundingClientRect().top;
    document.querySelector("iframe").style.marginBottom = "80px";
    await painted();
    return button.getBoundingClientRect().top - before;
  });
  assert.ok(Math.abs(shift) < 2, `a taller payment form moves the button by ${shift} pixels`);

  await page.goto(checkout);
  await assertDetails("a new visit");
  const codeBox = page.locator("#code-box summary");
  await codeBox.click();
  await page.getByTestId("code").fill("winter");
  await page.getByTestId("code").press("Enter");
  await page.getByTestId("code-fault").waitFor();
  await codeBox.click();
  await tapPay(page);
  await page.locator("#code-box[open] #code:focus").waitFor();

  // Clearing the code leaves the total as it is, so one tap pays.
  await chooseCard(page, "card_declined");
  await page.getByTestId("code").fill("");
  await tapPay(page);
  await page.locator("[data-testid=order-status][data-status=declined]").waitFor();
  await page.getByTestId("next-step").click();
  await assertDetails("a decline");
  await tapPay(page);
  await page.locator("[data-testid=order-status][data-status=booked]").waitFor();
  await page.waitForFunction(() => !JSON.stringify({ ...sessionStorage, ...localStorage }).includes("Tapper"));
  assert.deepEqual(wrong, []);
  await context.close();
});

test("without JavaScript, a link's code reaches the hold, and an unsaved change is shown before it is charged", async () => {
  const { context, page } = await newPerson(browser, node.url, { viewport: PHONE, javaScriptEnabled: false });
  await page.goto(`/performances/${performance}?code=winter`);
  await page.getByTestId("code-rejected").waitFor();
  await page.goto(`/events/${event}?code=spring`);
  await page.getByTestId("performance").click();
  await page.getByTestId("code-notice").filter({ hasText: "25% off" }).waitFor();
  const response = await context.request.get(page.url());
  assert.match(response.headers()["cache-control"], /private/);
  await page.getByTestId("best-available").getByRole("button").click();
  await totalIs(page, "$60.00");

  await page.getByLabel("E-mail", { exact: true }).fill("noa@example.org");
  await page.getByLabel("Name").fill("Noa Script");
  await page.getByTestId("ticket-type").last().selectOption("child");
  await page.getByTestId("pay").click();
  await page.getByTestId("review").waitFor();
  await totalIs(page, "$45.00");
  await page.getByTestId("remove-code").click();
  await totalIs(page, "$60.00");
  await page.getByRole("button", { name: "Deutsch" }).click();
  await page.locator("html[lang=de]").waitFor();
  assert.equal(await page.locator("[name=name]").inputValue(), "Noa Script");
  await context.close();
});

test("standing room has steppers and one button, with and without JavaScript", async () => {
  const organizer = await signedIn(node, "organizer");
  const { venue } = await putOnSale(organizer);
  const id = await putStandingOnSale(organizer, venue);
  for (const javaScriptEnabled of [true, false]) {
    const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE, javaScriptEnabled });
    await page.goto(`/performances/${id}`);
    if (javaScriptEnabled) {
      await page.locator("#ticket-form[data-ready]").waitFor();
      await page.getByLabel("Quantity: Adult").fill("5");
      await page.getByLabel("One more: Student").click();
      assert.equal(await page.getByTestId("basket-total").innerText(), "$85.00");
      assert.equal(await page.getByLabel("One more: Adult").getAttribute("aria-disabled"), "true", "the limit covers both types");
      await inspect(page, "standing-room");
      await page.getByLabel("One less: Student").click();
    }
    await page.getByLabel("Quantity: Adult").fill("4");
    assert.doesNotMatch(await page.locator("body").innerText(), /seat/i);
    // This locator fails if it matches more than one element.
    const button = await page.getByRole("button", { name: "Continue" }).boundingBox();
    assert.ok(button && button.y + button.height <= PHONE.height, "the button is on the first screen");
    await page.getByRole("button", { name: "Continue" }).click();
    await page.getByTestId("pay").filter({ hasText: "$60" }).waitFor();
    await page.waitForLoadState();
    await page.locator("[name=name]").fill("Ada");
    if (javaScriptEnabled) {
      await page.getByLabel("One more").click();
    } else {
      await page.getByLabel("Quantity").fill("5");
      await page.getByTestId("update").click();
    }
    await totalIs(page, "$75.00");
    assert.doesNotMatch(await page.locator("body").innerText(), /seat/i);
    if (javaScriptEnabled) await inspect(page, "standing-checkout");
    await page.getByTestId("extend").click();
    await page.getByTestId("extend").waitFor({ state: "detached" });
    assert.equal(await page.locator("[name=name]").inputValue(), "Ada", "changing and extending the hold keeps the input");
    assert.deepEqual(wrong, []);
    await context.close();
  }
});

test("another ticket gets a name field, and the typed names stay", async () => {
  const organizer = await signedIn(node, "organizer");
  const id = await putStandingOnSale(organizer, (await putOnSale(organizer)).venue);
  const { id: named } = (await organizer("GET", `/v1/performances/${id}`)).event;
  await organizer("PUT", `/v1/events/${named}`, { title: "Cellar Sessions", ticket_policy: { attendee_names: true, transfers: false } }, { "if-match": "*" });
  const { context, page, wrong } = await newPerson(browser, node.url, { viewport: PHONE });
  await page.goto(`/performances/${id}`);
  await page.locator("#ticket-form[data-ready]").waitFor();
  await page.getByLabel("Quantity: Adult").fill("1");
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByTestId("pay").waitFor();
  await page.waitForLoadState();
  const names = page.getByTestId("attendee");
  await names.fill("Ida Lund");
  await page.getByLabel("One more").click();
  await names.nth(1).fill("Jo Berg");
  assert.equal(await names.first().inputValue(), "Ida Lund");
  await page.getByTestId("release").click();
  await page.locator("#ticket-form[data-ready]").waitFor();
  await page.getByLabel("Quantity: Adult").fill("2");
  await page.getByRole("button", { name: "Continue" }).click();
  await page.getByTestId("pay").waitFor();
  await page.waitForLoadState();
  assert.deepEqual([await names.first().inputValue(), await names.last().inputValue()], ["Ida Lund", "Jo Berg"], "other tickets keep the names");
  await inspect(page, "names-checkout");
  await page.locator("[name=name]").fill("Ada");
  await page.locator("[name=email]").fill("ada@example.com");
  await chooseCard(page);
  await page.getByTestId("pay").click();
  await page.getByTestId("attendees-link").click();
  await page.getByTestId("attendees-form").waitFor();
  await inspect(page, "names-form");
  await names.nth(1).fill("Kai Holm");
  await page.getByTestId("attendees-save").click();
  await page.getByTestId("attendees-link").waitFor();
  assert.deepEqual(await page.getByTestId("attendee-name").allInnerTexts(), ["Ida Lund", "Kai Holm"]);
  assert.deepEqual(wrong, []);
  await context.close();
});

test("a buyer who chooses again cannot pay before replacing or confirming the earlier choice", async () => {
  const organizer = await signedIn(node, "organizer");
  const id = await putStandingOnSale(organizer, (await putOnSale(organizer)).venue);
  for (const javaScriptEnabled of [true, false]) {
    const { context, page } = await newPerson(browser, node.url, { viewport: PHONE, javaScriptEnabled });
    for (const quantity of ["2", "3"]) {
      await page.goto(`/performances/${id}`);
      if (javaScriptEnabled) await page.locator("#ticket-form[data-ready]").waitFor();
      await page.getByLabel("Quantity: Adult").fill(quantity);
      await page.getByRole("button", { name: "Continue" }).click();
      await page.getByTestId("pay").waitFor();
    }
    await page.locator("[name=name]").fill("Ada");
    await page.locator("[name=email]").fill("ada@example.com");
    await page.getByTestId("pay").click();
    await page.locator("[data-testid=keep-all]:focus").waitFor();
    if (javaScriptEnabled) await inspect(page, "repeated-choice");
    await page.getByTestId("replace-choice").click();
    await totalIs(page, "$45.00");
    assert.equal(await page.getByTestId("repeated-choice").count(), 0);
    await context.close();
  }
});

test("a hall with seats and an area has one way to continue with standing tickets", async () => {
  const organizer = await signedIn(node, "organizer");
  const { venue } = await putOnSale(organizer);
  const areas = [{ key: "floor", name: "Floor", capacity: 50, outline: [[-8, 16], [8, 16], [8, 19], [-8, 19]] }];
  const hall = await organizer("POST", `/v1/venues/${venue}/halls`, {
    name: "Ballroom",
    seat_map: {
      price_categories: [{ key: "all", name: "All", color: "#2f7d4f" }],
      sections: [{ key: "room", name: "Room", price_category: "all", blocks: [{ rows: "A-C", seats: 8, at: [0, 4] }], areas }],
    },
  });
  const { id } = await organizer("POST", "/v1/performances", {
    event_id: event, hall_id: hall.id, starts_at: "2099-06-03T20:00", currency: "USD", prices: [{ category: "all", amount: 1500 }],
  });
  for (const viewport of [PHONE, { width: 1366, height: 900 }]) {
    const { context, page } = await newPerson(browser, node.url, { viewport });
    await page.goto(`/performances/${id}`);
    await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
    assert.equal(await page.locator("#best-where option", { hasText: "Floor" }).count(), 0);
    await page.getByTestId("area-quantity").fill("4");
    await page.getByTestId("area-quantity").blur();
    await page.getByRole("button", { name: "Continue" }).click();
    await totalIs(page, "$60.00");
    await context.close();
  }
});
