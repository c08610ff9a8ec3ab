/** A purchase on a seller's own host name. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { after, before, test } from "node:test";

import { chromium } from "playwright-core";

import { browserOptions, eventually, newPerson, waitForAsync } from "../src/browser.js";
import { putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { chooseCard } from "../src/paying.js";

const HOST = "tickets.seller.test";
const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

let node, browser, shop, setBrand;
/** The raw requests to the seller's host, by connection. They include the service worker's requests. */
const received = [];

before(async () => {
  node = await startMarquee({ empty: true });
  const seller = await signedIn(node, "organizer");
  await putOnSale(seller);
  const [{ id }] = (await seller("GET", "/v1/organizations")).items;
  setBrand = (brand) => seller("PATCH", `/v1/organizations/${id}`, brand);
  await setBrand({ name: "Riverside", color: "#14532d" });
  const path = `/v1/organizations/${id}/host-name`;
  const { records: [ownership, routing] } = await seller("PUT", path, { name: HOST });
  node.txtRecords.add(ownership.value);
  node.aRecords.add(routing.value);
  await seller("POST", `${path}/verification`);
  shop = await eventually("the host name to be ready", async () => (await seller("GET", path)).url);

  const proxy = createServer((socket) => {
    const index = received.push("") - 1;
    socket.on("data", (bytes) => (received[index] += bytes));
    pipeline(socket, connect(Number(new URL(node.url).port), "127.0.0.1"), socket, () => {});
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (proxy.address());
  const options = browserOptions();
  const flags = [
    "--no-proxy-server",
    `--host-resolver-rules=MAP ${HOST} 127.0.0.1:${port}, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`,
    // Enables service workers and `Sec-Fetch-Site`, as HTTPS does. The headless shell ignores this flag.
    `--unsafely-treat-insecure-origin-as-secure=${shop}`,
  ];
  browser = await chromium.launch({ ...options, args: [...options.args, ...flags] });
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

test("a buyer signs in on the platform and buys on the seller's host, which receives no platform credentials", async () => {
  const { context, page, wrong } = await newPerson(browser, shop, PHONE);
  context.on("response", (response) => response.status() >= 400 && wrong.push(`${response.status()} ${response.url()}`));
  const { email, password } = node.login("customer");

  await page.goto("/");
  await page.getByRole("link", { name: "The Understudy" }).first().click();
  await page.waitForURL(`${shop}/s/*/the-understudy-*`);
  await page.locator("main a[href^='/performances/']:visible").first().click();
  await page.locator("[data-testid=seat-page][data-ready=true]").waitFor();
  await page.locator("[data-testid=live][data-state=live]").waitFor();
  await page.getByTestId("best-available").getByLabel("Tickets").fill("1");
  await page.getByRole("button", { name: "Find the best seats" }).click();
  await page.getByTestId("proposal").waitFor();
  await page.locator("[data-continue]:visible").click();
  await page.waitForURL(`${shop}/checkout/*`);

  await page.getByTestId("checkout").getByRole("link", { name: "Sign in" }).click();
  await page.waitForURL(`${node.url}/sign-in*`);
  await page.locator("[name=email]").fill(email);
  await page.locator("[name=password]").fill(password);
  await page.getByTestId("sign-in").getByRole("button").click();
  await page.getByRole("heading", { name: "Continue to Riverside" }).waitFor();
  await page.getByTestId("continue-to-seller").getByRole("button").click();
  await page.getByTestId("buyer").getByText(email).waitFor();

  // This card redirects to the gateway, and from there to the payment's return URL.
  await chooseCard(page, "card_two_step");
  await page.getByTestId("pay").click();
  await page.getByRole("button", { name: "Approve payment" }).click();
  await page.getByTestId("qr").waitFor();
  assert.equal(new URL(page.url()).origin, shop);
  // The service worker stores the ticket for offline use.
  await waitForAsync(page, async () => Boolean(await caches.match(location.pathname, { ignoreVary: true })));

  // An unbranded seller is named by its host, because the buyer is still signed in to the platform.
  await setBrand({ color: "" });
  await page.getByTestId("menu").click();
  await page.getByTestId("sign-out").click();
  await page.getByRole("heading", { name: `Signed out of ${HOST}` }).waitFor();
  await page.getByTestId("left-seller").getByRole("link").click();
  await page.waitForURL(`${shop}/`);
  assert.equal(await page.getByTestId("sign-in-link").count(), 1);
  assert.deepEqual(wrong, []);

  const traffic = received.join("\n");
  assert.match(traffic, /^cookie: .*marquee_access=/im, "the proxy recorded the buyer-only session");
  const cookies = await context.cookies(node.url);
  const tokens = ["marquee_access", "marquee_refresh"].map((name) => cookies.find((cookie) => cookie.name === name).value);
  for (const secret of [password, ...tokens]) {
    const encodings = [secret, encodeURIComponent(secret), new URLSearchParams({ "": secret }).toString().slice(1)];
    assert.deepEqual(encodings.filter((text) => traffic.includes(text)), []);
  }
});
