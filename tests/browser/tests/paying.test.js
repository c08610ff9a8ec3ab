/** Paying in the checkout: by the gateway's form, on its page where the form cannot be had, and back from there. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { checkOut, chooseCard } from "../src/paying.js";

let node, browser, stage;

before(async () => {
  ({ node, browser, stage } = await openHouse());
});

after(closeHouse);

/** A guest at the checkout with the best seat. `prepare` gets the context before any page is opened. */
async function atCheckout(options = {}, prepare = async () => {}) {
  const person = await newPerson(browser, node.url, options);
  const { context, page } = person;
  await prepare(context);
  await checkOut(page, stage.performance, "pia@example.org", "Pia Payer");
  return person;
}

const isBooked = (page) => page.locator("[data-testid=order-status][data-status=booked]").waitFor();

test("a number that is none is explained in the form, and nothing is ordered until it is right", async () => {
  const { context, page, wrong } = await atCheckout();
  await chooseCard(page);
  const card = page.frameLocator("[data-testid=payment-form] iframe");
  await card.getByLabel("Card number").fill("1234 5678");
  await page.getByTestId("pay").click();
  await card.getByRole("alert").filter({ hasText: "test cards" }).waitFor();
  await page.getByTestId("payment-problem").filter({ hasText: "check your payment details" }).waitFor();
  assert.match(page.url(), /\/checkout\//);
  await card.getByLabel("Card number").fill("4242424242424242");
  await page.getByTestId("pay").click();
  await isBooked(page);
  assert.deepEqual(wrong, []);
  await context.close();
});

test("without the gateway's script, one pays on its page; whoever comes back from there stays, and can go on", async () => {
  const { context, page } = await atCheckout({}, (context) => context.route("**/form.js", (route) => route.abort()));
  await page.getByTestId("pay-elsewhere").waitFor();
  await page.getByTestId("pay").click();
  await page.getByRole("button", { name: "Approve payment" }).waitFor();
  await page.goBack();
  await page.locator("[data-testid=order-status][data-status=awaiting_payment]").waitFor();
  await page.getByTestId("next-step").click();
  await page.getByRole("button", { name: "Approve payment" }).click();
  await isBooked(page);
  await context.close();
});

test("only the checkout may load the gateway's script", async () => {
  const { context, page } = await atCheckout();
  const policy = async (path) => (await context.request.get(new URL(path, node.url).href)).headers()["content-security-policy"];
  const script = await page.getByTestId("payment-form").getAttribute("data-script");
  assert.ok((await policy(page.url())).includes(`script-src 'self' ${new URL(script).origin};`));
  for (const path of ["/", "/bookings", `/performances/${stage.performance}`, "/terms"]) {
    assert.ok(!(await policy(path)).includes(new URL(script).origin), path);
  }
  await context.close();
});

test("whoever goes back after a declined card pays with the next one", async () => {
  const { context, page } = await atCheckout();
  await chooseCard(page, "card_declined");
  await page.getByTestId("pay").click();
  await page.locator("[data-testid=order-status][data-status=declined]").waitFor();
  await page.goBack();
  await page.getByLabel("E-mail", { exact: true }).fill("pia@example.org");
  await page.getByLabel("Name").fill("Pia Payer");
  await chooseCard(page, "card_ok");
  await page.getByTestId("pay").click();
  await isBooked(page);
  await context.close();
});
