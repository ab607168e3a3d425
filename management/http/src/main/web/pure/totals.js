// The headline figures of the Cluster view.
import { served, total } from "./clients.js";
import { isDown } from "./peers.js";
import { sum } from "./rates.js";
import { elsewhere, ofService } from "./states.js";
import { bits, count, short, whole } from "./words.js";

/** @typedef {import("./states.js").Tone} Tone */
/** @typedef {{label: string, value: string, unit: string, note: string, tone: Tone | null}} Total */

/**
 * The counts that are not zero: "1 down, 2 degraded".
 * @param {[number, string][]} counts
 */
const listed = (counts) =>
  counts
    .filter(([n]) => n > 0)
    .map(([n, word]) => `${whole(n)} ${word}`)
    .join(", ");

/**
 * @param {import("../api").Overview} overview
 * @param {Map<string, import("./rates.js").Rate>} rates by service
 * @returns {Total[]}
 */
export function totals({ name, directors, services, rates_lack }, rates) {
  /** @param {(service: import("../api").OverviewService) => number | boolean} figure */
  const add = (figure) => services.reduce((all, service) => all + Number(figure(service)), 0);
  const directorsDown = directors.filter(isDown).length;
  const unknown = directors.filter((one) => !one.answers && !isDown(one)).length;
  const broken = add((one) => ofService(one).tone === "bad");
  const degraded = add((one) => ofService(one).tone === "warn");
  const servers = add((one) => one.servers);
  const inRotation = add((one) => one.servers_up);
  const drained = add((one) => one.draining);
  const serversDown = Math.max(0, servers - inRotation - drained);
  const rate = sum(services.map((one) => rates.get(one.name)));
  const where = services.length > 0 && services.every((one) => elsewhere(one.serving)) ? `${name} gets no clients` : `on ${name}`;
  const clients = services.map((one) => one.clients);
  const failed = total(clients, "failed_per_second");
  const scope = rates_lack?.length ? `without ${count(rates_lack.length, "director")}` : "on all directors";
  return [
    {
      label: "Directors",
      value: `${directors.length - directorsDown - unknown} of ${directors.length}`,
      unit: "up",
      note: listed([
        [directorsDown, "not answering"],
        [unknown, "unknown"],
      ]),
      tone: directorsDown ? "bad" : null,
    },
    {
      label: "Services",
      value: `${whole(services.length - broken)} of ${whole(services.length)}`,
      unit: "up",
      note: listed([
        [broken, "down"],
        [degraded, "degraded"],
        [add((one) => ofService(one).tone === "off"), "not checked"],
      ]),
      tone: broken ? "bad" : degraded ? "warn" : null,
    },
    {
      label: "Servers",
      value: `${whole(inRotation)} of ${whole(servers)}`,
      unit: "in rotation",
      note: listed([
        [serversDown, "unavailable"],
        [drained, "taken out"],
      ]),
      tone: services.some((one) => one.state !== "up") && serversDown ? "warn" : null,
    },
    { label: "Connections", value: short(add((one) => one.active)), unit: "open", note: where, tone: null },
    {
      label: "Clients served",
      value: served(clients),
      unit: "per second",
      note: `${short(failed)}/s failed, ${scope}`,
      tone: failed > total(clients, "served_per_second") + total(clients, "unverified_per_second") ? "warn" : null,
    },
    { label: "Traffic from clients", value: bits(rate?.bytes), unit: "bit/s", note: rate ? `${short(rate.packets)} packets/s on ${name}` : "", tone: null },
  ];
}
