/** Letters, and where they lead: a browser that knows nothing, and somebody who forgot a password. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson, openBrowser } from "../src/browser.js";
import { api, putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { checkOut, chooseCard } from "../src/paying.js";

let node, browser, organizer, stage;

before(async () => {
  node = await startMarquee({ empty: true });
  organizer = await signedIn(node, "organizer");
  stage = await putOnSale(organizer);
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/** An address in the letter with this subject, as soon as it was sent: the first one, or the first like this in a letter to somebody. */
async function linkOf(page, subject, name = /^http/, to = "") {
  // The inbox reloads itself, which would interrupt a second navigation.
  if (page.url() === "about:blank") await page.goto(node.mail);
  const letter = page.locator("article", { has: page.getByRole("heading", { name: subject }), hasText: to });
  // The page looks again by itself.
  await letter.first().waitFor();
  return letter.first().getByRole("link", { name }).first().getAttribute("href");
}

test("a ticket is found again by its letter, and by the address that it was for", async () => {
  const { page } = await newPerson(browser, node.url);
  await checkOut(page, stage.performance, "ada@example.com", "Ada");
  await chooseCard(page);
  await page.getByTestId("pay").click();
  await page.getByTestId("qr").waitFor();
  const reader = await newPerson(browser, node.url);
  const fresh = await newPerson(browser, node.url);
  await fresh.page.goto(await linkOf(reader.page, /^Your tickets: /));
  await fresh.page.getByTestId("qr").waitFor();

  await fresh.page.goto(new URL(await linkOf(reader.page, /^Your tickets: /, /View as HTML/), node.mail).href);
  await fresh.page.locator("img[src^='data:image/png']").waitFor();

  const lost = await newPerson(browser, node.url);
  await lost.page.goto("/bookings");
  await lost.page.getByRole("link", { name: "Find your bookings" }).click();
  await lost.page.getByLabel("E-mail").fill("ada@example.com");
  await lost.page.getByRole("button", { name: "Send the e-mail" }).click();
  await lost.page.getByTestId("mail-sent").waitFor();
  await lost.page.goto(await linkOf(reader.page, "Your bookings"));
  await lost.page.getByTestId("qr").waitFor();
  for (const person of [fresh, lost]) assert.deepEqual(person.wrong, []);
});

test("who bought before the date was moved comes, or gets everything back, by a click in the letter and one on the page", async () => {
  const order = await api(node.url)("POST", `/v1/events/${stage.event}/bookings`, {
    performance_id: stage.performance, best_available: { quantity: 2 }, payment: { method: "card_ok" },
    email: "cora@example.com", name: "Cora",
  }, { prefer: "wait=30" });
  assert.equal(order.status, "booked");
  await organizer("POST", `/v1/performances/${stage.performance}/reschedule`, { starts_at: "2099-05-03T20:15" });
  const reader = await newPerson(browser, node.url);
  const coming = await newPerson(browser, node.url);
  await coming.page.goto(await linkOf(reader.page, /^New time: /, /#moved$/, "cora@example.com"));
  await coming.page.getByRole("button", { name: "Keep my tickets" }).click();
  await coming.page.getByTestId("comes").waitFor();

  const away = await newPerson(browser, node.url);
  await away.page.goto(await linkOf(reader.page, /^New time: /, /review=all/, "cora@example.com"));
  assert.equal(await away.page.getByTestId("refund-total").innerText(), "$124.00");
  await away.page.getByTestId("cancel-confirm").click();
  await away.page.locator("[data-testid=order-status][data-status=cancelled]").waitFor();
  for (const person of [coming, away]) assert.deepEqual(person.wrong, []);
});

test("who forgot a password chooses another by a link, once", async () => {
  const { email } = node.login("customer");
  const dana = await newPerson(browser, node.url);
  await dana.page.goto("/sign-in");
  await dana.page.getByRole("link", { name: "Forgot your password?" }).click();
  await dana.page.getByLabel("E-mail").fill(email);
  await dana.page.getByRole("button", { name: "Send the e-mail" }).click();
  await dana.page.getByTestId("mail-sent").waitFor();
  const reader = await newPerson(browser, node.url);
  const link = await linkOf(reader.page, "Choose a new password");
  await dana.page.goto(link);
  await dana.page.getByLabel("New password").fill("another staple");
  await dana.page.getByRole("button", { name: "Save" }).click();
  await dana.page.getByRole("heading", { name: "Account", exact: true }).waitFor();
  const late = await newPerson(browser, node.url);
  await late.page.goto(link);
  await late.page.getByLabel("New password").fill("a third staple");
  await late.page.getByRole("button", { name: "Save" }).click();
  await late.page.getByRole("link", { name: "Request a new link" }).waitFor();
  assert.deepEqual(dana.wrong, []);
});

test("a guest signs up, confirms the address by its letter, and finds the ticket among the bookings", async () => {
  const email = "grace@example.com";
  const order = await api(node.url)("POST", `/v1/events/${stage.event}/bookings`, {
    performance_id: stage.performance, best_available: { quantity: 1 }, payment: { method: "card_ok" },
    email, name: "Grace",
  }, { prefer: "wait=30" });
  assert.equal(order.status, "booked");
  const grace = await newPerson(browser, node.url);
  const reader = await newPerson(browser, node.url);
  await grace.page.goto("/sign-up?then=/bookings");
  await grace.page.getByLabel("Name").fill("Grace");
  await grace.page.getByLabel("E-mail").fill(email);
  await grace.page.getByLabel("Password").fill("a staple of horses");
  await grace.page.getByRole("button", { name: "Create account" }).click();
  await grace.page.getByRole("heading", { name: "My bookings" }).waitFor();
  assert.equal(await grace.page.locator(`a[href="/bookings/${order.id}"]`).count(), 0);

  await grace.page.goto(await linkOf(reader.page, "Confirm your address"));
  await grace.page.getByRole("button", { name: "Confirm the address" }).click();
  await grace.page.getByTestId("saved").waitFor();
  await grace.page.goto("/bookings");
  await grace.page.locator(`a[href="/bookings/${order.id}"]`).first().click();
  await grace.page.getByTestId("qr").waitFor();
  assert.deepEqual(grace.wrong, []);
});
