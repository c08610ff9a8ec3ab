/** One visitor follows the three-node demo's things to try. Stopping a node comes last, because the test cannot undo it. */

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { after, before, test } from "node:test";

import { eventually, newPerson, openBrowser } from "../src/browser.js";
import { api, signedIn, startMarquee } from "../src/marquee.js";
import { chooseCard } from "../src/paying.js";

let node, browser, page;

before(async () => {
  node = await startMarquee({ cluster: true, history: true });
  browser = await openBrowser();
  ({ page } = await newPerson(browser, node.url));
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/** @type {(name: string | RegExp) => Promise<void>} */
const press = (name) => page.getByRole("button", { name, exact: true }).click();

/** @type {(step: string, button?: string) => Promise<string>} Starts a step, and returns the code that its card shows. */
async function start(step, button = "start") {
  await page.goto("/demo");
  const card = page.getByTestId(`try-${step}`);
  const [code] = await card.getByRole("textbox").evaluateAll((fields) => fields.map((field) => field.getAttribute("value")));
  await card.getByTestId(button).click();
  await page.waitForURL((url) => url.pathname !== "/demo");
  return code;
}

async function holdBestSeats(tab = page) {
  await tab.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await tab.getByRole("button", { name: "Find the best seats", exact: true }).click();
  await tab.getByTestId("proposal").waitFor();
  await tab.getByTestId("basket-continue").click();
  await tab.waitForURL("**/checkout/**");
}

/** Sells two seats for cash, and returns the receipt. */
async function sellAtTill() {
  await page.locator("[data-testid=live][data-state=live]").waitFor();
  await page.getByTestId("free").getByText(/[1-9]/).first().waitFor();
  await press("2");
  await press("Cash");
  await page.locator("dialog[open]").waitFor();
  const [response] = await Promise.all([page.waitForResponse("**/trades"), page.keyboard.press("Enter")]);
  const receipt = await response.json();
  await page.getByTestId("last").getByText(`Receipt ${receipt.number} `).first().waitFor();
  return receipt;
}

async function pay() {
  await chooseCard(page, "card_ok");
  await page.getByTestId("pay").click();
  await page.locator("[data-testid=order-status][data-status=booked]").waitFor();
}

test("the home page has full shelves, and leads to the storefront and the things to try", async () => {
  await page.goto("/");
  const sizes = await page.locator(".shelf").evaluateAll((shelves) => shelves.map((shelf) => shelf.children.length));
  assert.ok(sizes.length >= 3 && sizes.every((size) => size >= 4), String(sizes));
  await eventually("a movie tonight", async () => (await api(node.url)("GET", "/v1/search?q=movies+tonight")).items.length);
  await page.getByRole("link", { name: "Visit the storefront", description: "Lantern Row Productions" }).click();
  await page.waitForURL("**/s/*");
  await page.getByTestId("demo-link").click();
  await page.waitForURL("**/demo");
  assert.equal(await page.getByTestId("start").count(), 8);
});

test("buy", async () => {
  await start("buy");
  await page.getByTestId("performance").first().click();
  await holdBestSeats();
  await pay();
});

test("subscribe, and see the renewals", async () => {
  await start("subscribe");
  await press("Choose seats");
  await holdBestSeats();
  await pay();
  await start("subscribe", "detour");
  await page.getByRole("row", { name: /Helen Ito.*Renewed/ }).waitFor();
  await page.getByRole("row", { name: /Nina Okafor.*Not yet renewed/ }).waitFor();
});

test("sell at the till", async () => {
  await start("till");
  await press(/Till 1/);
  await page.getByLabel("Float").fill("100");
  await press("Open the till");
  await sellAtTill();
  assert.equal(new URL(page.url()).origin, node.boxOffice);
  await page.getByText("Sells offline").waitFor();
});

test("scan", async () => {
  const code = await start("scan");
  await page.locator("[data-testid=line][data-state=online]").waitFor();
  await page.getByRole("searchbox").fill(code);
  await page.keyboard.press("Enter");
  await page.locator("[data-verdict=admitted]").waitFor({ state: "attached" });
  await page.keyboard.press("Escape");
  await page.getByTestId("demo-link").click();
  await page.waitForURL(`${node.url}/demo`);
  await eventually("an unused ticket", async () => {
    await page.goto("/demo");
    return await page.getByLabel("Ticket code", { exact: true }).inputValue() !== code;
  });
});

test("plan a week, and find the cards", async () => {
  await start("plan");
  await page.getByText("Orbit Nine").filter({ visible: true }).first().waitFor();
  await page.getByTestId("demo-link").click();
  await press("Look up gift cards and passes");
  await page.getByText("$50.00").first().waitFor();
});

test("book a time slot at the museum", async () => {
  await start("museum");
  assert.equal(await page.getByTestId("brand").innerText(), "Tidewater Museum");
  await page.getByTestId("performance").last().click();
  await page.locator("#ticket-form[data-ready]").getByText("Infant").first().waitFor();
  await start("museum", "detour");
  await page.getByRole("button", { name: "Till 1" }).waitFor();
});

test("read the club's guest list", async () => {
  await start("club");
  assert.equal(await page.getByTestId("guests-arrived").innerText(), "Arrived: 0 of 12");
});

test("take the cinema offline", async () => {
  const card = page.getByTestId("try-outage");
  await page.goto("/demo");
  const command = await card.getByRole("textbox").inputValue();
  const status = () => spawnSync(command, { shell: true, cwd: "/", encoding: "utf8" });
  await eventually("a healthy cluster", async () => status().status === 0);

  const { page: guest, context } = await newPerson(browser, node.url);
  await guest.goto(await card.getByTestId("shop").getAttribute("href"));
  await holdBestSeats(guest);
  await guest.getByLabel("E-mail", { exact: true }).fill("gil@example.com");
  await guest.getByLabel("Name").fill("Gil Guest");
  await chooseCard(guest, "card_ok");

  await card.getByRole("button", { name: "Watch the cluster as the operator" }).click();
  await page.waitForURL("**/operator/cluster");
  await page.goto("/demo");
  await press("Disconnect");
  await card.getByText("The box office is offline").waitFor();
  assert.match(status().stdout, /box-office-offline/);
  await card.getByRole("link", { name: "Open the till" }).click();
  await page.getByText("No internet. Keep selling").waitFor();
  const { booking } = await sellAtTill();
  assert.equal((await page.request.get("/operator/cluster", { maxRedirects: 0 })).status(), 200, "the operator stays signed in");
  await page.getByTestId("demo-link").click();
  await card.getByTestId("shop").click();
  await page.getByRole("heading", { name: "Box office only" }).waitFor();
  const organizer = await signedIn(node, "organizer");
  const readBooking = () => organizer("GET", `/v1/bookings/${booking.id}`).catch(() => null);
  assert.equal(await readBooking(), null, "the sale has not left the box office");
  await guest.getByTestId("pay").click();
  await guest.getByText("Nothing was charged").waitFor();

  const demo = await page.context().newPage();
  await demo.goto("/demo");
  await demo.getByRole("button", { name: "Reconnect" }).click();
  await demo.getByText("The box office is connected").waitFor();
  await demo.close();
  assert.equal((await eventually("the till's sale", readBooking)).status, "booked");
  await eventually("a healthy cluster", async () => status().status === 0);
  // The checkout returns by itself, unpaid.
  await guest.getByTestId("pay").waitFor();
  await eventually("the guest's details", async () => await guest.getByLabel("Name").inputValue() === "Gil Guest");
  await context.close();
  await page.getByRole("heading", { name: "Box office only" }).waitFor({ state: "detached" });
  await holdBestSeats();
  await pay();
});

test("stop a node while buying", async () => {
  assert.equal(await start("failover"), `kill -9 ${node.pid}`);
  await page.getByTestId("performance").first().click();
  await holdBestSeats();
  process.kill(node.pid, "SIGKILL");
  await page.reload();
  await page.getByTestId("moved").waitFor();
  await pay();
  assert.notEqual(new URL(page.url()).origin, node.url);

  const card = page.getByTestId("try-failover");
  await eventually("the notice about the stopped node", async () => {
    await page.goto(new URL("/demo", page.url()).href);
    return card.getByText("us-east is down").count();
  });
  assert.equal(await card.locator(".sample").count(), 0, "no command for the running node");
});
