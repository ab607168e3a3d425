// Rates from counters that only grow: two answers of the daemon make one.

/**
 * What something does in a second.
 * @typedef {{connections: number, packets: number, bytes: number, drops: number}} Rate
 * @typedef {{connections: number, in_packets: number, in_bytes: number, dropped?: number}} Counters
 */

/**
 * The rate between two readings; null: there is none, because a counter began again.
 * @param {Counters | undefined} before
 * @param {Counters} now
 * @param {number} seconds between the two
 * @returns {Rate | null}
 */
export function rate(before, now, seconds) {
  if (
    !before ||
    seconds <= 0 ||
    now.connections < before.connections ||
    now.in_packets < before.in_packets ||
    now.in_bytes < before.in_bytes
  ) {
    return null;
  }
  return {
    connections: (now.connections - before.connections) / seconds,
    packets: (now.in_packets - before.in_packets) / seconds,
    bytes: (now.in_bytes - before.in_bytes) / seconds,
    drops: Math.max(0, (now.dropped ?? 0) - (before.dropped ?? 0)) / seconds,
  };
}

/**
 * The rates of everything in an answer, by name; a thing without a rate is absent.
 * @template {Counters} T
 * @param {{at: number, things: T[]} | null} before at: milliseconds
 * @param {{at: number, things: T[]}} now
 * @param {(thing: T) => string} name
 * @returns {Map<string, Rate>}
 */
export function rates(before, now, name) {
  const all = new Map();
  if (!before) return all;
  const seconds = (now.at - before.at) / 1000;
  const old = new Map(before.things.map((thing) => [name(thing), thing]));
  for (const thing of now.things) {
    const one = rate(old.get(name(thing)), thing, seconds);
    if (one) all.set(name(thing), one);
  }
  return all;
}

/**
 * The sum of some rates; null: none of them is known.
 * @param {(Rate | null | undefined)[]} some
 * @returns {Rate | null}
 */
export function sum(some) {
  let all = null;
  for (const one of some) {
    if (!one) continue;
    all ??= { connections: 0, packets: 0, bytes: 0, drops: 0 };
    all.connections += one.connections;
    all.packets += one.packets;
    all.bytes += one.bytes;
    all.drops += one.drops;
  }
  return all;
}

/**
 * How long to wait before the next question, in milliseconds: a page left open takes as a rule less than a
 * hundredth of the daemon's time. Yet nobody waits long for bad news, when a full machine or a
 * distant tunnel makes answers slow.
 * @param {number} took milliseconds
 */
export const pause = (took) => Math.min(5000, Math.max(2000, took * 150));
