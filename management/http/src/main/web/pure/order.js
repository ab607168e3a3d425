// Which services come first, and which a filter leaves.
import { ofService, rank } from "./states.js";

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
 * The services that a filter means. Its words must all be there: a part of the name, a state, a
 * scheduler or a mode. A word after "-" must not.
 * @param {Service[]} services
 * @param {string} filter
 * @param {Set<string>} [open] stay, whatever they become: somebody works on them
 */
export function filtered(services, filter, open = new Set()) {
  const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return services;
  return services.filter((service) => {
    if (open.has(service.name)) return true;
    const text =
      `${service.service_name ?? ""} ${service.name} ${ofService(service).word} ${service.state} ${service.scheduler} ${service.mode}` +
      (service.draining ? " draining" : "");
    const lower = text.toLowerCase();
    return words.every((word) =>
      word.length > 1 && word.startsWith("-") ? !lower.includes(word.slice(1)) : lower.includes(word),
    );
  });
}
