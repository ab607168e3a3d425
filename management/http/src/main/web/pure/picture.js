// What the cluster's picture shows: addresses that clients ask for, directors, and the services'
// pools. Few things by name, the rest as one, however large the cluster is.
import { sum } from "./rates.js";
import { sorted } from "./order.js";
import { isDown, ofDrift, ofSync } from "./peers.js";
import { ofInstance, ofService, rank, worst } from "./states.js";
import { toneOf } from "./trouble.js";

/** @typedef {import("../api").Overview} Overview */
/** @typedef {import("../api").OverviewDirector} Director */
/** @typedef {Omit<import("../api").OverviewInstance, "priority"> & {priority: number | null}} Instance Without a priority if only its adverts are heard. */
/** @typedef {import("../api").OverviewService} Service */
/** @typedef {import("./rates.js").Rate} Rate */
/** @typedef {import("./states.js").Tone} Tone */

/**
 * An address group that moves between directors as one: a VRRP instance; or the addresses that
 * belong to this machine.
 * @typedef {{
 *   id: string, name: string, addresses: string[], masters: number[], tone: Tone, problem: string,
 *   services: number, rate: Rate | null, site: string | null
 * }} Entry
 * masters: places in the list of directors; site: within which they elect
 *
 * A pool, or what is left of them as one.
 * @typedef {{
 *   id: string, service: Service | null, count: number, tone: Tone, word: string, from: number[],
 *   up: number, servers: number, draining: number, rate: Rate | null
 * }} Pool
 *
 * A director; "silent": its adverts are heard, and no more is known of it.
 * @typedef {Omit<Director, "instances"> & {instances: Instance[], silent?: boolean}} Known
 *
 * @typedef {{directors: Known[], entries: Entry[], moreEntries: Entry[], pools: Pool[]}} Picture
 */

const MOST_ENTRIES = 8;
const MOST_POOLS = 6;
const HERE = 0;

/**
 * @param {Overview} overview
 * @param {Map<string, Rate>} rates by the services' names
 * @returns {Picture}
 */
export function picture(overview, rates) {
  const directors = [...overview.directors];
  const groups = instances(directors);
  const byAddress = new Map();
  // Sites may have the same address, and the services are this director's.
  const local = (/** @type {Entry} */ group) => electsFor(directors[HERE], group);
  for (const group of [...groups.filter((one) => !local(one)), ...groups.filter(local)]) {
    for (const address of group.addresses) byAddress.set(address, group);
  }
  /** @type {Map<string, Service[]>} */
  const services = new Map();
  for (const service of overview.services) {
    const id = byAddress.get(service.vip)?.id ?? "";
    const list = services.get(id);
    if (list) list.push(service);
    else services.set(id, [service]);
  }
  const entries = groups.map((group) => ({
    ...group,
    services: services.get(group.id)?.length ?? 0,
    rate: sum((services.get(group.id) ?? []).map((s) => rates.get(s.name))),
  }));
  const own = services.get("");
  if (own) entries.push(ownEntry(own, rates));
  // What is wrong is never among the rest.
  const shown = entries
    .map((entry, place) => ({ entry, place }))
    .sort((a, b) => weight(b.entry) - weight(a.entry) || a.place - b.place)
    .slice(0, MOST_ENTRIES)
    .sort((a, b) => a.place - b.place)
    .map((one) => one.entry);
  return {
    directors,
    entries: shown,
    moreEntries: entries.filter((entry) => !shown.includes(entry)),
    pools: pools(overview, rates, byAddress),
  };
}

/** @param {Entry} entry */
const weight = (entry) =>
  (entry.tone === "bad" ? 1e15 : entry.tone === "warn" ? 1e14 : 0) + (entry.rate?.packets ?? 0);

/**
 * The VRRP instances of all directors. Those of others have no name: virtual router ID and
 * addresses say which are the same.
 * @param {Known[]} directors gets those that only their adverts tell of
 * @returns {Entry[]}
 */
function instances(directors) {
  /** @type {Map<string, Entry[]>} */
  const known = new Map();
  /** @type {Map<Entry, Instance>} */
  const heard = new Map();
  /** @type {Set<Entry>} */
  const withBackup = new Set();
  directors.forEach((director, place) => {
    for (const instance of director.instances) {
      const key = `${instance.vrid} ${family(instance.addresses[0] ?? "")}`;
      const same = known.get(key) ?? [];
      let entry = place === HERE ? undefined : same.find((one) => electsFor(director, one) && meet(one, instance));
      if (!entry) {
        const site = director.election ?? null;
        entry = newEntry(`${key} ${instance.addresses[0] ?? instance.name}${site ? ` ${site}` : ""}`, instance, site);
        known.set(key, [...same, entry]);
      }
      if (instance.state === "MASTER") entry.masters.push(place);
      // Of its own instances, the daemon also knows whether the backup could forward.
      const able = !entry.masters.includes(HERE) || (director.state?.backup_of.includes(entry.name) ?? true);
      if (instance.state === "BACKUP" && able) withBackup.add(entry);
      if (place === HERE && instance.state === "BACKUP") heard.set(entry, instance);
    }
  });
  const entries = [...known.values()].flat();
  for (const entry of entries) {
    if (entry.masters.length === 0 && heard.has(entry)) {
      const { vrid, master: address } = /** @type {Instance} */ (heard.get(entry));
      const master = placeOf(directors, address);
      if (master >= 0) {
        entry.masters.push(master);
        const told = directors[master];
        const { name, addresses } = entry;
        const instance = { name, vrid, state: "MASTER", priority: null, addresses, since: null, cause: "its adverts are received", master: null };
        if (!told.answers) directors[master] = { ...told, instances: [...told.instances, instance] };
      }
    }
    if (entry.masters.length !== 1) {
      entry.tone = "bad";
      entry.problem = entry.masters.length ? `${entry.masters.length} masters at once` : "no master";
    } else if (!withBackup.has(entry) && directors.some((one, place) => place !== entry.masters[0] && mayHave(one, entry))) {
      entry.tone = "warn";
      entry.problem = "no backup";
    }
  }
  return entries;
}

/**
 * Whether a director has an instance, or is down and may have had it.
 * @param {Known} director
 * @param {Entry} entry
 */
const mayHave = (director, entry) =>
  electsFor(director, entry) && (isDown(director) || director.instances.some((instance) => isOf(entry, instance)));

/**
 * Whether a director may take part in an election. Each site of a cluster holds its own.
 * @param {Known} director
 * @param {Entry} entry
 */
const electsFor = (director, entry) => !director.election || !entry.site || director.election === entry.site;

/**
 * @param {Entry} entry
 * @param {Instance} instance
 */
const isOf = (entry, instance) => entry.id.startsWith(`${instance.vrid} `) && meet(entry, instance);

/**
 * The instances of a director; node: where the line from its addresses ends, or empty.
 * @param {Known} director
 * @param {number} place
 * @param {Entry[]} entries
 */
export const instanceRows = (director, place, entries) =>
  director.instances.map((instance) => {
    const entry = entries.find((one) => electsFor(director, one) && isOf(one, instance));
    return { instance, name: instance.name ?? entry?.name ?? `vrid ${instance.vrid}`, node: entry ? `${place} ${entry.id}` : "" };
  });

/**
 * @param {string} id
 * @param {Instance} instance
 * @param {string | null} site
 * @returns {Entry}
 */
const newEntry = (id, instance, site) => ({
  id,
  site,
  name: instance.name ?? `vrid ${instance.vrid}`,
  addresses: instance.addresses,
  masters: [],
  tone: "ok",
  problem: "",
  services: 0,
  rate: null,
});

/**
 * @param {Entry} entry
 * @param {Instance} instance of another director
 */
const meet = (entry, instance) =>
  entry.addresses.length === 0 ||
  instance.addresses.length === 0 ||
  instance.addresses.some((address) => entry.addresses.includes(address));

/**
 * The master that a backup hears. It may share nothing but its adverts with this director.
 * @param {Known[]} directors
 * @param {string | null | undefined} address null: none is heard; undefined: the daemon does not say
 * @returns {number} -1: there is none
 */
function placeOf(directors, address) {
  if (address === null) return -1;
  const known = directors.findIndex((one) =>
    address === undefined ? !one.here && !one.answers : one.address === address,
  );
  if (known >= 0 || (address === undefined && directors.length > 1)) return known;
  directors.push({
    name: null,
    address: address ?? null,
    away_since: null,
    state: null,
    election: null,
    drained: false,
    here: false,
    answers: false,
    silent: true,
    reason: "known only from its VRRP adverts",
    instances: [],
  });
  return directors.length - 1;
}

/** @param {string} address */
const family = (address) => (address.includes(":") ? 6 : 4);

/**
 * Services whose address no instance has: it is the machine's own, or there is none.
 * @param {Service[]} services
 * @param {Map<string, Rate>} rates
 * @returns {Entry}
 */
function ownEntry(services, rates) {
  const addresses = [...new Set(services.map((service) => service.vip).filter(Boolean))];
  const withdrawn = services.some((service) => service.serving === "withdrawn");
  return {
    id: "own",
    site: null,
    name: "No VRRP",
    addresses,
    masters: services.some((service) => !["absent", "unrouted", "withdrawn"].includes(service.serving)) ? [HERE] : [],
    tone: withdrawn ? "warn" : "ok",
    problem: withdrawn ? "withdrawn" : "",
    services: services.length,
    rate: sum(services.map((service) => rates.get(service.name))),
  };
}

/**
 * The worst and busiest, and all others as one.
 * @param {Overview} overview
 * @param {Map<string, Rate>} rates
 * @param {Map<string, Entry>} byAddress
 * @returns {Pool[]}
 */
function pools(overview, rates, byAddress) {
  const all = sorted(overview.services, rates);
  const named = all.length <= MOST_POOLS + 1 ? all : all.slice(0, MOST_POOLS);
  // In the order of the configuration, faults first: cards must not move with the load.
  const chosen = new Set(named);
  const urgency = (/** @type {Service} */ service) => Math.min(rank(ofService(service).tone), rank("ok"));
  const list = overview.services
    .filter((service) => chosen.has(service))
    .sort((a, b) => urgency(a) - urgency(b))
    .map((service) => pool([service], rates, byAddress));
  const rest = all.slice(named.length);
  if (rest.length > 0) list.push(pool(rest, rates, byAddress));
  return list;
}

/**
 * @param {Service[]} services
 * @param {Map<string, Rate>} rates
 * @param {Map<string, Entry>} byAddress
 * @returns {Pool}
 */
function pool(services, rates, byAddress) {
  const one = services.length === 1 ? services[0] : null;
  const states = services.map(ofService);
  const tone = worst(states.map((state) => state.tone));
  const from = new Set();
  let up = 0;
  let servers = 0;
  let draining = 0;
  for (const service of services) {
    const entry = byAddress.get(service.vip);
    for (const master of entry ? entry.masters : [HERE]) from.add(master);
    up += service.servers_up;
    servers += service.servers;
    draining += service.draining;
  }
  return {
    id: one ? one.name : "rest",
    service: one,
    count: services.length,
    tone,
    word: named(states, tone),
    from: [...from].sort(),
    up,
    servers,
    draining,
    rate: sum(services.map((service) => rates.get(service.name))),
  };
}

/**
 * The worst state, and how many have it: "3 degraded".
 * @param {{word: string, tone: Tone}[]} states
 * @param {Tone} tone
 */
function named(states, tone) {
  const word = states.find((state) => state.tone === tone)?.word ?? "";
  const n = states.filter((state) => state.word === word).length;
  return states.length === 1 ? word : `${n.toLocaleString("en")} ${word}`;
}

/**
 * The worst of a director: what it says of itself, and whether it says anything.
 * @param {Known} director
 * @returns {Tone}
 */
export function ofDirector(director) {
  if (isDown(director)) return "bad";
  if (!director.answers) return "off";
  const tones = director.instances.map((instance) => ofInstance(instance.state));
  if (director.drained) tones.push("warn");
  const { state } = director;
  if (state) tones.push(ofSync(state).tone, ofDrift(state).tone, ...(state.problem_groups ?? []).map(toneOf));
  return worst(tones) === "bad" ? "bad" : worst(tones) === "warn" ? "warn" : "ok";
}
