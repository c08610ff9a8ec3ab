/**
 * Updates a form of dates and prices while it is filled in: the interpretation below each field, the inherited values and their
 * sources, and the price table. It sends the request of the "Update price table" button, which saves nothing.
 */

/** The hidden fields that describe the price table and the inherited ticket types. */
const TABLE_FIELDS = ["grid", "inherited_types", "inherited_codes"];
const TICKET_TYPES = 'input[name="concessions[]"]';
/** So long after the last key. */
const AFTER_MS = 400;
const TIMEOUT_MS = 10_000;

/** @param {HTMLFormElement} form */
export function sayBack(form) {
  let later = 0;
  /** @param {number} afterMs */
  const ask = (afterMs) => {
    clearTimeout(later);
    later = setTimeout(() => refresh(form), afterMs);
  };
  form.addEventListener("input", () => ask(AFTER_MS));
  form.addEventListener("change", ({ target }) => {
    if (target instanceof HTMLSelectElement || (target instanceof Element && target.matches(TICKET_TYPES))) ask(0);
  });
  form.addEventListener("submit", () => clearTimeout(later));
  // The tab may have filled in what was typed before.
  if ([...form.querySelectorAll("input")].some((field) => field.value !== field.defaultValue)) ask(0);
}

/** @param {HTMLFormElement} form */
async function refresh(form) {
  const body = question(form);
  const page = await answer(form.action, body);
  // Whatever was typed meanwhile has a question of its own.
  if (String(body) !== String(question(form))) return;
  const fits = page && fitTable(form, page);
  for (const line of form.querySelectorAll("[data-understood]")) {
    if (page && !fits && line.closest("table")) continue;
    // Without an answer nothing is said, rather than something of an earlier text.
    const text = page?.getElementById(line.id)?.textContent ?? "";
    if (line.textContent !== text) line.textContent = text;
  }
  if (fits) copyInheritance(form, page);
}

/**
 * Copies the inherited values, their sources and the groups' hints.
 * @param {HTMLFormElement} form
 * @param {Document} page
 */
function copyInheritance(form, page) {
  for (const field of form.querySelectorAll("input[id]")) {
    const placeholder = page.getElementById(field.id)?.getAttribute("placeholder");
    if (placeholder) field.setAttribute("placeholder", placeholder);
    else field.removeAttribute("placeholder");
  }
  for (const source of form.querySelectorAll(".source[id]")) source.textContent = page.getElementById(source.id)?.textContent ?? "";
  // On the pages for prices and sales rules, the groups vary with the input, so their hints cannot be matched by position.
  if (!input(form, "inherited_types")) return;
  const selector = ".form-group > p, summary > .source";
  const hints = page.querySelectorAll(selector);
  form.querySelectorAll(selector).forEach((hint, nth) => (hint.textContent = hints[nth]?.textContent ?? ""));
}

/** @param {ParentNode} parent */
function ticketTypes(parent) {
  const inputs = /** @type {NodeListOf<HTMLInputElement>} */ (parent.querySelectorAll(TICKET_TYPES));
  return [...inputs].map(({ value }) => value.trim()).filter(Boolean).join("\n");
}

/** @param {HTMLFormElement} form */
function question(form) {
  const body = new URLSearchParams({ table: "yes" });
  new FormData(form).forEach((value, name) => body.append(name, String(value)));
  return body;
}

/** The page with the form, or nothing. @param {string} address @param {URLSearchParams} body */
async function answer(address, body) {
  try {
    const response = await fetch(address, { method: "POST", body, signal: AbortSignal.timeout(TIMEOUT_MS) });
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    return response.ok && !response.redirected && input(page, "grid") ? page : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Takes the page's table of prices if it is another one, and tells whether the form has that table then.
 * @param {HTMLFormElement} form
 * @param {Document} page
 */
function fitTable(form, page) {
  const names = TABLE_FIELDS.filter((name) => input(form, name));
  if (names.every((name) => input(form, name).value === input(page, name).value)) return true;
  // Half a word would take a column's prices away.
  const focused = document.activeElement;
  if (focused.matches(TICKET_TYPES)) return false;
  for (const name of names) input(form, name).value = input(page, name).value;
  if (ticketTypes(form) !== ticketTypes(page)) {
    for (const spare of page.querySelectorAll("[data-spare]")) spare.remove();
    form.querySelector("#field-concessions .repeated").replaceWith(page.querySelector("#field-concessions .repeated"));
  }
  for (const table of form.querySelectorAll(".price-grid")) {
    table.replaceWith(page.querySelector(`#${table.parentElement.id} .price-grid`)?.cloneNode(true) ?? "");
  }
  form.querySelector("#field-needs_code")?.remove();
  const neighbor = form.querySelector("#field-accessibility") ?? input(form, "currency").closest(".field");
  neighbor.after(page.querySelector("#field-needs_code")?.cloneNode(true) ?? "");
  if (!focused.isConnected) {
    const cell = input(form, focused.getAttribute("name")) ?? input(form, "price-0-0");
    cell?.focus();
    if (focused instanceof HTMLInputElement) cell?.setSelectionRange(focused.selectionStart, focused.selectionEnd);
  }
  return true;
}

/** @param {ParentNode} parent @param {string} name @returns {HTMLInputElement | null} */
function input(parent, name) {
  return parent.querySelector(`input[name="${name}"]`);
}
