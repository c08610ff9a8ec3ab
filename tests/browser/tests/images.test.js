/** An organizer gives an event its pictures. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { api as apiAt, signedIn } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

let node, browser;

before(async () => ({ node, browser } = await openHouse({ onSale: false })));

after(closeHouse);

test("pictures are chosen, dropped and fetched; aimed by pointer and keys; described, ordered and removed", async () => {
  const api = await signedIn(node, "organizer");
  const { id } = await api("POST", "/v1/movies", { title: "Nosferatu", performers: ["Max Schreck"] });
  const stored = async () => (await api("GET", `/v1/events/${id}`)).pictures;
  const { page, wrong } = await newPerson(browser, node.url);
  await signInAs(page, node, "organizer");
  await page.goto(`/organizer/events/${id}`);
  await page.getByTestId("event-pictures").click();
  await page.locator(".album[data-ready]").waitFor();

  const buffer = await page.screenshot({ clip: { x: 0, y: 0, width: 200, height: 300 } });
  await page.locator("#album-files").setInputFiles({ name: "poster.png", mimeType: "image/png", buffer });
  const dataTransfer = await page.evaluateHandle(() => {
    const dragged = new DataTransfer();
    dragged.items.add(new File(["<svg/>"], "logo.jpg"));
    return dragged;
  });
  await page.dispatchEvent("h1", "drop", { dataTransfer });
  await page.getByText("Export it as PNG").waitFor();
  await page.getByLabel("image URL").fill(`${node.url}/pictures/${(await stored())[0].hash}/160.jpg`);
  await page.keyboard.press("Enter");

  const [first, second] = [0, 1].map((nth) => page.getByTestId("picture").nth(nth));
  await second.locator(".album-whole").click({ position: { x: 48, y: 216 } });
  await second.getByLabel("Horizontal position").press("ArrowRight");
  assert.equal(await second.locator(".album-crops img").first().evaluate((crop) => getComputedStyle(crop).objectPosition), "26% 75%");
  await second.getByLabel("Use as").selectOption({ label: "Portrait of Max Schreck" });
  await second.getByLabel("Alt text").fill("A <b>shadow</b>");
  await page.keyboard.press("Enter");
  await second.getByText("Saved").waitFor();
  await second.getByRole("button", { name: "Move up" }).press("Enter");
  await first.locator("[name=up]:focus").waitFor();
  assert.deepEqual(await violations(page), []);

  page.once("dialog", (dialog) => dialog.accept());
  await second.getByRole("button", { name: "Remove" }).click();
  await second.waitFor({ state: "detached" });
  const left = (await stored()).map(({ performer, alt, focus }) => ({ performer, alt, focus }));
  assert.deepEqual(left, [{ performer: "Max Schreck", alt: "A <b>shadow</b>", focus: { x: 26, y: 75 } }]);
  assert.deepEqual(wrong, []);
});

test("the API takes a photo of 50 megapixels", async () => {
  const { page } = await newPerson(browser, node.url);
  // The browser is the camera: a debug build encodes too slowly.
  const photo = await page.evaluate(() => Object.assign(document.createElement("canvas"), { width: 8192, height: 6144 }).toDataURL("image/jpeg"));
  const { email, password } = node.login("organizer");
  const { access_token } = await apiAt(node.url)("POST", "/v1/sessions", { email, password });
  const { id } = await apiAt(node.url, access_token)("POST", "/v1/movies", { title: "Metropolis" });
  const request = { method: "POST", headers: { authorization: `Bearer ${access_token}` }, body: Buffer.from(photo.split(",")[1], "base64") };
  const { width, height } = await (await fetch(`${node.url}/v1/events/${id}/pictures`, request)).json();
  assert.deepEqual([width, height], [1920, 1440]);
});
