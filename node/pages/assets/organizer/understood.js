/**
 * A form of dates and prices answers while it is filled in: below each field stands what the node makes of it, and the table of prices
 * follows the hall and the concessions. It asks what the button "Update the table" asks, which saves nothing.
 */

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
    if (target instanceof HTMLSelectElement || target === input(form, "concessions")) ask(0);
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
  const [grid, wanted] = [input(form, "grid"), input(page, "grid").value];
  if (grid.value === wanted) return true;
  // Half a word would take a column's prices away.
  const focused = document.activeElement;
  if (focused === input(form, "concessions")) return false;
  grid.value = wanted;
  form.querySelector(".price-grid").replaceWith(page.querySelector(".price-grid"));
  form.querySelector("#field-needs_code .check-row").replaceWith(page.querySelector("#field-needs_code .check-row"));
  if (!focused.isConnected) {
    const cell = input(form, focused.getAttribute("name")) ?? input(form, "price-0-0");
    cell?.focus();
    if (focused instanceof HTMLInputElement) cell?.setSelectionRange(focused.selectionStart, focused.selectionEnd);
  }
  // Another hall may go by another clock, which these name.
  const hints = page.querySelectorAll(".form-group > p");
  form.querySelectorAll(".form-group > p").forEach((hint, nth) => (hint.textContent = hints[nth]?.textContent ?? ""));
  return true;
}

/** @param {ParentNode} parent @param {string} name @returns {HTMLInputElement | null} */
function input(parent, name) {
  return parent.querySelector(`input[name="${name}"]`);
}
