/** A sale at the till with tax, a promo code, an add-on, a split payment and cash rounding. */

import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signedIn } from "../src/marquee.js";

const SCREENSHOTS = fileURLToPath(new URL("../../output/till-prices", import.meta.url));
const PASSWORD = "eleven green curtains";

after(closeHouse);

test("a discounted sale is paid partly by card, and its cash part is rounded", async () => {
  const { node, browser, stage } = await openHouse();
  const organizer = await signedIn(node, "organizer");
  const event = await organizer("POST", "/v1/events", { kind: "theatre", title: "The Matinee" });
  await organizer("POST", "/v1/performances", {
    event_id: event.id, hall_id: stage.hall, starts_at: "2099-01-01T15:00", currency: "USD",
    prices: ["front", "rear"].map((category) => ({ category, amount: 2210 })),
    tax: { rate_percent: "19", included: true, rounding: "line" },
    add_ons: [{ key: "parking", name: "Parking", amount: 800, max_per_order: 2 }],
  });
  await organizer("POST", `/v1/events/${event.id}/promo-codes`, { code: "SPRING", percent_off: "10", max_uses: 5 });
  const office = await organizer("GET", `/v1/offices/${stage.venue}`);
  await organizer("POST", `/v1/offices/${office.id}/members`, { name: "Ada", duty: "clerk", password: PASSWORD });

  const { page, wrong } = await newPerson(browser, node.url);
  const dialog = page.locator("dialog[open]").last();
  await page.goto(`/till?office=${office.id}`);
  await page.getByLabel("Name").fill("Ada");
  await page.getByLabel("Password").fill(PASSWORD);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Till 1" }).click();
  await page.getByLabel("Float").fill("100");
  await page.getByLabel("Round cash to").fill("0.05");
  await page.keyboard.press("Enter");
  await page.locator("[data-testid=live][data-state=live]").waitFor();
  await page.getByTestId("free").getByText("156").waitFor();

  await page.keyboard.press("1");
  await page.getByRole("button", { name: "Code and extras" }).click();
  await dialog.getByLabel("Promo code").fill("spring");
  await dialog.getByLabel("Parking").fill("1");
  await dialog.getByRole("button", { name: "Apply" }).click();
  // The ticket costs 19.89, with 3.18 of tax. Parking has 1.28 of tax.
  await page.getByTestId("extras").getByText("Tax at 19%: $4.46 on $23.43 net").waitFor();
  await page.screenshot({ path: `${SCREENSHOTS}/basket.png` });

  await page.getByRole("button", { name: "Split payment" }).click();
  await dialog.getByLabel("Amount by card").fill("10");
  await dialog.getByText("Cash rounding").waitFor();
  await dialog.getByLabel("Cash received").fill("20");
  assert.equal(await dialog.getByTestId("change").innerText(), "$2.10");
  assert.deepEqual(await violations(page), []);
  await page.screenshot({ path: `${SCREENSHOTS}/split.png` });
  const [response] = await Promise.all([page.waitForResponse("**/trades"), dialog.getByRole("button", { name: "Sell" }).click()]);
  const { amount, card, cash, rounding, change } = await response.json();
  assert.deepEqual({ amount, card, cash, rounding, change }, { amount: 2789, card: 1000, cash: 1789, rounding: 1, change: 210 });
  await page.getByTestId("troubles").getByText("card payment of $10.00 is not confirmed").waitFor();
  await page.screenshot({ path: `${SCREENSHOTS}/receipt.png` });
  assert.deepEqual(wrong, []);
});
