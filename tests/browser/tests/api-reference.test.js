/** `/docs`: the viewer of the OpenAPI document. */

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { after, before, test } from "node:test";
import { promisify } from "node:util";

import { newPerson, openBrowser } from "../src/browser.js";
import { putOnSale, signedIn, startMarquee } from "../src/marquee.js";

/** @type {Awaited<ReturnType<typeof startMarquee>>} */
let node;
/** @type {import("playwright-core").Browser} */
let browser;

before(async () => {
  [node, browser] = await Promise.all([startMarquee({ empty: true }), openBrowser()]);
  await putOnSale(await signedIn(node, "organizer"));
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

test("a reader buys a ticket, finds an operation, tries it and looks up an error, without another host", async () => {
  const { page, wrong } = await newPerson(browser, node.url);
  page.on("request", (request) => new URL(request.url()).origin !== node.url && wrong.push(request.url()));
  await page.goto("/docs");
  const commands = page.getByRole("region", { name: "Introduction" }).locator("pre");
  await commands.nth(1).waitFor();
  const script = (await commands.allTextContents()).join("\n");
  const { stdout } = await promisify(execFile)("bash", ["-ec", script], { env: { PATH: process.env.PATH, node: node.url } });
  assert.match(stdout, /"status":"(booked|awaiting_payment)"/);

  // The list has a cursor, whose example the node would reject.
  await page.getByRole("button", { name: "Open Search" }).click();
  const result = page.getByRole("option", { name: /get Path: \/v1\/venues$/ });
  for (const query of ["List venues", "/v1/venues"]) {
    await page.getByRole("combobox", { name: "Enter search query" }).fill(query);
    await result.waitFor();
  }
  await result.click();
  await page.getByRole("button", { name: /Test Request.*get \/v1\/venues\)/ }).click();
  const response = page.waitForResponse("**/v1/venues*");
  await page.getByRole("button", { name: "Send get request" }).click();
  assert.equal((await response).status(), 200);
  await page.getByRole("region", { name: "Response" }).getByText("Playhouse").waitFor();

  await page.goto("/docs#problem-seats-taken");
  await page.waitForFunction(() => scrollY > 0 && document.querySelector("#viewer:empty + main #problem-seats-taken:target"));
  assert.deepEqual(wrong, []);
});
