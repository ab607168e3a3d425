// A service of the Cluster view, with its servers.
import { useAnswer } from "../answers.js";
import { overview } from "../daemon.js";
import { html } from "../html.js";
import { outcomes, reasons } from "../pure/clients.js";
import { link } from "../pure/place.js";
import { firstServers, ofReal, serverNote } from "../pure/servers.js";
import { elsewhere, ofService } from "../pure/states.js";
import { count, endpoint, quoted, short, whole } from "../pure/words.js";
import { Servers, State } from "./marks.js";
import { servicePath } from "./servers.js";

/** @typedef {import("../pure/picture.js").Pool} Pool */
/** @typedef {import("../api").OverviewService} Service */

const MOST_TILES = 9;

/** Larger services only show a bar: their server lists are too long to poll. */
const MOST_SERVERS = 500;

/** With more services, each request costs the daemon enough to refresh the figures less often. */
const MANY_SERVICES = 500;

/** @param {{pool: Pool}} props */
export function PoolCard({ pool }) {
  const { service } = pool;
  const bar = html`<span class="end"><${Servers} up=${pool.up} servers=${pool.servers} draining=${pool.draining} unchecked=${service?.unchecked} /></span>`;
  if (!service) {
    return html`<li class=${`card pool is-${pool.tone}`} data-node=${`pool ${pool.id}`}>
      <div class="head">
        <a href=${link("services")}>${whole(pool.count)} other services</a>
        <${State} tone=${pool.tone} word=${pool.word} />
        ${bar}
      </div>
    </li>`;
  }
  const traffic = service.clients
    ? outcomes(service.clients)
    : elsewhere(service.serving) || (pool.rate ? `${short(pool.rate.packets)} packets/s` : "");
  return html`<li class=${`card pool is-${pool.tone}`} data-node=${`pool ${pool.id}`} data-copy=${`sluice why service ${quoted(service.name)}`}>
    <div class="head">
      <a class="address" href=${link("service", service.name)}><strong>${service.service_name ?? service.name}</strong></a>
      ${service.service_name && html`<span class="quiet address">${service.name}</span>`}
      <${State} ...${ofService(service)} />
      <span class="quiet small" title=${reasons(service.clients)}>${traffic}</span>
      ${bar}
    </div>
    ${service.servers > 0 && service.servers <= MOST_SERVERS && html`<${Tiles} service=${service} />`}
  </li>`;
}

/** @param {{service: Service}} props */
function Tiles({ service }) {
  const { at, generation, services } = /** @type {import("../api").Overview} */ (overview.value);
  const time = services.length > MANY_SERVICES ? Math.floor(Date.parse(at) / 30_000) : at;
  const { answer } = useAnswer(servicePath(service.name), { key: [time, generation, service.servers_up, service.since].join() });
  const reals = /** @type {import("../api").Service | null} */ (answer)?.reals;
  if (!reals) return null;
  const shown = firstServers(reals, reals.length > MOST_TILES ? MOST_TILES - 1 : MOST_TILES);
  return html`<ul class="tiles">
    ${shown.map((real) => {
      const address = endpoint(real.address, real.port);
      const state = ofReal(real);
      const note = serverNote(real);
      return html`<li key=${address} class=${`is-${state.tone}`} data-copy=${`sluice why server ${address}`}>
        <a href=${link("server", address)} title=${address}>${real.name ?? address}</a>
        <${State} ...${state} />
        <span class="quiet small" title=${note}>${note}</span>
      </li>`;
    })}
    ${shown.length < reals.length && html`<li class="more"><a href=${link("service", service.name)}>${count(reals.length - shown.length, "more server")}</a></li>`}
  </ul>`;
}
