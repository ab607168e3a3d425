// The servers of one service, with what their checks say and what an administrator may do.
import { useState } from "preact/hooks";
import { useAnswer } from "../answers.js";
import { daemonNow, overview } from "../daemon.js";
import { html } from "../html.js";
import { changeServer, changeWeight } from "../orders.js";
import { link } from "../pure/place.js";
import { rate } from "../pure/rates.js";
import { checksHealth, drainNote, firstServers, ofReal } from "../pure/servers.js";
import { ago, endpoint, lasting, millis, short, whole } from "../pure/words.js";
import { mayChange } from "../session.js";
import { Copy } from "./copy.js";
import { State } from "./marks.js";

/** @typedef {import("../api").Service} ServiceDetail */
/** @typedef {import("../api").Real} Real */
/** @typedef {import("../api").ServiceOverride} Override */

/** More servers than these come when somebody asks for them. */
const MOST = 60;

/**
 * The path of a service's answer.
 * @param {string} name
 */
export const servicePath = (name) => `/api/v1/services/${encodeURI(name).replace(/[?#]/g, encodeURIComponent)}`;

/** @param {{name: string, alone?: boolean}} props alone: on the service's own page */
export function ServerTable({ name, alone = false }) {
  const { answer, before, seconds, error } = useAnswer(/** @type {string} */ (servicePath(name)));
  const detail = /** @type {ServiceDetail | null} */ (answer);
  const old = /** @type {ServiceDetail | null} */ (before);
  const { answer: status } = useAnswer(overview.value?.changes === 0 ? null : "/api/v1/status");
  const [all, setAll] = useState(false);
  if (!detail) return html`<p class="quiet">${error ? error.message : "…"}</p>`;
  if (detail.reals.length === 0) {
    return html`<p class="quiet">This service has no servers.${detail.drops ? ` Dropped: ${drops(detail.drops)}.` : ""}</p>`;
  }
  const overrides = /** @type {import("../api").StatusReport | null} */ (status)?.overrides ?? [];
  const { reals } = detail;
  const shown = all ? reals : firstServers(reals, MOST);
  return html`${error && html`<p class="quiet">${error.message}</p>`}
    <table class="servers-table">
      <thead>
        <tr>
          <th scope="col">Server</th>
          <th scope="col">State</th>
          <th scope="col">Last check</th>
          <th scope="col" class="number">Weight</th>
          <th scope="col" class="number" title="Open connections on this director">Connections</th>
          <th scope="col" class="number">New connections/s</th>
          <th scope="col" class="number">Packets/s</th>
          <th scope="col" class="number">Failed checks</th>
          <th scope="col" class="number">Downtime</th>
          ${mayChange.value && html`<th scope="col"><span class="visually-hidden">Actions</span></th>`}
        </tr>
      </thead>
      <tbody>
        ${shown.map((real) => {
          const key = endpoint(real.address, real.port);
          return html`<${Server}
            key=${key}
            service=${name}
            real=${real}
            rate=${rate(
              old?.reals.find((one) => one.address === real.address && one.port === real.port),
              real,
              seconds,
            )}
            override=${overrides.find((one) =>
              one.service === "*"
                ? real.drain && (one.real === key || one.real === real.address)
                : one.service === name && one.admin && (one.real ?? key) === key,
            )}
          />`;
        })}
      </tbody>
    </table>
    ${
      shown.length < reals.length &&
      html`<button type="button" onClick=${() => setAll(true)}>Show all ${whole(reals.length)} servers</button>`
    }
    <p class="more">
      ${!alone && html`<a href=${link("service", name)}>Details and history</a>`}
      ${detail.sorry_server && html`<span class="quiet">sorry server ${detail.sorry_server}${detail.sorry_server_active ? " gets all traffic" : ""}</span>`}
      ${detail.fail_open_active && html`<span class="quiet">fail_open sends clients to servers that are down</span>`}
      ${detail.drops && html`<span class="quiet" >Dropped packets: ${drops(detail.drops)}</span>`}
    </p>`;
}

/**
 * How many packets were dropped, and why.
 * @param {Record<string, number>} verdicts
 */
const drops = (verdicts) =>
  Object.entries(verdicts)
    .sort(([, a], [, b]) => b - a)
    .map(([verdict, n]) => `${whole(n)} ${verdict}`)
    .join(", ");

/**
 * @param {{
 *   service: string, real: Real, rate: import("../pure/rates.js").Rate | null, override: Override | undefined
 * }} props
 */
function Server({ service, real, rate: speed, override }) {
  const key = endpoint(real.address, real.port);
  const state = ofReal(real);
  const { check, drain } = real;
  const deciding = real.checks.find((one) => one.type === check?.type && one.evidence === check?.evidence) ?? real.checks[0];
  const going = !drain && real.state.startsWith("going") && deciding ? ` (${deciding.in_arow} in a row)` : "";
  const failed = real.checks.filter(checksHealth).reduce((sum, one) => sum + one.failed, 0);
  const runs = real.checks.filter(checksHealth).reduce((sum, one) => sum + one.runs, 0);
  const downtime = Math.max(0, ...real.checks.map((one) => one.downtime_seconds));
  const now = daemonNow.value;
  const since = drain ? drain.since : !real.paused && check?.since;
  return html`<tr data-copy=${`sluice why server ${key}`}>
    <th scope="row">
      <a class="address" href=${link("server", key)}>${real.name ?? key}</a><${Copy} text=${key} />
      ${real.name && html`<div class="quiet small">${key}</div>`}
    </th>
    <td>
      <${State} tone=${state.tone} word=${state.word + going} />
      ${since && html`<span class="quiet since">for ${ago(since, now)}</span>`}
      ${drain && html`<div class="quiet small">${drainNote(real)}</div>`}
      ${override?.deadline && html`<div class="quiet small">${deadline(override, now)}</div>`}
      ${(real.silent || real.paused) && html`<div class="quiet small">${real.silent ? "gets no new clients" : real.paused}</div>`}
    </td>
    <td data-head="Last check" class="text">
      ${
        check
          ? html`<span title=${check.remedy ?? check.evidence}>${check.evidence}</span>
              <span class="quiet number took">${millis(check.duration_ms)}</span>`
          : html`<span class="quiet">none</span>`
      }
    </td>
    <td data-head="Weight" class="number">${real.configured_weight}${weightNote(real) && html`<div class="quiet small">${weightNote(real)}</div>`}</td>
    <td data-head="Connections" class="number" title=${`${whole(real.active)} open; ${whole(real.inactive)} other table entries are opening or closing`}>
      ${short(real.active)}
    </td>
    <td data-head="New connections/s" class="number">${short(speed?.connections)}</td>
    <td data-head="Packets/s" class="number">${short(speed?.packets)}</td>
    <td data-head="Failed checks" class="number" title=${`${whole(failed)} of ${whole(runs)} checks failed`}>${runs ? short(failed) : "–"}</td>
    <td data-head="Downtime" class="number">${downtime ? lasting(downtime) : "–"}</td>
    ${mayChange.value && html`<td class="actions"><${Actions} service=${service} real=${real} /></td>`}
  </tr>`;
}

/**
 * @param {Override} override
 * @param {number} now
 */
function deadline({ deadline: at, then }, now) {
  const left = (Date.parse(at ?? "") - now) / 1000;
  const after = then === "reset" ? "reset" : then === "drop" ? "dropped" : "kept";
  return left > 0 ? `deadline in ${lasting(left)}, then ${after}` : "the deadline has passed";
}

/**
 * The weight that the scheduler uses, if that is another one.
 * @param {Real} real
 */
const weightNote = ({ weight, configured_weight: configured }) => (weight === configured ? "" : `effective: ${weight}`);

/** @param {{service: string, real: Real}} props */
export function Actions({ service, real }) {
  if (real.leaves_at) return null;
  const address = endpoint(real.address, real.port);
  const server = { service, real: address, label: real.name ?? address, weight: real.configured_weight, connections: real.active };
  return html`<button type="button" onClick=${() => changeWeight(server)}>Weight</button>
    <button type="button" onClick=${() => changeServer(real.drain ? "undrain" : "drain", server)}>${real.drain ? "Undrain" : "Drain"}</button>
    <button type="button" disabled=${real.drain?.state === "maintenance"} onClick=${() => changeServer("maintenance", server)}>Maintenance</button>`;
}
