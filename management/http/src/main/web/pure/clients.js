// What clients get, added up over all directors by the daemon.
import { short } from "./words.js";

/** @typedef {import("../api").ClientRates} ClientRates */

/** @type {["denied" | "limit" | "no_server" | "refused" | "unanswered" | "other", string][]} */
const REASONS = [
  ["denied", "denied by allow, deny or a block"],
  ["limit", "dropped by a connection limit"],
  ["no_server", "dropped for lack of a server"],
  ["refused", "refused by the server"],
  ["unanswered", "unanswered"],
  ["other", "dropped by the director"],
];

/**
 * The rate of served clients; a question mark says that it includes outcomes that sluice cannot see.
 * @param {(ClientRates | null | undefined)[]} some
 */
export function served(some) {
  const unverified = total(some, "unverified_per_second");
  return short(total(some, "served_per_second") + unverified) + (unverified ? "?" : "");
}

/**
 * One rate of several services together.
 * @param {(ClientRates | null | undefined)[]} some
 * @param {"served_per_second" | "failed_per_second" | "unverified_per_second"} rate
 */
export const total = (some, rate) => some.reduce((sum, one) => sum + (one?.[rate] ?? 0), 0);

/**
 * Why attempts fail, the most frequent reason first; empty if none fails.
 * @param {ClientRates | null | undefined} rates
 */
export function reasons(rates) {
  if (!rates) return "";
  return REASONS.filter(([reason]) => rates.recent[reason] > 0)
    .sort(([a], [b]) => rates.recent[b] - rates.recent[a])
    .map(([, words]) => words)
    .join("; ");
}

/**
 * "10/s served, 0/s failed".
 * @param {ClientRates} rates
 */
export function outcomes(rates) {
  const unverified = rates.unverified_per_second;
  return [
    (rates.served_per_second || !unverified) && `${short(rates.served_per_second)}/s served`,
    unverified && `${short(unverified)}/s forwarded (outcome not visible)`,
    `${short(rates.failed_per_second)}/s failed`,
  ]
    .filter(Boolean)
    .join(", ");
}

/**
 * A sentence about the directors that are missing from the rates; empty if none is.
 * @param {string[] | null | undefined} directors
 */
export const incomplete = (directors) => (directors?.length ? `Client rates are incomplete: ${directors.join("; ")}.` : "");
