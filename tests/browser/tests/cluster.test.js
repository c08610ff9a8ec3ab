/** The cluster page fits on a laptop's screen, and follows a cut link and a failover by itself. */

import assert from "node:assert/strict";
import { after, before, test } from "node:test";

import { newPerson, openBrowser } from "../src/browser.js";
import { startMarquee } from "../src/marquee.js";
import { signInAs } from "../src/pages.js";

const LAPTOP = { width: 1366, height: 768 };

let node, browser;

before(async () => {
  node = await startMarquee({ cluster: true });
  browser = await openBrowser();
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

test("the page shows the regions side by side, a cut link, and the failover of the node that serves it", async () => {
  const { context, page } = await newPerson(browser, node.url, { viewport: LAPTOP });
  await signInAs(page, node, "operator");
  await page.goto("/operator/cluster");
  await page.locator("[data-testid=cluster-health][data-healthy=true]").waitFor();
  const boxes = await page.evaluate(() => [...document.querySelectorAll(".region")].map((region) => region.getBoundingClientRect().toJSON()));
  assert.equal(boxes.length, 3);
  assert.ok(boxes.every(({ top, bottom }) => top === boxes[0].top && bottom <= LAPTOP.height), JSON.stringify(boxes));

  // A section that the operator opens stays open after a refresh.
  const counter = page.getByText("Second instance of a running node");
  assert.equal(await counter.isVisible(), false);
  await page.locator("#cluster-counters summary").click();
  await page.evaluate(() => document.getElementById("cluster-counters").classList.add("outdated"));
  await page.locator("#cluster-counters:not(.outdated)").waitFor();
  assert.equal(await counter.isVisible(), true);

  // Selected text pauses the updates, so the page must say that it is out of date.
  await page.locator(".seen-by").selectText();
  await page.getByText("Updates are paused while text is selected").waitFor();
  await page.evaluate(() => getSelection().removeAllRanges());
  await page.locator("#cluster-stale").waitFor({ state: "hidden" });

  const demo = await context.newPage();
  await demo.goto("/demo");
  await demo.getByRole("button", { name: "Disconnect" }).click();
  await page.bringToFront();
  const office = page.locator("[data-node=n4]");
  await office.getByText("Link down").waitFor();
  await office.getByText("Grand Lake Theatre").waitFor();

  // A failure replaces even selected text.
  await page.locator(".seen-by").selectText();
  const selected = await page.locator(".seen-by").textContent();
  process.kill(node.pid, "SIGKILL");
  await page.locator(".seen-by").filter({ hasNotText: selected }).waitFor();
  await page.locator("[data-node=n1][data-down=true]").waitFor();
  const moved = page.locator("[data-down=false] [data-testid=hosted-group][data-group=g1]");
  await moved.getByText(/Took over \d+ venues from us-east/).waitFor();
  assert.equal(await page.getByText("us-east · in sync").count(), 0);
});
