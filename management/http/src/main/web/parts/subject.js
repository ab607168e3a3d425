// The names of a service and a server, where an answer has only their addresses.
import { useAnswer } from "../answers.js";
import { overview } from "../daemon.js";
import { html } from "../html.js";
import { endpoint, labelled } from "../pure/words.js";
import { servicePath } from "./servers.js";

/** Each server's name takes a request, so longer tables show addresses. */
const MOST_LOOKUPS = 20;

/** @param {{service: string, real: string | null, rows: number}} props rows: of the whole table */
export function Subject({ service, real, rows }) {
  const { generation, services } = /** @type {import("../api").Overview} */ (overview.value);
  const row = services.find(({ name }) => name === service);
  const { answer } = useAnswer(row && real && rows <= MOST_LOOKUPS ? servicePath(service) : null, { key: String(generation) });
  const server = /** @type {import("../api").Service | null} */ (answer)?.reals.find((one) => endpoint(one.address, one.port) === real);
  return html`${real && html`<div>${labelled(server?.name, real)}</div>`}
    <div class=${real ? "quiet small" : ""}>${labelled(row?.service_name, service)}</div>`;
}
