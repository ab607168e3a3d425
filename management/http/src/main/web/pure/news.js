// What differs between two overviews, in sentences for those who cannot see it.
import { ofService } from "./states.js";

/** @typedef {import("../api").Overview} Overview */

const MOST = 3;

/**
 * An answer with all services: it may only have those that changed since the one before.
 * @param {Overview | null} before
 * @param {Overview} answer
 * @returns {Overview}
 */
export function whole(before, answer) {
  if (!before || answer.since == null) return answer;
  const fresh = new Map(answer.services.map((one) => [one.name, one]));
  return { ...answer, services: before.services.map((one) => fresh.get(one.name) ?? one) };
}

/**
 * @param {Overview} before
 * @param {Overview} now
 * @returns {string[]} at most four
 */
export function changed(before, now) {
  const all = [];
  const instances = new Map(before.directors[0]?.instances.map((one) => [one.name, one.state]));
  for (const { name, state } of now.directors[0]?.instances ?? []) {
    const was = instances.get(name);
    if (was && was !== state) all.push(`${name} is ${state}, and was ${was}`);
  }
  const services = new Map(before.services.map((one) => [one.name, one]));
  for (const service of now.services) {
    const was = services.get(service.name);
    if (was && (was.state !== service.state || was.servers_up !== service.servers_up)) {
      all.push(
        `${service.service_name ?? service.name} is ${ofService(service).word}: ${service.servers_up} of ${service.servers} servers up`,
      );
    }
  }
  const more = all.length - MOST;
  return more > 0 ? [...all.slice(0, MOST), `and ${more} more changes`] : all;
}
