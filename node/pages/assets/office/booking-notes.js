/** The checkout answers and add-ons of a booking, for door and till staff. */

/** @typedef {{answers?: {question: string, answer: string}[], add_ons?: {name: string, quantity: number}[]}} Extras */

/**
 * Returns one line of text per answer, and one for the add-ons.
 * @param {Extras} booking
 * @param {string} label the heading of the add-ons; the caller translates it, because each folder gets only its own texts
 * @returns {string[]}
 */
export function bookingNotes({ answers = [], add_ons: addOns = [] }, label) {
  const list = addOns.map(({ name, quantity }) => `${quantity} × ${name}`).join(", ");
  return [...answers.map(({ question, answer }) => `${question} – ${answer}`), ...(list ? [`${label}: ${list}`] : [])];
}
