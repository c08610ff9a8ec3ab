/** A new seller on an installation, and the steps of the back office's forms. */

import assert from "node:assert/strict";

import { newPerson } from "./browser.js";
import { measureEffort } from "./effort.js";
import { api, signedIn } from "./marquee.js";
import { signInAs } from "./pages.js";

/** @import { Browser, Locator, Page } from "playwright-core" */

/** @type {(page: Page, label: string) => Locator} The label is a regular expression. */
export const field = (page, label) => page.getByRole("main").getByLabel(new RegExp(`^${label}( optional)?$`)).and(page.locator("input, select, textarea"));
/** @type {(page: Page, name: string) => Locator} */
export const group = (page, name) => page.getByRole("group", { name, exact: true });

/** @type {(page: Page, values: Record<string, string>) => Promise<void>} */
export async function fill(page, values) {
  for (const [label, value] of Object.entries(values)) await field(page, label).fill(value);
}

/** @type {(page: Page, name: string) => Promise<void>} Clicks a link or button, and waits for the next page. */
export async function follow(page, name) {
  const control = page.getByRole("link", { name, exact: true }).or(page.getByRole("button", { name, exact: true }));
  await Promise.all([page.waitForEvent("load"), control.first().click()]);
  assert.deepEqual(await page.getByTestId(/^(faults|warnings)$/).allInnerTexts(), [], `after "${name}"`);
}

/** @type {(page: Page, answer: "With seats" | "Without seats") => Promise<void>} Opens the form for a new event. */
export async function newEvent(page, answer) {
  await page.getByRole("button", { name: "New event" }).click();
  await Promise.all([page.waitForEvent("load"), page.getByRole("link", { name: answer }).click()]);
}

/**
 * Creates an approved, empty organization with the payout account that `marquee init` requires, and opens its first page.
 * @param {Awaited<ReturnType<typeof import("./installation.js").install>>} node
 * @param {Browser} browser
 * @param {string} name
 */
export async function newSeller(node, browser, name) {
  await api(node.url)("POST", "/v1/accounts", { ...node.login(name), name });
  const seller = await signedIn(node, name);
  const { id } = await seller("POST", "/v1/organizations", { name });
  await (await signedIn(node, "operator"))("PUT", `/v1/organizations/${id}/status`, { status: "active" });
  const { page, wrong } = await newPerson(browser, node.url, { viewport: { width: 1366, height: 900 } });
  await signInAs(page, node, name);
  await page.goto("/organizer/payouts");
  await page.getByTestId("payouts-form-save").click();
  await page.waitForURL((url) => url.origin !== node.url);
  await page.getByRole("button").click();
  await page.locator("[data-testid=payouts-status][data-status=ready]").waitFor();
  const effort = await measureEffort(page);
  await page.goto("/organizer");
  return { seller, page, wrong, effort };
}
