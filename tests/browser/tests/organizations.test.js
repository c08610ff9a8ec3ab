/** A visitor signs up as a seller, is approved, sells a first ticket and manages the organization, using only the browser. */

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";

import { violations } from "../src/axe.js";
import { eventually, newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signInAs } from "../src/pages.js";
import { checkOut, chooseCard } from "../src/paying.js";

/** @typedef {import("playwright-core").Page} Page */

const SCREENSHOTS = fileURLToPath(new URL("../../output/organizations", import.meta.url));
const VIEWPORTS = { phone: { width: 360, height: 740 }, desktop: { width: 1280, height: 800 } };
const OWNER = "rita@example.org";
const MEMBER = "max@example.org";
const PASSWORD = "seven lamps over the river";

/** @type {Awaited<ReturnType<typeof import("../src/marquee.js").startMarquee>>} */
let node;
/** @type {import("playwright-core").Browser} */
let browser;

before(async () => ({ node, browser } = await openHouse({ onSale: false })));

after(closeHouse);

/**
 * Saves a screenshot at each size, and checks the page's width and accessibility.
 * @param {Page} page
 * @param {string} name
 */
async function inspect(page, name) {
  for (const [size, viewport] of Object.entries(VIEWPORTS)) {
    await page.setViewportSize(viewport);
    await page.screenshot({ path: join(SCREENSHOTS, `${name}-${size}.png`), fullPage: true });
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    assert.ok(width <= viewport.width, `${name} is ${width} pixels wide on a ${size}`);
  }
  assert.deepEqual(await violations(page), [], name);
}

/**
 * Clicks a link or button, and waits for the next page to load.
 * @param {Page} page
 * @param {string | import("playwright-core").Locator} target A test id or a locator.
 */
async function follow(page, target) {
  const control = typeof target === "string" ? page.getByTestId(target) : target;
  await Promise.all([page.waitForEvent("framenavigated", (frame) => frame === page.mainFrame()), control.click()]);
  await page.waitForLoadState();
}

/**
 * Fills in form fields by name.
 * @param {Page} page
 * @param {Record<string, string>} fields
 */
async function fill(page, fields) {
  for (const [name, value] of Object.entries(fields)) await page.locator(`main [name="${name}"]`).fill(value);
}

/**
 * Opens the checklist, checks that a step is done, and follows the link of the next one.
 * @param {Page} page
 * @param {string} done
 * @param {string} next
 */
async function nextStep(page, done, next) {
  await page.goto("/organizer/setup");
  assert.equal(await page.locator(`[data-step=${done}]`).getAttribute("data-done"), "true", done);
  await follow(page, `step-${next}`);
}

test("a visitor applies, is approved, connects payouts and sells a ticket", async (t) => {
  const [seller, operator, buyer] = await Promise.all([1, 2, 3].map(() => newPerson(browser, node.url)));
  const { page } = seller;

  await page.goto("/");
  await follow(page, "sell-link");
  await inspect(page, "1-sell");
  await follow(page, "sell-sign-up");
  await fill(page, { name: "Rita Rivers", email: OWNER, password: PASSWORD });
  await follow(page, page.getByTestId("sign-up").getByRole("button"));
  assert.ok((await page.getByTestId("sell-unconfirmed").innerText()).includes(OWNER));
  assert.equal(await page.getByTestId("organization-form").count(), 0);
  await inspect(page, "2-unconfirmed");
  await openEmailedLink(page, OWNER, "Confirm your address");
  await follow(page, page.getByRole("button", { name: "Confirm the address" }));
  await fill(page, { name: "Riverside Theater", legal_name: "Riverside Theater LLC" });
  await inspect(page, "2-application");
  await follow(page, "organization-create");
  assert.match(await page.getByTestId("restriction").innerText(), /waiting for approval/);
  assert.equal(await page.getByTestId("step-venue").count(), 1, "an applicant may prepare a venue");
  assert.equal(await page.getByTestId("step-payouts").count(), 0, "payouts need approval");
  await inspect(page, "3-pending");

  await signInAs(operator.page, node, "operator");
  await operator.page.goto("/operator");
  await follow(operator.page, "pending-organizations");
  await inspect(operator.page, "4-approval");
  await follow(operator.page, "set-active");
  assert.equal(await operator.page.getByTestId("organization").getAttribute("data-status"), "active");
  await follow(operator.page, operator.page.getByRole("link", { name: OWNER }));
  await inspect(operator.page, "5-account");

  await nextStep(page, "approval", "payouts");
  await page.getByTestId("payouts-form-save").click();
  await page.waitForURL((url) => !url.pathname.startsWith("/organizer"));
  await page.waitForLoadState();
  await follow(page, page.getByRole("button"));
  await page.locator("[data-testid=payouts-status][data-status=ready]").waitFor();
  await page.waitForLoadState();
  await inspect(page, "6-payouts");

  await nextStep(page, "payouts", "venue");
  await fill(page, { name: "Riverside", city: "Chicago" });
  await page.getByRole("status").filter({ hasText: "America/Chicago" }).waitFor();
  await follow(page, "venue-form-save");

  await nextStep(page, "venue", "hall");
  await page.locator("[data-testid=editor][data-ready=true]").waitFor();
  await page.getByTestId("hall-name").fill("Main stage");
  await page.locator("details:has([data-testid=add-form]) > summary").click();
  await page.getByTestId("add-rows").fill("4");
  await page.getByTestId("add-seats").fill("10");
  await page.getByTestId("add").click();
  await page.getByTestId("total").filter({ hasText: "40" }).waitFor();
  await page.getByTestId("save").click();
  await page.locator("[data-testid=editor][data-hall^=hal_] [data-testid=saved][data-state=saved]").waitFor();

  await nextStep(page, "hall", "event");
  await fill(page, { title: "Opening Night" });
  await follow(page, "event-form-draft");

  await nextStep(page, "event", "dates");
  await fill(page, { starts_at: "2099-05-01T19:30", "price-0-0": "25" });
  await follow(page, "offer-form-save");
  const performance = new URL(page.url()).pathname.split("/").at(-1) ?? "";
  assert.match(performance, /^prf_/);

  await nextStep(page, "dates", "publish");
  await follow(page, "publish");
  await page.goto("/organizer/setup");
  await page.getByTestId("setup-complete").waitFor();
  await inspect(page, "7-complete");

  await checkOut(buyer.page, performance, "cora@example.org", "Cora Customer");
  await chooseCard(buyer.page);
  await buyer.page.getByTestId("pay").click();
  await buyer.page.locator("[data-testid=order-status][data-status=booked]").waitFor();
  await buyer.page.waitForLoadState();
  assert.equal(await buyer.page.getByTestId("ticket").count(), 1);
  await inspect(buyer.page, "8-ticket");

  await page.goto(`/organizer/performances/${performance}`);
  await page.getByTestId("revenue").filter({ hasText: "$25.00" }).waitFor();
  await waitForEmail(OWNER, "Your organization can sell tickets");

  await t.test("removing a member lists and revokes their credentials", () => removeMember(page));
  await t.test("the host sets the terms of a shared venue", () => shareVenue(page));
  await t.test("the operator freezes refunds and suspends the seller", () => suspend(operator.page, page));
  assert.deepEqual([...seller.wrong, ...operator.wrong, ...buyer.wrong], []);
});

/** @param {Page} owner */
async function removeMember(owner) {
  await owner.goto("/organizer/team");
  await fill(owner, { email: MEMBER });
  await owner.locator("main [name=role]").selectOption("owner");
  await follow(owner, "invite-form-save");

  const { page: member } = await newPerson(browser, node.url);
  await openEmailedLink(member, MEMBER, "You are invited to join a team");
  await follow(member, member.locator("main").getByRole("link", { name: "Create an account" }));
  await fill(member, { name: "Max Miller", email: MEMBER, password: PASSWORD });
  await follow(member, member.getByTestId("sign-up").getByRole("button"));
  await follow(member, "accept");
  await member.goto("/organizer/api-keys");
  await fill(member, { name: "Newsletter" });
  await follow(member, "api-key-form-save");

  await owner.goto("/organizer/team");
  await follow(owner, owner.getByRole("link", { name: "Max Miller" }));
  assert.match(await owner.getByTestId("credential").innerText(), /Newsletter.*Max Miller/s);
  await inspect(owner, "9-removal");
  await follow(owner, "member-remove");
  assert.equal(await owner.getByTestId("member").count(), 1);
  await owner.goto("/organizer/api-keys");
  assert.equal(await owner.getByTestId("api-key").count(), 0);
}

/** @param {Page} host */
async function shareVenue(host) {
  const { page: guest } = await newPerson(browser, node.url);
  await signInAs(guest, node, "organizer");
  await guest.goto("/organizer/settings");
  await fill(guest, { name: "Touring Company" });
  await follow(guest, "profile-form-save");
  const guestId = await guest.getByTestId("profile-form").locator("[name=organization]").inputValue();

  await host.goto("/organizer/settings");
  await fill(host, { organization_id: guestId });
  await follow(host, "share-form-save");
  await host.locator("[name=allows_overlap]").check();
  await follow(host, host.locator("button[value=overlap]"));
  await inspect(host, "10-share-host");
  await guest.reload();
  assert.ok(await guest.locator("[name=allows_overlap]").isChecked());
  await inspect(guest, "10-share-guest");
}

/**
 * @param {Page} operator
 * @param {Page} seller
 */
async function suspend(operator, seller) {
  await operator.goto("/operator/organizations");
  const card = operator.getByTestId("organization").filter({ hasText: OWNER });
  await card.locator("details:has([name=refunds_frozen]) > summary").click();
  await card.locator("[name=refunds_frozen]").check();
  await follow(operator, card.locator("button[value=controls]"));
  await follow(operator, card.getByTestId("set-suspended"));
  assert.ok(await card.locator("[name=refunds_frozen]").isChecked());
  await inspect(operator, "11-controls");

  await seller.goto("/organizer");
  await inspect(seller, "12-suspended");
  assert.match(await seller.locator("main").innerText(), /suspended/);
}

/**
 * Waits for an e-mail, and opens its first link from the inbox page.
 * @param {Page} page
 * @param {string} recipient
 * @param {string} subject
 */
async function openEmailedLink(page, recipient, subject) {
  await waitForEmail(recipient, subject);
  const { context, page: inbox } = await newPerson(browser, node.url);
  await inbox.goto(node.mail);
  const email = inbox.locator("article", { hasText: recipient, has: inbox.getByRole("heading", { name: subject }) });
  const link = await email.getByRole("link", { name: /^http/ }).first().getAttribute("href");
  await context.close();
  assert.ok(link);
  await page.goto(link);
}

/**
 * @param {string} recipient
 * @param {string} subject
 */
async function waitForEmail(recipient, subject) {
  await eventually(`an e-mail to ${recipient} with the subject "${subject}"`, async () => {
    /** @type {{to: string[], subject: string}[]} */
    const messages = await (await fetch(`${node.mail}/messages`)).json();
    return messages.some((message) => message.to.includes(recipient) && message.subject.includes(subject));
  });
}
