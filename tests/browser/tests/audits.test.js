/**
 * Audits of every kind of page: axe-core, the page's size, and Lighthouse with its mobile profile.
 *
 * With MARQUEE_FULL set, axe runs in light and dark on both screens and Lighthouse on every kind. Without it, axe runs in
 * light on a phone, and Lighthouse does not run. MARQUEE_AUDIT_TOOL, `axe` or `lighthouse`, runs only one of the two.
 * Lighthouse's performance score is a timing, so the benchmark src/page-speed.js measures it.
 *
 * The reports and a summary are kept in tests/output/audits/. MARQUEE_AUDITS names kinds to look at only those.
 */

import assert from "node:assert/strict";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join, resolve } from "node:path";
import { after, before, describe, test } from "node:test";

import { violations } from "../src/axe.js";
import { newPerson, openBrowser } from "../src/browser.js";
import { bytes, openLighthouse } from "../src/lighthouse.js";
import { startMarquee } from "../src/marquee.js";
import { PAGES, furnish, signInAs } from "../src/pages.js";

const OUTPUT = resolve(import.meta.dirname, "../../output/audits");
const SCORE_MIN = 95;
/** The till is an application that loads all its screens once per shift. */
const pageBytesMax = (kind) => (kind.name === "till" ? 95_000 : 60_000);
/**
 * These categories record no trace. The default throttling is only simulated, so it costs nothing, whereas any other
 * `throttlingMethod` makes Lighthouse wait over five seconds per page.
 */
const LIGHTHOUSE_FLAGS = { onlyCategories: ["accessibility", "best-practices", "seo"], onlyAudits: ["network-requests"] };
/** For pages that are complete once loaded. The remaining wait catches the modules that their scripts import. */
const SHORT_WAITS = { pauseAfterFcpMs: 0, pauseAfterLoadMs: 0, cpuQuietThresholdMs: 0, networkQuietThresholdMs: 250 };
const SIZES = { desk: { viewport: { width: 1280, height: 800 } }, phone: { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true } };

const only = process.env.MARQUEE_AUDITS?.split(",");
const kinds = PAGES.filter(({ name }) => !only || only.includes(name));
const isFull = Boolean(process.env.MARQUEE_FULL);
const schemes = isFull ? { desk: ["light", "dark"], phone: ["light", "dark"] } : { phone: ["light"] };
const scored = isFull || only ? kinds : [];
const tool = process.env.MARQUEE_AUDIT_TOOL;
const results = {};
let node, world;

before(async () => {
  await mkdir(OUTPUT, { recursive: true });
  node = await startMarquee();
  world = await furnish(node);
});

after(async () => {
  await writeFile(join(OUTPUT, `summary${tool ? `-${tool}` : ""}.json`), `${JSON.stringify({ pages: results }, null, 2)}\n`);
  await node?.stop();
});

describe("axe-core finds nothing, and the page is within its size budget", { skip: tool === "lighthouse" }, () => {
  let browser;
  const people = new Map();
  before(async () => (browser = await openBrowser()));
  after(() => browser?.close());

  /** Somebody with the session that a kind needs. */
  async function person(size, role) {
    const key = `${size}/${role ?? ""}`;
    if (!people.has(key)) {
      const { page } = await newPerson(browser, node.url, SIZES[size]);
      if (role) await signInAs(page, node, role);
      people.set(key, { page, requests: size === "phone" ? await recordRequests(page) : [] });
    }
    return people.get(key);
  }

  for (const kind of kinds) {
    test(kind.name, async () => {
      const found = [];
      let pageBytes;
      for (const size of Object.keys(schemes)) {
        const { page, requests } = await person(size, kind.as);
        const answer = await page.goto(await kind.path(world));
        assert.equal(answer.status(), kind.status ?? 200);
        if (kind.ready) await page.locator(kind.ready).waitFor();
        for (const colorScheme of schemes[size]) {
          await page.emulateMedia({ colorScheme, reducedMotion: "reduce" });
          found.push(...(await violations(page)).map((line) => `${size}, ${colorScheme}: ${line}`));
        }
        if (size === "phone") pageBytes = bytes(requests).page;
      }
      results[kind.name] = { ...results[kind.name], axe_violations: found, page_bytes: pageBytes };
      assert.deepEqual(found, []);
      assert.ok(pageBytes > 0 && pageBytes < pageBytesMax(kind), `the page is ${pageBytes} bytes`);
    });
  }
});

test("every staff page in the route table is a kind", async () => {
  const table = await readFile(resolve(import.meta.dirname, "../../../node/http/src/routes.rs"), "utf8");
  // Downloads and scripts have a file extension.
  const routes = [...table.matchAll(/^ +GET +"(\/(?:organizer|operator|support|cluster|till|door)[^".]*)"/gm)].map((match) => match[1]);
  const covered = new Set();
  for (const kind of PAGES.filter(({ as }) => as && as !== "customer")) {
    covered.add(new URL(await kind.path(world), node.url).pathname.replace(/[a-z]+_\w+/, "{id}").replace(/rnw_\w+/, "{renewal}").replace(/help\/.+/, "help/{*name}"));
  }
  assert.ok(routes.includes("/organizer"));
  assert.deepEqual(routes.filter((route) => !covered.has(route)), []);
});

describe("Lighthouse gives 95 and more", { skip: tool === "axe" }, () => {
  let lighthouse;
  after(() => lighthouse?.close());

  for (const kind of scored) {
    test(kind.name, async () => {
      lighthouse ??= await openLighthouse(node, world);
      const skip = [];
      // What is somebody's own, or one of thousands of dates, asks search engines to leave it alone: that is not a mistake.
      if (kind.unlisted) skip.push("is-crawlable");
      // A page that says that there is none has to say so to machines as well.
      if (kind.status) skip.push("http-status-code", "is-crawlable", "errors-in-console");
      const flags = { ...LIGHTHOUSE_FLAGS, ...(kind.ready ? {} : SHORT_WAITS), skipAudits: skip };
      const { scores, failed, audits } = await lighthouse.audit(kind, OUTPUT, flags);
      const sizes = bytes(audits["network-requests"].details.items);
      results[kind.name] = { ...results[kind.name], scores, failed, bytes: sizes };
      for (const name of LIGHTHOUSE_FLAGS.onlyCategories) assert.ok(scores[name] >= SCORE_MIN, `${name} ${scores[name]}: ${failed.join("; ")}`);
      assert.ok(sizes.page < pageBytesMax(kind), `the page is ${sizes.page} bytes`);
    });
  }
});

/** Disables the page's caches, and returns a live list of the requests that its current document has completed. */
async function recordRequests(page) {
  const session = await page.context().newCDPSession(page);
  await session.send("Network.enable");
  await session.send("Network.setCacheDisabled", { cacheDisabled: true });
  await session.send("Network.setBypassServiceWorker", { bypass: true });
  const [pending, requests] = [new Map(), []];
  page.on("request", (request) => {
    if (request.isNavigationRequest() && request.frame() === page.mainFrame()) requests.length = 0;
  });
  session.on("Network.responseReceived", ({ requestId, type, response }) => pending.set(requestId, { resourceType: type, url: response.url }));
  session.on("Network.loadingFinished", ({ requestId, encodedDataLength }) => {
    if (pending.has(requestId)) requests.push({ ...pending.get(requestId), transferSize: encodedDataLength });
    pending.delete(requestId);
  });
  return requests;
}
