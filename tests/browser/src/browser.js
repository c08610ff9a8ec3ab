/** Chromium, headless, and people with a browser of their own. */

import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

import { chromium } from "playwright-core";

import { CAMERA_FLAGS } from "./camera.js";

const PLACES = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];
const FLAGS = [
  "--no-sandbox", "--disable-gpu", "--no-first-run", "--disable-background-networking", "--disable-component-update",
  "--disable-sync", ...CAMERA_FLAGS,
];
/** Omits Chromium's user interface, which saves about a quarter of the tests' CPU time. */
const HEADLESS_SHELL = "/usr/bin/chromium-headless-shell";
/** A debug build on a busy machine may need a while. */
const TIMEOUT_MS = 60_000;

/** How the browser is started: CHROMIUM, or the system's. */
export function browserOptions(places = PLACES) {
  const executablePath = process.env.CHROMIUM ?? places.find((place) => existsSync(place));
  if (!executablePath) throw new Error("there is no Chromium: apt-get install chromium, or set CHROMIUM");
  return { executablePath, headless: true, args: FLAGS };
}

/** Starts the browser. */
export async function openBrowser() {
  return chromium.launch(browserOptions([HEADLESS_SHELL, ...PLACES]));
}

/**
 * Somebody with cookies of their own. What goes wrong in their pages (exceptions, errors on the console, what the
 * content security policy blocked, answers of 500 and above) is kept in `wrong`.
 */
export async function newPerson(browser, url, options = {}) {
  const context = await browser.newContext({ baseURL: url, reducedMotion: "reduce", ...options });
  context.setDefaultTimeout(TIMEOUT_MS);
  const page = await context.newPage();
  const wrong = [];
  page.on("pageerror", (error) => wrong.push(`exception: ${error.stack ?? error}`));
  page.on("console", (message) => {
    // A refusal that the page handles is also told on the console, by the browser: it is no mistake of the page.
    const isRefusal = message.text().startsWith("Failed to load resource: the server responded with a status of 4");
    if (message.type() === "error" && !isRefusal) wrong.push(`console: ${message.text()}`);
  });
  page.on("response", (response) => response.status() >= 500 && wrong.push(`${response.status()} ${response.url()}`));
  return { context, page, wrong };
}

/**
 * Calls `probe` until it returns a truthy value, and returns that value. The timeout only ends a test that hangs.
 * @template T
 * @param {string} what
 * @param {() => Promise<T>} probe
 */
export async function eventually(what, probe) {
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(100)) {
    const found = await probe();
    if (found) return found;
  }
  throw new Error(`timed out waiting for ${what}`);
}

/**
 * Waits until an asynchronous function returns true in the page. `page.waitForFunction` cannot: it treats the promise as
 * truthy, and never calls the function again.
 * @param {import("playwright-core").Page} page
 * @param {(argument: any) => Promise<boolean>} predicate
 * @param {unknown} [argument]
 */
export async function waitForAsync(page, predicate, argument) {
  let cause;
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await page.waitForTimeout(100)) {
    // A navigation interrupts the evaluation.
    if (await page.evaluate(predicate, argument).catch((error) => void (cause = error))) return;
  }
  throw new Error(`timed out waiting for ${predicate}`, { cause });
}

/** Opens a performance and waits until its seats can be picked. */
export async function openSeats(page, performance) {
  await page.goto(`/performances/${performance}`);
  await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await page.locator("[data-testid=live][data-state=live]").waitFor();
}

/** The checkbox of a seat in the list of seats; opens the list as far as it must. */
export async function seatBox(page, section, row, seat) {
  const list = page.getByTestId("seat-list");
  const open = async (parent, name) => {
    const summary = parent.locator("summary", { has: page.getByText(name, { exact: true }) });
    const details = summary.locator("..");
    if ((await details.getAttribute("open")) === null) await summary.click();
    return details;
  };
  const rows = await open(list, section);
  const seats = await open(rows, `Row ${row}`);
  return seats.getByRole("checkbox", { name: new RegExp(`^Seat ${seat}\\b`) });
}
