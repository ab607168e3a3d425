// The time axis of strips and charts. It covers what is known, so a young daemon fills its width too.
import { lasting } from "./words.js";

/** @typedef {{from: number, to: number}} Period in milliseconds */

const DAY = 24 * 3600_000;
const SHORTEST = 10_000;
const STEPS = [5, 10, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10_800, 21_600].map((seconds) => seconds * 1000);
const MOST_TICKS = 5;

/** The share of the axis at each end where a label would be cut off. */
const MARGIN = 0.07;

/**
 * From the earliest of some times until now, but no more than a day.
 * @param {(string | null | undefined)[]} times
 * @param {number} now
 * @returns {Period}
 */
export function periodOf(times, now) {
  const earliest = times.reduce((first, at) => (at ? Math.min(first, Date.parse(at)) : first), now - SHORTEST);
  return { from: Math.max(now - DAY, earliest), to: now };
}

/**
 * A heading: "Last 3 min", "Last 24 hours".
 * @param {Period} period
 */
export function titleOf({ from, to }) {
  const seconds = (to - from) / 1000;
  if (to - from >= DAY) return "Last 24 hours";
  return `Last ${lasting(seconds < 120 ? seconds : Math.round(seconds / 60) * 60)}`;
}

/**
 * Round times within a period, each with its position from 0 to 1.
 * @param {Period} period
 * @returns {{ticks: {at: number, position: number}[], showsSeconds: boolean}}
 */
export function ticksOf({ from, to }) {
  const step = STEPS.find((one) => (to - from) / one < MOST_TICKS) ?? DAY;
  const ticks = [];
  for (let at = Math.ceil(from / step) * step; at < to; at += step) {
    const position = (at - from) / (to - from);
    if (position >= MARGIN && position <= 1 - MARGIN) ticks.push({ at, position });
  }
  return { ticks, showsSeconds: step < 60_000 };
}
