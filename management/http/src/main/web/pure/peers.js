// What the page says about the other directors and their sites.
import { count } from "./words.js";

/** @typedef {Omit<import("../api").OverviewDirector, "instances">} Director */
/** @typedef {import("../api").Overview} Overview */
/** @typedef {import("./states.js").Tone} Tone */
/** @typedef {{word: string, tone: Tone}} Label */

/** @param {Director} director */
export const nameOf = (director) => director.name ?? director.state?.name ?? director.address ?? "another director";

/**
 * Whether a peer cannot be reached. One that is connecting, or runs an old release, is not down.
 * @param {Director} director
 */
export const isDown = (director) => (director.state ? director.state.sync === "down" : Boolean(director.away_since));

/** @type {Record<string, Label>} */
const SYNC = {
  in_sync: { word: "in sync", tone: "ok" },
  syncing: { word: "syncing", tone: "off" },
  behind: { word: "not in sync", tone: "warn" },
  connecting: { word: "connecting", tone: "off" },
  one_way: { word: "one direction only", tone: "warn" },
  down: { word: "down", tone: "bad" },
};

/**
 * The state of connection sync with a peer.
 * @param {import("../api").PeerState} state
 * @returns {Label}
 */
export const ofSync = ({ sync, text }) => SYNC[sync] ?? { word: text, tone: "warn" };

/**
 * Whether a peer has the same services as this director.
 * @param {import("../api").PeerState} state
 * @returns {Label}
 */
export function ofDrift({ services, drifted }) {
  if (services === "same") return { word: "no drift", tone: "ok" };
  if (services === "different") return { word: `drift in ${count(drifted, "service")}`, tone: "warn" };
  return { word: "not compared", tone: "off" };
}

/** @type {Record<string, Label>} */
const SITES = {
  serving: { word: "serving", tone: "ok" },
  standby: { word: "standby", tone: "off" },
  borrowing: { word: "borrowing", tone: "warn" },
  drained: { word: "drained", tone: "warn" },
  down: { word: "down", tone: "bad" },
  unreachable: { word: "unreachable", tone: "bad" },
};

/**
 * @typedef {{name: string | null, label: Label | null, servers: string, faults: string[], members: number[]}} Site
 * name: null for directors whose site is not known; members: indexes into the directors
 */

/**
 * The directors by site, this director's site first. Without sites there is one group.
 * @param {Director[]} directors
 * @param {import("../api").SiteReport | null | undefined} site
 * @returns {Site[]}
 */
export function bySite(directors, site) {
  const lines = site?.sites ?? [];
  const homes = directors.map(({ here, address }) =>
    lines.find((line) => line.directors.some((one) => (here ? one.here : !one.here && one.address === address))),
  );
  return [...new Set([...lines, ...homes])].map((line) => {
    const members = homes.flatMap((home, index) => (home === line ? [index] : []));
    if (!site || !line) return { name: null, label: null, servers: "", faults: [], members };
    const down = line.name === site.name && line.state !== "drained" ? site.addresses.filter((one) => !one.healthy) : [];
    return {
      name: line.name,
      label: down.length && line.state === "serving" ? { word: "degraded", tone: "warn" } : (SITES[line.state] ?? null),
      servers: line.servers ? `${line.servers_up} of ${count(line.servers, "server")} up` : "",
      faults: down.map((one) => `${one.address}: ${one.reason}`),
      members,
    };
  });
}

/**
 * Where a change will apply, in sentences for the confirmation dialog.
 * @param {Pick<Overview, "directors" | "shares_changes">} overview
 * @param {boolean} local whether the operator keeps it on this director
 * @returns {string[]}
 */
export function scopeOf({ directors, shares_changes: shared }, local) {
  const peers = directors.filter((one) => !one.here);
  const names = (/** @type {Director[]} */ some) => some.map(nameOf).join(", ");
  if (peers.length === 0) return [];
  if (!shared) return [`This applies to this director only: repeat it on ${names(peers)}, or enable share_changes.`];
  if (local) return [`This applies to this director only, and not to ${names(peers)}.`];
  const down = peers.filter(isDown);
  return [
    "This change is shared with the other directors.",
    ...down.map((one) => `${nameOf(one)} does not answer, and will get the change when it returns.`),
  ];
}

/**
 * The scope of an order that never reaches the other directors.
 * @param {Pick<Overview, "name" | "directors">} overview
 * @param {string} command does the same on all directors
 */
export const onlyHere = ({ name, directors }, command) => [
  `This applies only to this director, ${name}.${directors.length > 1 ? ` For all directors, run '${command}'.` : ""}`,
];

/**
 * The name of the director with an address, to begin a sentence.
 * @param {Pick<Overview, "directors">} overview
 * @param {string | null} address
 */
export const nameAt = ({ directors }, address) =>
  (address && directors.find((one) => one.address === address)?.name) ?? address ?? "Another director";
