// Which services come first, and which a filter leaves.
import { matcher } from "./filter.js";
import { elsewhere, ofService, rank } from "./states.js";
import { endpoint, labelled } from "./words.js";

/** @typedef {import("../api").OverviewService} Service */
/** @typedef {import("./rates.js").Rate} Rate */

/**
 * By what is wrong, then by load, then by name, so that rows at rest stay where they are.
 * @param {Service[]} services
 * @param {Map<string, Rate>} rates
 * @returns {Service[]}
 */
export function sorted(services, rates) {
  const keyed = services.map((service) => ({
    service,
    wrong: wrong(service),
    load: load(rates.get(service.name)?.packets),
    place: service.active,
  }));
  keyed.sort(
    (a, b) =>
      a.wrong - b.wrong ||
      b.load - a.load ||
      b.place - a.place ||
      (a.service.name < b.service.name ? -1 : 1),
  );
  return keyed.map((one) => one.service);
}

/**
 * 0 is worst. A service whose servers are all up, but some drained, is as good as one that is up.
 * @param {Service} service
 */
function wrong(service) {
  const order = ["down", "below_quorum", "degraded", "never_reached"].indexOf(service.state);
  return order >= 0 ? order : 4 + rank(ofService(service).tone);
}

/**
 * Doublings of the load: rows must not change places with each answer.
 * @param {number | undefined} packets
 */
const load = (packets) => (packets ? Math.round(Math.log2(packets + 1)) : 0);

/**
 * The services that a filter means: by a part of their name or of a server's, a state, a scheduler or a mode.
 * @param {Service[]} services
 * @param {string} filter
 * @param {Set<string>} [open] stay, whatever they become: somebody works on them
 * @param {import("../api").ServerEntry[]} [servers] those that contain a word of the filter
 */
export function filtered(services, filter, open = new Set(), servers = []) {
  if (!filter.trim()) return services;
  const matches = matcher(filter);
  const byService = Map.groupBy(servers, (one) => one.service);
  return services.filter((service) => {
    if (open.has(service.name)) return true;
    const text =
      `${labelled(service.service_name, service.name)} ${ofService(service).word} ${service.state} ${service.scheduler} ${service.mode}` +
      // The overview counts these states of servers together.
      (service.draining ? " draining drained maintenance" : "") +
      (elsewhere(service.serving) ? " not served here" : "");
    return matches([text, ...(byService.get(`${endpoint(service.vip, service.port)}/${service.protocol}`) ?? []).map((one) => one.label)].join(" "));
  });
}
