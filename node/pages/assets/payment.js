/**
 * The gateway's own form for means of payment, shown within the checkout: what is typed there never comes here, only a token for it.
 * Where the form cannot be had, the order is paid on a page of the gateway, as without scripts.
 */

import { make } from "./elements.js";
import { askForReview, markPosition, payButton, showPayProblem } from "./pay-button.js";
import { language, t } from "./texts.js";

/** How long the form may take to load. `checkout.css` hides the Pay button for at most as long. */
const WAIT_MS = 15_000;

const place = document.querySelector("[data-testid=payment-form]");
const elsewhere = document.querySelector("[data-testid=pay-elsewhere]");
const method = document.querySelector("input[name=method]");

// A browser that goes back restores what stood here, which is spent.
if (method) method.value = "hosted";
if (place) show().then(() => finishLoading(true), () => finishLoading(false));

/** Shows the Pay button, below either the form or the note about the gateway's page. */
function finishLoading(isReady) {
  place.hidden = !isReady;
  elsewhere.hidden = isReady;
  place.dataset.ready = String(isReady);
  markPosition();
}

async function show() {
  const { script, function: name, key, account, currency, excluded } = place.dataset;
  const timeout = new Promise((_resolve, reject) => setTimeout(reject, WAIT_MS));
  const loaded = new Promise((resolve, reject) => document.head.append(make("script", { src: script, onload: resolve, onerror: reject })));
  await Promise.race([loaded, timeout]);
  const gateway = window[name](key, account ? { stripeAccount: account } : undefined);
  const elements = gateway.elements({
    mode: "payment",
    amount: Number(place.dataset.amount),
    currency,
    locale: language,
    ...(excluded && { excludedPaymentMethodTypes: excluded.split(" ") }),
    appearance: appearance(),
  });
  place.addEventListener("amountchange", () => elements.update({ amount: Number(place.dataset.amount) }));
  const element = elements.create("payment");
  const ready = new Promise((resolve, reject) => {
    element.on("ready", resolve);
    element.on("loaderror", reject);
  });
  place.hidden = false;
  element.mount(place);
  await Promise.race([ready, timeout]);
  // Before the checkout says that it is paying.
  method.form.addEventListener("submit", (event) => pay(event, { gateway, elements }), { capture: true });
}

/** The colours and letters of the page, as far as a form takes them over. */
function appearance() {
  const style = getComputedStyle(document.body);
  const isDark = matchMedia("(prefers-color-scheme: dark)").matches;
  const of = (name) => getComputedStyle(document.documentElement).getPropertyValue(name).trim();
  const colour = of("--accent");
  const variables = { fontFamily: style.fontFamily, fontSizeBase: style.fontSize, ...(/^#/.test(colour) && { colorPrimary: colour }) };
  return { theme: isDark ? "night" : "stripe", variables };
}

/** Lets the order go when there is a token for what was typed. */
async function pay(event, { gateway, elements }) {
  if (method.value !== "hosted" || document.body.dataset.sending) return;
  // Changing the order needs no token, and neither does an order that has become free.
  if (event.submitter?.hasAttribute("formaction") || place.closest("[hidden]")) return;
  if (method.form.querySelector("[name=pay_later]:checked")) return;
  event.preventDefault();
  event.stopImmediatePropagation();
  if (place.dataset.asking) return;
  place.dataset.asking = "true";
  payButton.setAttribute("aria-disabled", "true");
  const { amount } = place.dataset;
  const { token, error } = await chosen(gateway, elements);
  delete place.dataset.asking;
  payButton.removeAttribute("aria-disabled");
  if (place.dataset.amount !== amount || place.closest("[hidden]")) return askForReview();
  showPayProblem(error);
  if (error) return;
  method.value = token;
  method.form.requestSubmit(payButton);
  // If the order was held back or its page load is stopped, the next tap needs a new token.
  method.value = "hosted";
}

async function chosen(gateway, elements) {
  try {
    const { error } = await elements.submit();
    // The form itself says what is missing.
    if (error) return { error: explain(error) };
    const { email, name } = Object.fromEntries(new FormData(method.form));
    const billing_details = { ...(email && { email }), ...(name && { name }) };
    const made = await gateway.createConfirmationToken({ elements, params: { payment_method_data: { billing_details } } });
    return made.error ? { error: explain(made.error) } : { token: made.confirmationToken.id };
  } catch {
    return { error: t("gateway-silent") };
  }
}

/**
 * The gateway's message is never shown, because it may be meant for developers.
 * @param {{ type?: string }} error
 */
function explain({ type = "validation_error" }) {
  return type === "validation_error" || type === "card_error" ? t("payment-incomplete") : t("payment-not-started");
}
