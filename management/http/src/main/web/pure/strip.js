// A day of states, as pieces of a strip.

/** @typedef {import("./states.js").Tone} Tone */

/**
 * @typedef {{from: number, to: number, state: string}} Piece
 * from, to: milliseconds; state: empty where nobody knows
 */

/**
 * The pieces of a period, the oldest first.
 * @param {{at: string, state: string, before?: string}[]} changes in any order; state: the new one;
 *     before: the one that was, where it is known
 * @param {{state: string, since: string | null}} present
 * @param {import("./period.js").Period} period
 * @returns {Piece[]}
 */
export function strip(changes, present, { from: start, to: now }) {
  const known = changes
    .map((change) => ({ at: Date.parse(change.at), state: change.state, before: change.before ?? "" }))
    .filter((change) => change.at <= now)
    .sort((a, b) => a.at - b.at);
  const since = present.since ? Date.parse(present.since) : NaN;
  if (known.length === 0 && since <= now) known.push({ at: since, state: present.state, before: "" });
  /** @type {Piece[]} */
  const pieces = [];
  let from = start;
  let state = known[0]?.before ?? "";
  for (const change of known) {
    if (change.at > start) {
      if (change.at > from) pieces.push({ from, to: change.at, state });
      from = Math.max(from, change.at);
    }
    state = change.state;
  }
  pieces.push({ from, to: now, state: known.length ? state : present.state && since <= start ? present.state : "" });
  return joined(pieces);
}

/** @param {Piece[]} pieces */
function joined(pieces) {
  /** @type {Piece[]} */
  const all = [];
  for (const piece of pieces) {
    const last = all.at(-1);
    if (last && last.state === piece.state) last.to = piece.to;
    else all.push({ ...piece });
  }
  return all;
}
