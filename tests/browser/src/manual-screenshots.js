/** Retakes the images of the README and the guides: `manual-screenshots.js DIRECTORY [NAME...]`. */

import assert from "node:assert/strict";
import { join } from "node:path";

import { newPerson, openBrowser } from "./browser.js";
import { SCENES, prepareDemo } from "./manual-scenes.js";
import { startMarquee } from "./marquee.js";
import { signInAs } from "./pages.js";
import { settled } from "./staging.js";

/** @import { Page } from "playwright-core" */
/** @import { Demo, Scene } from "./manual-scenes.js" */

const VIEWPORT = { width: 1200, height: 760 };
const MARGIN_PX = 8;

const [directory, ...names] = process.argv.slice(2);
const known = SCENES.map(({ name }) => name);
if (!directory || names.some((name) => !known.includes(name))) {
  console.error(`usage: manual-screenshots.js DIRECTORY [NAME...]\nnames: ${known.join(" ")}`);
  process.exit(2);
}
const selected = SCENES.filter(({ name }) => names.length === 0 || names.includes(name));

const browser = await openBrowser();
try {
  // Only the cluster page gets three nodes, because the other scenes read their own writes at once.
  for (const cluster of [false, true]) {
    const scenes = selected.filter((scene) => Boolean(scene.cluster) === cluster);
    if (scenes.length === 0) continue;
    const node = await startMarquee({ cluster, history: !cluster });
    try {
      const demo = cluster ? undefined : await prepareDemo(node);
      for (const scene of scenes) await capture(scene, node, demo);
    } finally {
      await node.stop();
    }
  }
} finally {
  await browser.close();
}

/** @type {(scene: Scene, node: Demo["node"], demo?: Demo) => Promise<void>} A failed scene keeps its old image, and fails the run. */
async function capture({ name, as, viewport = VIEWPORT, open, shows, crop }, node, demo) {
  const { context, page, wrong } = await newPerson(browser, node.url, { viewport, locale: "en-US" });
  try {
    if (as) await signInAs(page, node, as);
    await open(page, demo);
    for (const text of shows) {
      const matches = page.getByText(text, { exact: true }).or(page.getByRole("button", { name: text, exact: true }));
      await matches.filter({ visible: true }).first().waitFor();
    }
    await finishRendering(page);
    assert.deepEqual(wrong, []);
    const path = join(directory, `${name}.webp`);
    const clip = crop && await boundingBox(page, crop);
    await page.screenshot({ path, clip, fullPage: Boolean(clip), type: "webp", quality: 85, caret: "initial" });
    console.log(path);
  } catch (error) {
    process.exitCode = 1;
    console.error(`${name} failed at ${page.url()}: ${error.stack}\n${await page.locator("body").innerText()}`);
  } finally {
    await context.close();
  }
}

/** @type {(page: Page) => Promise<void>} Removes hover and focus, scrolls to the top, and loads lazy images. */
async function finishRendering(page) {
  await page.waitForLoadState();
  await page.mouse.move(0, 0);
  await page.evaluate(async () => {
    if (document.activeElement instanceof HTMLElement) document.activeElement.blur();
    scrollTo(0, 0);
    const images = [...document.images].filter((image) => image.src && image.getBoundingClientRect().top < innerHeight);
    await Promise.all(images.map((image) => Object.assign(image, { loading: "eager" }).decode()));
  });
  await settled(page);
}

/**
 * Returns the rectangle around the first match of each selector.
 * @param {Page} page
 * @param {string[]} selectors
 */
async function boundingBox(page, selectors) {
  const boxes = await Promise.all(selectors.map((selector) => page.locator(selector).first().evaluate((element) => element.getBoundingClientRect().toJSON())));
  const [x, y] = ["left", "top"].map((side) => Math.min(...boxes.map((box) => box[side])) - MARGIN_PX);
  const [right, bottom] = ["right", "bottom"].map((side) => Math.max(...boxes.map((box) => box[side])) + MARGIN_PX);
  return { x, y, width: right - x, height: bottom - y };
}
