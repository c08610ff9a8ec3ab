/**
 * Suggestions under the search box, as somebody types: a combobox with a list, by the pattern of the ARIA practices. Without
 * this script the box is a plain form.
 */

import { make } from "./elements.js";
import { t } from "./texts.js";

for (const box of document.querySelectorAll("[data-search-box]")) start(box);

function start(form) {
  const input = form.querySelector("input[name=q]");
  const list = make("ul", { class: "suggestions", role: "listbox", id: "suggestions", "aria-label": t("suggestions"), hidden: true });
  form.append(list);
  for (const [name, value] of [["role", "combobox"], ["aria-autocomplete", "list"], ["aria-expanded", "false"], ["aria-controls", list.id]]) {
    input.setAttribute(name, value);
  }
  let loading;
  let hasTyped = false;
  // If the module cannot be loaded, the box remains a plain form.
  const load = () => (loading ??= import("./suggestions.js").then(({ bindSuggestions }) => bindSuggestions(input, list, hasTyped), () => {}));
  input.addEventListener("focus", load);
  input.addEventListener("input", () => {
    hasTyped = true;
    load();
  });
}
