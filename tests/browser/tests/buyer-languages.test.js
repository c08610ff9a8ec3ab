/** The languages that only buyers have: French, Brazilian Portuguese, and those of an operator's files. */

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";

import { eventually, newPerson, openBrowser, openSeats } from "../src/browser.js";
import { api, putOnSale, signedIn, startMarquee } from "../src/marquee.js";
import { chooseCard } from "../src/paying.js";
import { said, vocabulary, words } from "../src/texts.js";

const PHONE = { width: 390, height: 844 };
/** The texts of the organizer and the operator, the language menu, and the currency. */
const NAMES = [
  "The Understudy", "The House Company", "Somebody has to go on.", "Main stage", "Side Street", "Playhouse", "Stalls", "Circle",
  "Front", "Rear", "Stage", "Marquee Demo", "On this machine: nothing is really sold", "Marquee", "English", "Deutsch", "$US", "US$",
];
const OPERATOR_FILES = {
  en: "letter-booked = See you at { $title }\nticket-count = { $count } </script> stubs\n",
  ru: "locale-name = Русский\nticket-count = { $count ->\n [one] { $count } билет\n [few] { $count } билета\n *[many] { $count } билетов\n}\nhlep = x\n",
};

/** @type {Awaited<ReturnType<typeof startMarquee>>} */
let node;
/** @type {import("playwright-core").Browser} */
let browser;
/** @type {Awaited<ReturnType<typeof putOnSale>>} */
let stage;
/** @type {string[]} */
const performances = [];

before(async () => {
  node = await startMarquee({ empty: true });
  browser = await openBrowser();
  const organizer = await signedIn(node, "organizer");
  stage = await putOnSale(organizer);
  for (const [starts_at, amount] of [["2099-06-01T19:30", 104_000], ["2099-06-02T19:30", 104_500]]) {
    const prices = ["front", "rear"].map((category) => ({ category, amount }));
    const body = { event_id: stage.event, hall_id: stage.hall, starts_at, currency: "USD", allows_exchange: true, prices };
    performances.push((await organizer("POST", "/v1/performances", body)).id);
  }
});

after(async () => {
  await browser?.close();
  await node?.stop();
});

/**
 * Returns a function that lists a text's words that the English messages use, and those of `language` do not.
 * @param {string} language
 */
function englishFinder(language) {
  const english = vocabulary("en");
  const own = vocabulary(language);
  return (/** @type {string} */ text) => {
    // The content of a `noscript` element includes its markup.
    const plain = text.replace(/<[^<>]*>|\s+/g, " ");
    const builtIn = NAMES.reduce((rest, name) => rest.replaceAll(name, " "), plain);
    return [...new Set(words(builtIn))].filter((word) => word.length > 1 && english.has(word) && !own.has(word));
  };
}

/** Runs in a page. Returns the visible texts that the window, a button, a field or a clipping element cuts off. */
function cutOffTexts() {
  const cutOff = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let text = walker.nextNode(); text; text = walker.nextNode()) {
    if (!text.textContent.trim() || !text.parentElement.checkVisibility() || text.parentElement.closest(".visually-hidden")) continue;
    const range = document.createRange();
    range.selectNode(text);
    const own = range.getBoundingClientRect();
    for (let parent = text.parentElement; parent && own.width > 0; parent = parent.parentElement) {
      const { overflowX } = getComputedStyle(parent);
      if (["auto", "scroll"].includes(overflowX)) break;
      if (overflowX === "visible" && !parent.matches("html, button, .button")) continue;
      const box = parent.getBoundingClientRect();
      const isTooHigh = !parent.matches("html") && own.height > box.height + 4;
      if (own.left < box.left - 1 || own.right > box.right + 1 || isTooHigh) cutOff.push(text.textContent);
    }
  }
  const pen = document.createElement("canvas").getContext("2d");
  for (const field of document.querySelectorAll("select, input[placeholder]")) {
    const label = field instanceof HTMLSelectElement ? field.selectedOptions[0]?.text ?? "" : field.getAttribute("placeholder");
    const { font, paddingLeft, paddingRight } = getComputedStyle(field);
    pen.font = font;
    const room = field.clientWidth - parseFloat(paddingLeft) - parseFloat(paddingRight);
    if (field.checkVisibility() && pen.measureText(label).width > room + 1) cutOff.push(label);
  }
  return cutOff;
}

/**
 * Waits until a number of e-mails to an e-mail address has arrived.
 * @param {string} inbox
 * @param {string} email
 * @param {number} count
 * @returns {Promise<{ subject: string, text: string, html: string, attachments: { name: string }[] }[]>}
 */
function emailsTo(inbox, email, count) {
  return eventually(`${count} e-mails to ${email}`, async () => {
    const all = await (await fetch(new URL("/messages", inbox))).json();
    const own = all.filter((/** @type {{ to: string[] }} */ message) => message.to.includes(email));
    return own.length >= count && own;
  });
}

for (const [language, total] of /** @type {const} */ ([["fr", /2\s080,00\s\$US/], ["pt-BR", /US\$\s2\.080,00/]])) {
  test(`a purchase, an exchange and a cancellation in ${language} show no English and cut off no label`, async () => {
    const { context, page, wrong } = await newPerson(browser, node.url, { locale: language, viewport: PHONE });
    const englishIn = englishFinder(language);
    assert.deepEqual(englishIn("Your seats"), ["your", "seats"]);
    /** @type {string[]} */
    const faults = [];
    /** @type {(name: string, text: string) => void} */
    const read = (name, text) => {
      faults.push(...englishIn(text).map((word) => `${name} has the English word "${word}"`));
    };
    const inspect = async (/** @type {string} */ name) => {
      await page.waitForLoadState();
      assert.equal(await page.locator("html").getAttribute("lang"), language, name);
      read(name, await said(page));
      faults.push(...(await page.evaluate(cutOffTexts)).map((text) => `${name} cuts off "${text}"`));
      if (process.env.MARQUEE_PICTURES) await page.screenshot({ path: `${process.env.MARQUEE_PICTURES}/${language}-${name}.png`, fullPage: true });
    };

    await page.goto("/");
    await inspect("home");
    await page.goto(`/events/${stage.event}`);
    await inspect("event");
    await openSeats(page, performances[0]);
    await inspect("seats");
    const list = page.getByTestId("seat-list");
    await list.locator("summary").first().click();
    await list.locator("details details summary").first().click();
    for (const nth of [0, 1]) await list.locator("input[data-seat-id]:enabled").nth(nth).check();
    await inspect("selection");
    assert.match(await page.getByTestId("basket-total").innerText(), total);
    await page.locator("[data-continue]:visible").last().click();
    await page.waitForURL("**/checkout/**");
    const email = `${language.toLowerCase()}@example.org`;
    await page.locator("input[name=email]").fill(email);
    await page.locator("input[name=name]").fill("Zoë Ødegård");
    await chooseCard(page);
    await inspect("checkout");
    assert.match(await page.getByTestId("pay").innerText(), total);
    await page.getByTestId("pay").click();
    await page.locator("[data-testid=order-status][data-status=booked]").waitFor();
    await inspect("booking");
    for (const size of ["a4", "home", "receipt"]) {
      const pdf = await context.request.get(`${new URL(page.url()).pathname}/tickets.pdf?size=${size}`, { headers: { "accept-language": language } });
      const text = execFileSync("pdftotext", ["-", "-"], { input: await pdf.body() }).toString();
      assert.match(text, /lundi 1er juin 2099|segunda-feira, 1 de junho de 2099/);
      read(`the ${size} ticket`, text);
    }
    await emailsTo(node.mail, email, 1);

    await page.getByTestId("exchange-link").click();
    await page.locator(`input[value="${performances[1]}"]`).check();
    await inspect("exchange");
    await page.getByTestId("exchange-best").click();
    await chooseCard(page);
    await inspect("exchange-review");
    await page.getByTestId("pay").click();
    await page.getByTestId("exchange-credit").first().waitFor();
    await inspect("exchanged");
    await emailsTo(node.mail, email, 2);

    await page.getByTestId("cancel-link").click();
    await page.getByTestId("cancel-review").waitFor();
    await inspect("cancellation");
    await page.getByTestId("cancel-review").click();
    await page.getByTestId("cancel-confirm").waitFor();
    await inspect("cancellation-review");
    await page.getByTestId("cancel-confirm").click();
    // The page reloads itself until every refund is settled.
    await page.locator("[data-testid=refund]").first().waitFor();
    await page.locator("[data-testid=refund]:not([data-status=settled])").first().waitFor({ state: "detached" });
    await page.reload();
    await inspect("canceled");

    for (const [nth, { subject, text, html, attachments }] of (await emailsTo(node.mail, email, 3)).entries()) {
      read(subject, [subject, text, ...attachments.map(({ name }) => name)].join("\n"));
      assert.doesNotMatch(html, /picture\.png/, "the generated image has English text");
      const reader = await context.newPage();
      await reader.setContent(html);
      assert.equal(await reader.locator("html").getAttribute("lang"), language);
      read(`the HTML of "${subject}"`, await said(reader));
      faults.push(...(await reader.evaluate(cutOffTexts)).map((label) => `"${subject}" cuts off "${label}"`));
      if (process.env.MARQUEE_PICTURES) await reader.screenshot({ path: `${process.env.MARQUEE_PICTURES}/${language}-email-${nth}.png`, fullPage: true });
    }
    assert.equal([...faults, ...wrong].join("\n"), "");

    await page.getByTestId("languages").getByRole("button").first().evaluate((button) => (button.style.cssText = "width: 1em; min-width: 0; padding: 0; white-space: nowrap"));
    assert.deepEqual(await page.evaluate(cutOffTexts), ["English"], "a label that is cut off is found");
    await context.close();
  });
}

test("an operator's files change pages, scripts and e-mails, even if another node serves the scripts", async (t) => {
  const directory = await mkdtemp(join(tmpdir(), "marquee-languages-"));
  t.after(() => rm(directory, { recursive: true }));
  for (const [tag, text] of Object.entries(OPERATOR_FILES)) {
    await mkdir(join(directory, tag));
    await writeFile(join(directory, tag, "own.ftl"), text);
  }
  const custom = await startMarquee({ empty: true, languages: directory });
  t.after(() => custom.stop());

  /**
   * Returns script texts of a page from one node, whose scripts come from the other.
   * @param {string} pages
   * @param {string} scripts
   * @param {string} locale
   */
  const scriptTexts = async (pages, scripts, locale) => {
    const { context, page, wrong } = await newPerson(browser, pages, { locale });
    await page.route("**/assets/**", async (route) => {
      const response = await route.fetch({ url: route.request().url().replace(pages, scripts) });
      // A node revalidates a file if it does not know the hash in its URL.
      if (!response.headers()["cache-control"].includes("immutable")) wrong.push(route.request().url());
      await route.fulfill({ response });
    });
    await page.goto("/");
    const texts = await page.evaluate(async () => {
      const { t, learn } = await import(document.querySelector("script[src$='/search-box.js']").getAttribute("src").replace("search-box", "texts"));
      await learn("seats-");
      return [...[21, 3, 5].map((count) => t("ticket-count", { count })), t("wheelchair-spaces-free", { count: 21 })];
    });
    const menu = await page.getByTestId("languages").locator("[aria-current]").innerText();
    assert.deepEqual(wrong, []);
    await page.unrouteAll({ behavior: "wait" });
    await context.close();
    return [menu, ...texts];
  };
  // In Russian, 21 is singular, but the English fallback keeps its plural.
  assert.deepEqual(await scriptTexts(custom.url, node.url, "ru"), ["Русский", "21 билет", "3 билета", "5 билетов", "21 wheelchair spaces"]);
  assert.equal((await scriptTexts(custom.url, node.url, "en"))[1], "21 </script> stubs");
  assert.deepEqual(await scriptTexts(node.url, custom.url, "ru"), ["English", "21 tickets", "3 tickets", "5 tickets", "21 wheelchair spaces"]);

  const { event, performance } = await putOnSale(await signedIn(custom, "organizer"));
  const body = { performance_id: performance, best_available: { quantity: 1 }, payment: { method: "card_ok" }, email: "ada@example.org", name: "Ada" };
  await api(custom.url)("POST", `/v1/events/${event}/bookings`, body, { prefer: "wait=30", "accept-language": "ru" });
  const [{ subject, text }] = await emailsTo(custom.mail, body.email, 1);
  assert.equal(subject, "See you at The Understudy");
  assert.match(text, /1 мая 2099[^]*62,00\s\$/);
});
