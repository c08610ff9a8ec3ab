/** The card form in its frame: fills a test card in, and gives the shop's page a token for it. */

const field = (name) => document.getElementById(name);
const [test, number, expiry, code, wrong] = ["test", "number", "expiry", "code", "wrong"].map(field);
const words = document.body.dataset;

const tell = (what) => parent.postMessage(what, "*");
const digits = (text) => text.replace(/\D/g, "");
const grouped = (text) => digits(text).replace(/(.{4})(?=.)/g, "$1 ");

function fill() {
  number.value = grouped(test.selectedOptions[0].dataset.number);
  say("");
}

function say(what) {
  wrong.textContent = what;
  wrong.hidden = !what;
  number.setAttribute("aria-invalid", String(Boolean(what)));
}

/** The test card of the number that was typed. */
const known = () => Array.from(test.options).find((option) => option.dataset.number === digits(number.value));

function mistake() {
  if (!known()) return words.unknownCard;
  const [month, year] = expiry.value.split("/").map((part) => Number(digits(part)));
  const now = new Date();
  const isOver = !(month >= 1 && month <= 12) || new Date(2000 + (year % 100), month) <= now;
  if (isOver) return words.expired;
  return digits(code.value).length < 3 ? words.codeMissing : "";
}

test.addEventListener("change", fill);
number.addEventListener("input", () => {
  const card = known();
  if (card) test.value = card.value;
});
number.addEventListener("blur", () => (number.value = grouped(number.value)));

addEventListener("message", ({ data, source }) => {
  if (source !== parent || !data.asks) return;
  const message = mistake();
  say(message);
  if (message) number.focus();
  tell({ answers: data.asks, ...(message ? { error: { message } } : { token: known().value }) });
});

fill();
const height = () => Math.ceil(document.documentElement.getBoundingClientRect().height);
new ResizeObserver(() => tell({ height: height() })).observe(document.documentElement);
// Browsers run no observers in a cross-origin frame that is off screen, so the first message has the height too.
tell({ title: document.title, height: height() });
