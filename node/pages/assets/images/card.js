/** One picture: its focal point with the crops that follow from it, its role and its description. Every change is saved by itself. */

/**
 * @typedef {{hash: string, width: number, height: number, role: string, performer?: string, alt: string, focus: {x: number, y: number}}} Picture
 * @typedef {{describe: (patch: Partial<Picture>) => Promise<void>, move: (by: number) => Promise<void>, remove: () => Promise<void>}} Actions
 */

const template = (/** @type {string} */ id) => /** @type {HTMLTemplateElement} */ (document.getElementById(id)).content;

/** A text that the page has brought. */
export const word = (/** @type {string} */ id) => template("album-words").getElementById(id)?.textContent;

/** Why something failed, in the reader's language where the page has words for it. */
export const reason = (/** @type {import("../api.js").Refused} */ error) => word(error.problem?.cause ?? error.code) ?? error.message;

export class Card {
  element = /** @type {HTMLElement} */ (document.importNode(template("album-card").firstElementChild, true));
  #role = this.element.querySelector("select");
  #actions;
  /** @type {Partial<Picture>} What was changed and not sent yet. A key that is held down makes few requests by it. */
  #unsent = {};
  #isSending = false;

  /**
   * @param {Picture} picture
   * @param {Actions} actions
   */
  constructor(picture, actions) {
    this.#actions = actions;
    this.element.style.setProperty("--ratio", String(picture.width / picture.height));
    for (const image of this.element.querySelectorAll("img")) Object.assign(image, { loading: "lazy", src: `/pictures/${picture.hash}/960.webp` });
    this.#aim(picture.focus);
    this.#followPointer();
    for (const axis of ["x", "y"]) {
      this.#control(axis).addEventListener("input", () => this.#aim(this.#focus()));
      this.#control(axis).addEventListener("change", () => this.#describe({ focus: this.#focus() }));
    }
    const alt = this.#control("alt");
    alt.value = picture.alt;
    alt.addEventListener("change", () => this.#describe({ alt: alt.value }));
    this.#role.addEventListener("change", () => this.#describe({ role: this.#role.value, performer: this.#role.selectedOptions[0].dataset.performer }));
    this.#control("up").addEventListener("click", () => this.#report(actions.move(-1)));
    this.#control("down").addEventListener("click", () => this.#report(actions.move(1)));
    this.#control("remove").addEventListener("click", () => confirm(word("remove")) && this.#report(actions.remove()));
  }

  /**
   * Shows what changes of other pictures change: its role and its place.
   * @param {Picture} picture
   * @param {number} place
   * @param {number} count
   */
  show(picture, place, count) {
    const isChosen = (/** @type {HTMLOptionElement} */ option) => option.value === picture.role && option.dataset.performer === picture.performer;
    if (!this.#isSending) this.#role.selectedIndex = [...this.#role.options].findIndex(isChosen);
    // Not `disabled`, which would lose the keyboard's focus.
    this.#control("up").ariaDisabled = String(place === 0);
    this.#control("down").ariaDisabled = String(place === count - 1);
  }

  /** A finger taps and a mouse may drag: a swipe over the picture still scrolls the page. */
  #followPointer() {
    const whole = /** @type {HTMLElement} */ (this.element.querySelector(".album-whole"));
    const aim = (/** @type {PointerEvent} */ event) => {
      const box = whole.getBoundingClientRect();
      this.#aim({ x: (100 * (event.clientX - box.left)) / box.width, y: (100 * (event.clientY - box.top)) / box.height });
    };
    whole.addEventListener("pointerdown", (event) => event.button === 0 && whole.setPointerCapture(event.pointerId));
    whole.addEventListener("pointermove", (event) => event.pointerType === "mouse" && whole.hasPointerCapture(event.pointerId) && aim(event));
    whole.addEventListener("pointerup", (event) => {
      if (!whole.hasPointerCapture(event.pointerId)) return;
      aim(event);
      this.#describe({ focus: this.#focus() });
    });
  }

  /** @param {Picture["focus"]} focus The sliders round and clamp it. */
  #aim(focus) {
    for (const [axis, percent] of Object.entries(focus)) {
      this.#control(axis).valueAsNumber = percent;
      this.element.style.setProperty(`--${axis}`, `${this.#control(axis).value}%`);
    }
  }

  #focus() {
    return { x: this.#control("x").valueAsNumber, y: this.#control("y").valueAsNumber };
  }

  /** @param {Partial<Picture>} patch */
  #describe(patch) {
    Object.assign(this.#unsent, patch);
    if (!this.#isSending) this.#report(this.#send());
  }

  async #send() {
    this.#isSending = true;
    let patch;
    try {
      while (Object.keys(this.#unsent).length > 0) {
        [patch, this.#unsent] = [this.#unsent, {}];
        await this.#actions.describe(patch);
      }
    } catch (error) {
      // It goes again with the next change, so that "saved" is true of the whole card.
      this.#unsent = { ...patch, ...this.#unsent };
      throw error;
    } finally {
      this.#isSending = false;
    }
  }

  /** @param {Promise<void>} saving */
  async #report(saving) {
    const status = this.element.querySelector("[role=status]");
    status.textContent = "";
    const failure = await saving.then(() => null, reason);
    status.classList.toggle("failed", failure !== null);
    status.textContent = failure ?? word("saved");
  }

  /** @param {string} name */
  #control(name) {
    return /** @type {HTMLInputElement} */ (this.element.querySelector(`[name=${name}]`));
  }
}
