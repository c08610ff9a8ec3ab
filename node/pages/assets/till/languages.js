/** The till's choice of language. */

import { make } from "../elements.js";
import { row } from "../office/forms.js";
import { language } from "../texts.js";

const LANGUAGES = { en: "English", de: "Deutsch", es: "Español" };

/** Links to this page in each language. */
export function languages() {
  return row(...Object.entries(LANGUAGES).map(([tag, name]) => {
    const address = new URL(location.href);
    address.searchParams.set("lang", tag);
    return make("a", { class: "small soft", href: address, lang: tag, "aria-current": tag === language && "true" }, name);
  }));
}
