/** Runs the page and the server of `docs/tutorial-website.md` as printed, on another origin than the node's. */

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";

import { newPerson } from "../src/browser.js";
import { closeHouse, openHouse } from "../src/house.js";
import { signedIn } from "../src/marquee.js";

after(closeHouse);

/** Returns an unused origin. The key must name it before the server can start. */
async function freeOrigin() {
  const probe = createServer().listen(0, "127.0.0.1");
  await once(probe, "listening");
  const { port } = /** @type {import("node:net").AddressInfo} */ (probe.address());
  await once(probe.close(), "close");
  return `http://127.0.0.1:${port}`;
}

/**
 * Saves the tutorial's two files, and runs its server until the test ends.
 * @param {import("node:test").TestContext} t
 * @param {Record<string, string>} env
 */
async function startWebsite(t, env) {
  const tutorial = await readFile(new URL("../../../docs/tutorial-website.md", import.meta.url), "utf8");
  const folder = await mkdtemp(join(tmpdir(), "marquee-website-"));
  t.after(() => rm(folder, { recursive: true, force: true }));
  for (const [language, file] of [["html", "index.html"], ["js", "server.mjs"]]) {
    await writeFile(join(folder, file), tutorial.split("```" + language + "\n")[1].split("```")[0]);
  }
  const server = spawn(process.execPath, ["server.mjs"], { cwd: folder, env, stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => void server.kill());
  await Promise.race([once(server.stdout, "data"), once(server, "exit")]);
  assert.equal(server.exitCode, null, "the tutorial's server failed to start");
}

test("the tutorial's website lists the week and sells a ticket", async (t) => {
  const { node, browser, stage } = await openHouse();
  const organizer = await signedIn(node, "organizer");
  const tomorrow = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  const performance = await organizer("POST", "/v1/performances", {
    event_id: stage.event, hall_id: stage.hall, starts_at: `${tomorrow}T19:30`, currency: "USD",
    prices: [{ category: "front", amount: 4500 }, { category: "rear", amount: 4500 }],
  });
  const site = await freeOrigin();
  const [organization] = (await organizer("GET", "/v1/organizations")).items;
  const { key } = await organizer("POST", `/v1/organizations/${organization.id}/api-keys`, { name: "Website", role: "website", return_origins: [site] });
  await startWebsite(t, { MARQUEE_URL: node.url, WEBSITE_KEY: key, VENUE_ID: stage.venue, SITE_URL: site });

  const { context, page, wrong } = await newPerson(browser, site);
  await page.goto("/");
  const link = page.getByRole("link", { name: `${tomorrow} 19:30 The Understudy` });
  assert.equal(await link.getAttribute("href"), performance.url);
  assert.equal(await page.getByRole("listitem").count(), 1, "the performance in 2099 is not in this week");
  assert.deepEqual(wrong, []);

  await page.getByLabel("Name").fill("Wendy Webb");
  await page.getByLabel("E-mail").fill("wendy@example.org");
  await page.getByRole("button", { name: "Buy a ticket" }).click();
  await page.getByRole("button", { name: "Approve payment" }).click();
  const download = await page.getByRole("link", { name: "Download your ticket" }).getAttribute("href");
  const booking = new URL(download, site).searchParams.get("booking");
  assert.equal(page.url(), `${site}/thanks?booking=${booking}`);
  assert.equal((await (await context.request.get(download)).body()).toString("latin1", 0, 5), "%PDF-");

  const withoutCookie = await fetch(site + download);
  assert.ok(withoutCookie.status >= 400 && withoutCookie.status < 500, `the return URL alone gave ${withoutCookie.status}`);
  await context.close();
});
