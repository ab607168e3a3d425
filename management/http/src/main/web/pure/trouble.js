// The alerts of the page: this director's problems, and those of its peers that matter here.
import { isDown, nameOf } from "./peers.js";
import { link } from "./place.js";
import { whole } from "./words.js";

/** @typedef {import("../api").ProblemGroup} ProblemGroup */
/** @typedef {import("../api").Overview} Overview */
/** @typedef {ProblemGroup & {peer: string}} Trouble peer: the directors that have it; empty: this one */

const RANK = { critical: 0, warning: 1, notice: 2 };

/** @type {Record<import("../api").Problem["severity"], import("./states.js").Tone>} */
const TONES = { critical: "bad", warning: "warn", notice: "off" };

/** @param {ProblemGroup} group */
const rankOf = ({ problem }) => RANK[problem.severity];

/** @param {ProblemGroup} group */
export const toneOf = ({ problem }) => TONES[problem.severity];

/**
 * The summary, with the count if the group stands for several problems.
 * @param {ProblemGroup} group
 */
export const lineOf = ({ problem, count }) => problem.summary + (count > 1 ? ` (and ${whole(count - 1)} more like it)` : "");

/**
 * How many problems the groups stand for.
 * @param {ProblemGroup[]} groups
 */
export const countOf = (groups) => groups.reduce((sum, group) => sum + group.count, 0);

/**
 * The alerts, worst first. A peer's problem is one if it is critical, or worse than all of this director's.
 * A problem that several directors share is one alert.
 * @param {Pick<Overview, "problem_groups" | "directors">} overview
 * @returns {Trouble[]}
 */
export function troubles({ problem_groups: groups, directors }) {
  const own = groups.map((group) => ({ ...group, peer: "" }));
  const worstHere = Math.min(...own.map(rankOf));
  const others = directors.flatMap(ofPeer).filter((one) => rankOf(one) === RANK.critical || rankOf(one) < worstHere);
  const here = new Set(own.map(keyOf));
  /** @type {Map<string, Trouble>} */
  const merged = new Map();
  for (const one of others.filter((other) => !here.has(keyOf(other)))) {
    const first = merged.get(keyOf(one));
    merged.set(keyOf(one), first ? { ...first, peer: [first.peer, one.peer].filter(Boolean).join(", ") } : one);
  }
  return [...own, ...merged.values()].sort((a, b) => rankOf(a) - rankOf(b));
}

/** @param {ProblemGroup} group */
const keyOf = (group) => `${group.problem.severity} ${lineOf(group)}`;

/**
 * @param {Omit<import("../api").OverviewDirector, "instances">} director
 * @returns {Trouble[]}
 */
function ofPeer(director) {
  const peer = nameOf(director);
  if (!isDown(director)) return (director.state?.problem_groups ?? []).map((group) => ({ ...group, peer }));
  // The daemon may not report it yet, but "No alerts" would contradict the diagram.
  return [{ ...warning("peer_down", `${peer} does not answer`), peer: "" }];
}

/**
 * @param {string} code
 * @param {string} summary
 * @returns {ProblemGroup}
 */
const warning = (code, summary) => ({
  problem: { code, severity: "warning", subject: { kind: "director", id: "", name: null }, since: null, summary, remedy: "", cause: null, remedy_parts: [] },
  count: 1,
});

/**
 * The link to a subject's view; empty: this director has none.
 * @param {import("../api").Subject} subject
 * @param {Pick<Overview, "services" | "directors">} overview
 */
export function linkOf({ kind, id }, { services, directors }) {
  const known = kind === "service" ? services : kind === "instance" ? directors[0].instances : [];
  return known.some(({ name }) => name === id) ? link(kind, id) : "";
}
