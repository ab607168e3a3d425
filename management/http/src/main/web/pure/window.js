// Which rows of a long list are in the document: those that are seen, and a few around them.

/**
 * @typedef {{first: number, last: number, above: number, below: number}} Window
 * first, last: places, the last one excluded; above, below: the height of what is left out
 */

/**
 * @param {{
 *   count: number, row: number, from: number, to: number, spare: number,
 *   opened: {place: number, height: number}[]
 * }} list row: a row's height; from, to: what is seen, from the list's top; opened: what opened rows
 *     add, by place, ascending
 * @returns {Window}
 */
export function windowOf({ count, row, from, to, spare, opened }) {
  const top = (/** @type {number} */ place) =>
    place * row + opened.reduce((sum, one) => sum + (one.place < place ? one.height : 0), 0);
  const at = (/** @type {number} */ y) => {
    // The guess is never too high: opened rows only push others down.
    let place = Math.max(0, Math.min(count, Math.floor(y / row)));
    while (place > 0 && top(place) > y) place--;
    return place;
  };
  const first = Math.max(0, at(from) - spare);
  const last = Math.min(count, at(to) + 1 + spare);
  return { first, last: Math.max(first, last), above: top(first), below: top(count) - top(Math.max(first, last)) };
}
