// Which rows of a long list are in the document: those that are seen, and a few around them.

/**
 * @typedef {{first: number, last: number, above: number, below: number}} Window
 * first, last: places, the last one excluded; above, below: the height of what is left out
 */

/**
 * @param {{
 *   count: number, row: number, from: number, to: number, spare: number,
 *   taller: {place: number, height: number}[]
 * }} list row: a row's height; from, to: what is seen, from the list's top; taller: what higher rows
 *     add, by place, ascending
 * @returns {Window}
 */
export function windowOf({ count, row, from, to, spare, taller }) {
  const top = (/** @type {number} */ place) =>
    place * row + taller.reduce((sum, one) => sum + (one.place < place ? one.height : 0), 0);
  const at = (/** @type {number} */ y) => {
    let added = 0;
    for (const { place, height } of taller) {
      if (y < place * row + added) break;
      if (y < (place + 1) * row + added + height) return place;
      added += height;
    }
    return Math.max(0, Math.min(count, Math.floor((y - added) / row)));
  };
  const first = Math.max(0, at(from) - spare);
  const last = Math.min(count, at(to) + 1 + spare);
  return { first, last: Math.max(first, last), above: top(first), below: top(count) - top(Math.max(first, last)) };
}
