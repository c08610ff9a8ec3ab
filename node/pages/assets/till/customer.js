/** The fields for a customer's name and contact details. Typing a name offers the customers whom the venue knows. */

import { make } from "../elements.js";
import { button, check, field, labelled } from "../office/forms.js";
import { t } from "../texts.js";

/** @import { Contact, Customer } from "../office/shapes.js" */

/** The pause in typing after which the node is asked. */
export const PAUSE_MS = 200;
const SUGGESTIONS_MAX = 4;

export class CustomerFields {
  /** @type {Partial<Customer>} */
  #known = {};
  #timer = 0;

  /**
   * @param {import("./till.js").Till} till
   * @param {{known?: ?Partial<Customer>, required?: string[], hasEmail?: boolean, seller?: string}} [options] `required` has field
   *   names; `seller` is the organization that marketing consent is for
   */
  constructor(till, { known, required = [], hasEmail = true, seller } = {}) {
    this.till = till;
    // A branch knows no customers, and stores no contact details.
    const isVenue = till.office.branch === null;
    const text = (/** @type {string} */ label, /** @type {string} */ name, /** @type {number} */ maxlength) => labelled(label, make("textarea", { class: "input", name, rows: 2, maxlength }));
    this.suggestions = make("div", { class: "stack-s till-customers", "aria-live": "polite", "data-testid": "customers" });
    this.element = make("div", { class: "stack" },
      field(t("office-name"), "name", { pattern: ".*\\S.*", ...(isVenue && { hint: t("till-customer-hint"), oninput: () => this.#suggest() }) }),
      this.suggestions,
      hasEmail ? field(t("till-email"), "email", { type: "email", maxlength: 254 }) : null,
      consentField(seller),
      ...(isVenue ? [field(t("till-phone"), "phone", { type: "tel", maxlength: 50 }), text(t("till-address"), "address", 300), text(t("till-staff-note"), "staffNote", 1000)] : []));
    for (const name of required) this.#input(name).required = true;
    this.#fill(known ?? {});
  }

  /**
   * Returns the fields as a sale takes them. A known customer is named, and only their changed details are sent.
   * @returns {{customer?: string, name?: string, email?: string, marketing_consent?: boolean, contact?: Contact}}
   */
  read() {
    const value = (/** @type {string} */ name) => this.#input(name)?.value.trim() ?? "";
    const { customer, contact } = this.#known;
    const entered = Object.entries({ phone: value("phone"), address: value("address"), note: value("staffNote") });
    const changed = entered.filter(([name, text]) => text !== (contact?.[name] ?? ""));
    const consent = this.#input("consent")?.checked || undefined;
    return { customer, name: value("name") || undefined, email: value("email") || undefined, marketing_consent: consent, contact: changed.length > 0 ? Object.fromEntries(changed) : undefined };
  }

  /** @param {string} name @returns {?HTMLInputElement} */
  #input(name) {
    return this.element.querySelector(`[name=${name}]`);
  }

  /** @param {Partial<Customer>} known a reservation passes its details on to its order */
  #fill(known) {
    this.#known = known;
    const { name, email, contact } = known;
    for (const [key, value] of Object.entries({ name, email, phone: contact?.phone, address: contact?.address, staffNote: contact?.note })) {
      const input = this.#input(key);
      if (input && input.value !== value) input.value = value ?? "";
    }
    this.suggestions.replaceChildren();
  }

  #suggest() {
    clearTimeout(this.#timer);
    const { connection, office } = this.till;
    const q = this.#input("name").value;
    // Another name must not keep the details of the customer who was picked before.
    if (this.#known.customer) this.#fill({ name: q });
    const read = async () => {
      // The clerk can type the details if the lookup fails.
      const found = q.trim().length < 2 ? null : await connection.read(`/v1/offices/${office.id}/customers?${new URLSearchParams({ q })}`).catch(() => null);
      if (q === this.#input("name").value) this.suggestions.replaceChildren(...(found?.items ?? []).slice(0, SUGGESTIONS_MAX).map((customer) => this.#option(customer)));
    };
    this.#timer = window.setTimeout(read, PAUSE_MS);
  }

  /** @param {Customer} customer */
  #option(customer) {
    const details = [customer.is_similar && t("till-similar"), ...contactWords(customer)].filter(Boolean).join(" · ");
    return button(make("span", { class: "till-date" }, make("span", { class: "strong" }, customer.name), " ", make("span", { class: "soft small" }, details)), () => {
      this.#fill(customer);
      const submit = /** @type {HTMLElement} */ (this.element.closest("form").querySelector("button:not([type])"));
      submit.focus();
    }, { look: "quiet option" });
  }
}

/** The checkbox for marketing consent. It is left out if the seller is unknown. @param {string} [seller] */
export function consentField(seller) {
  return seller ? check(t("till-consent", { seller }), "consent") : null;
}

/** Lists the details that tell customers of one name apart. @param {Partial<Customer>} customer @returns {string[]} */
export function contactWords({ email, contact }) {
  return [email, contact?.phone, contact?.address?.replaceAll("\n", ", ")].filter(Boolean);
}
