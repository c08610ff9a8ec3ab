/** Wheelchair spaces and companion seats, for door and till staff. */

/** @typedef {{place: string, kind?: string, seat_kind?: string}} Seat */

/** Names a seat where its `kind` is not shown otherwise. @param {Seat} seat */
export function seatLabel({ place, kind, seat_kind: seatKind }) {
  return seatKind && kind ? `${place} (${kind})` : place;
}

/** The id of an area ends in "a" and its number. @param {{place_id: string}} ticket */
export function isArea({ place_id: id }) {
  return /-a\d+$/.test(id);
}

/** @type {(one: Seat, other: Seat) => number} */
export function compareSeats(one, other) {
  return one.place.localeCompare(other.place, undefined, { numeric: true });
}
