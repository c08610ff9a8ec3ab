/** The gateway's form in the checkout. */

import { openSeats } from "./browser.js";

/** Brings a guest to the checkout with the best seat, and fills in who they are. */
export async function checkOut(page, performance, email, name) {
  await openSeats(page, performance);
  await page.getByTestId("best-available").getByLabel("Tickets").fill("1");
  await page.getByRole("button", { name: "Find the best seats" }).click();
  await page.locator("[data-continue]:visible").click();
  await page.waitForURL("**/checkout/**");
  await page.getByLabel("E-mail", { exact: true }).fill(email);
  await page.getByLabel("Name").fill(name);
}

/** Chooses a test card, as the gateway calls it, once the form is there. */
export async function chooseCard(page, card = "card_ok") {
  await page.locator("[data-testid=payment-form][data-ready=true]").waitFor();
  await page.frameLocator("[data-testid=payment-form] iframe").locator("#test").selectOption(card);
}
