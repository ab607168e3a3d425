// What each state is called and how bad it is. Colours follow from the tone alone.

/** @typedef {"bad" | "warn" | "ok" | "off"} Tone */

/** @type {Record<string, [string, Tone]>} */
const SERVICES = {
  down: ["down", "bad"],
  below_quorum: ["below quorum", "bad"],
  degraded: ["degraded", "warn"],
  never_reached: ["never reached", "warn"],
  up: ["up", "ok"],
};

/** @type {Record<string, [string, Tone]>} */
const SERVERS = {
  down: ["down", "bad"],
  going_down: ["going down", "warn"],
  going_up: ["going up", "warn"],
  draining: ["draining", "off"],
  drained: ["drained", "off"],
  maintenance: ["maintenance", "off"],
  unchecked: ["not checked", "off"],
  up: ["up", "ok"],
};

/** @type {Record<string, Tone>} */
const INSTANCES = { MASTER: "ok", BACKUP: "off", INIT: "warn", FAULT: "bad" };

/** @type {Record<Tone, number>} */
const RANK = { bad: 0, warn: 1, ok: 2, off: 3 };

/**
 * A service's state in words. Nobody knows whether unchecked servers live: never "up".
 * @param {{state: string, unchecked?: boolean}} service
 * @returns {{word: string, tone: Tone}}
 */
export function ofService({ state, unchecked }) {
  if (unchecked && state === "up") return { word: "not checked", tone: "off" };
  return named(SERVICES[state], state);
}

/**
 * @param {string} state
 * @returns {{word: string, tone: Tone}}
 */
export const ofServer = (state) => named(SERVERS[state], state);

/**
 * @param {string} state
 * @returns {Tone}
 */
export const ofInstance = (state) => INSTANCES[state] ?? "warn";

/**
 * A newer daemon may know more states: those are shown as they come.
 * @param {[string, Tone] | undefined} known
 * @param {string} state
 * @returns {{word: string, tone: Tone}}
 */
function named(known, state) {
  return known ? { word: known[0], tone: known[1] } : { word: state.replaceAll("_", " "), tone: "warn" };
}

/**
 * The worst of some tones; "off" when there is none.
 * @param {Tone[]} tones
 * @returns {Tone}
 */
export const worst = (tones) => tones.reduce((a, b) => (RANK[b] < RANK[a] ? b : a), "off");

/**
 * 0 is worst.
 * @param {Tone} tone
 */
export const rank = (tone) => RANK[tone];

/**
 * Why clients do not come to this director for a service, in few words; empty: they do.
 * @param {string | null} serving
 */
export function elsewhere(serving) {
  switch (serving) {
    case "standby":
    case "elsewhere":
      return "served by another director";
    case "withdrawn":
      return "not announced by this director";
    case "absent":
    case "unrouted":
      return "this director does not have the address";
    default:
      return "";
  }
}

/** Verdicts about packets that go nowhere: docs/reference/metrics.md#verdicts */
const DROPPED =
  "no_server removed denied blocked limited guarded defended unresolved no_route too_big ttl_expired ipsec collision contended no_call unsolicited broken";

/** @param {string} verdict */
export const isDropped = (verdict) => DROPPED.split(" ").includes(verdict);
