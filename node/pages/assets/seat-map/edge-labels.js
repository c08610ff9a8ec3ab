/** Labels for the rows whose ends are outside the frame of a zoomed map. */

/** Seats are 100 map units apart. The strip along an edge is wide enough to reach across an aisle. */
const STRIP = 300;

/**
 * Returns the labels of horizontal rows at the left edge and of vertical rows at the top edge, in map units.
 * @param {any} hall
 * @param {any} view
 * @param {any} grid
 * @param {(text: string) => number} widthOf the width of a label in pixels
 * @returns {{text: string, x: number, y: number}[]}
 */
export function edgeLabels(hall, view, grid, widthOf) {
  const { left, top, scale } = view;
  const [right, bottom] = view.toMap(view.width, view.height);
  const atLeft = cutRows(hall, grid, [left, top, left + STRIP, bottom], hall.x, hall.y, left);
  const atTop = cutRows(hall, grid, [left, top, right, top + STRIP], hall.y, hall.x, top);
  return [
    ...atLeft.map(([{ label }, seat]) => ({ text: label, x: left + (widthOf(label) / 2 + 8) / scale, y: hall.y[seat] })),
    ...atTop.map(([{ label }, seat]) => ({ text: label, x: hall.x[seat], y: top + 14 / scale })),
  ];
}

/**
 * Returns the rows that cross an edge, each with its visible seat nearest to that edge.
 * @param {any} hall
 * @param {any} grid
 * @param {number[]} strip left, top, right and bottom
 * @param {Float32Array} along the seats' coordinates on the axis that crosses the edge
 * @param {Float32Array} across their coordinates on the other axis
 * @param {number} edge
 * @returns {[any, number][]}
 */
function cutRows(hall, grid, strip, along, across, edge) {
  const outermost = new Map();
  grid.within(...strip, (/** @type {number} */ seat) => {
    const row = hall.row(seat);
    if (along[seat] >= edge && (!outermost.has(row) || along[seat] < along[outermost.get(row)])) outermost.set(row, seat);
  });
  return [...outermost].filter(([{ seats, table, label, section }]) => {
    const [first, last] = [seats[0], seats.at(-1)];
    const isCut = Math.min(along[first], along[last]) < edge + 100;
    const isLengthwise = Math.abs(along[first] - along[last]) > Math.abs(across[first] - across[last]);
    return isCut && isLengthwise && !table && label !== hall.sections[section].name;
  });
}
