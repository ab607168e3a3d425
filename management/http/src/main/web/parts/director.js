// The directors of the Cluster view, grouped by site.
import { daemonNow, overview } from "../daemon.js";
import { html } from "../html.js";
import { bySite, isDown, nameOf, ofDrift, ofSync } from "../pure/peers.js";
import { instanceRows, ofDirector } from "../pure/picture.js";
import { link } from "../pure/place.js";
import { ofInstance } from "../pure/states.js";
import { countOf, lineOf, toneOf } from "../pure/trouble.js";
import { ago, count, quoted, short, whole } from "../pure/words.js";
import { Mark, State } from "./marks.js";

/** @typedef {import("../api").Overview} Overview */
/** @typedef {import("../pure/picture.js").Entry} Entry */
/** @typedef {import("../pure/picture.js").Known} Known */

const MOST_INSTANCES = 8;
const MOST_ALERTS = 3;

/** @param {{directors: Known[], entries: Entry[]}} props */
export function Directors({ directors, entries }) {
  const site = overview.value?.site;
  return bySite(directors, site).map(
    ({ name, label, servers, faults, members }) =>
      html`<div key=${name} class=${site ? "site" : ""}>
        ${
          site &&
          html`<h3>
            ${name ? `Site ${name}` : "Site unknown"} <span class="quiet small">${servers}</span>
            ${label && html`<${State} ...${label} />`}
          </h3>`
        }
        ${faults.slice(0, MOST_ALERTS).map((text) => html`<p class="quiet">${text}</p>`)}
        ${members.length === 0 && html`<p class="quiet">None of its directors can be reached.</p>`}
        <ul>
          ${members.map((index) => html`<${Director} key=${index} director=${directors[index]} index=${index} entries=${entries} />`)}
        </ul>
      </div>`,
  );
}

/** @param {{director: Known, index: number, entries: Entry[]}} props */
function Director({ director, index, entries }) {
  const down = isDown(director);
  return html`<li class=${`card director is-${ofDirector(director)}`} data-node=${`director ${index}`}>
    <div class="head">
      <strong>${nameOf(director)}</strong>
      <span class="quiet">${director.here ? "this director" : nameOf(director) === director.address ? "" : director.address}</span>
      ${director.drained && html`<span class="end"><${State} tone="warn" word="drained" /></span>`}
      ${down && html`<span class="end"><${State} tone="bad" word="no answer" /></span>`}
    </div>
    ${down && director.state && html`<p>${director.state.text}</p>`}
    ${down && director.away_since && html`<p class="quiet small">last seen ${ago(director.away_since, daemonNow.value)} ago</p>`}
    ${!director.answers && director.reason && html`<p class="quiet small">${director.reason}</p>`}
    <${Instances} director=${director} index=${index} entries=${entries} />
    ${director.here ? html`<${OwnFacts} />` : director.state && !down && html`<${PeerFacts} state=${director.state} />`}
  </li>`;
}

/** @param {{director: Known, index: number, entries: Entry[]}} props */
function Instances({ director, index, entries }) {
  const all = instanceRows(director, index, entries);
  if (all.length === 0) return null;
  const shown = all.length <= MOST_INSTANCES + 1 ? all : all.filter((row) => row.node).slice(0, MOST_INSTANCES);
  const rest = all.filter((row) => !shown.includes(row));
  const states = [...Map.groupBy(rest, (row) => row.instance.state)].map(([state, some]) => `${some.length} ${state}`);
  return html`<table>
      <thead>
        <tr><th scope="col">Instance</th><th scope="col">State</th><th scope="col" class="number">Priority</th></tr>
      </thead>
      <tbody>
        ${shown.map(({ instance, name, node }) => {
          const tone = ofInstance(instance.state);
          return html`<tr key=${node || name} data-node=${node || undefined} data-copy=${director.here ? `sluice why instance ${quoted(name)}` : undefined}>
            <td title=${name}>${director.here ? html`<a href=${link("instance", name)}>${name}</a>` : name}</td>
            <td>
              <span class=${`role ${instance.state.toLowerCase()}`} title=${instance.cause ?? ""}>
                ${(tone === "bad" || tone === "warn") && html`<${Mark} tone=${tone} />`}${instance.state}
              </span>
              ${instance.since && html`${" "}<span class="quiet small">for ${ago(instance.since, daemonNow.value)}</span>`}
            </td>
            <td class="number">${instance.priority ?? "–"}</td>
          </tr>`;
        })}
      </tbody>
    </table>
    ${rest.length > 0 && html`<p class="quiet">and ${count(rest.length, "other instance")}: ${states.join(", ")}</p>`}`;
}

function OwnFacts() {
  const { plane, version, started_at: started } = /** @type {Overview} */ (overview.value);
  const hooks = [...new Set((plane.interfaces ?? []).flatMap((one) => one.hook ?? []))].join(", ") || plane.mode;
  const method = plane.kind === "none" ? "off" : plane.kind === "ipvs" ? "IPVS" : `eBPF${hooks ? ` at ${hooks}` : ""}`;
  return html`<dl class="facts" data-copy="sluice status">
    <dt>Version</dt>
    <dd>${version}, up for ${ago(started, daemonNow.value)}</dd>
    <dt>Forwarding</dt>
    <dd>
      ${
        plane.failed
          ? html`<${State} tone="bad" word="failed" /> ${plane.note}`
          : `${method}${plane.table ? `, ${short(plane.table.entries)} table entries` : ""}`
      }
    </dd>
  </dl>`;
}

/** @param {{state: import("../api").PeerState}} props */
function PeerFacts({ state }) {
  const shown = (state.problem_groups ?? []).slice(0, MOST_ALERTS);
  const more = (state.trouble_count ?? 0) - countOf(shown);
  const drift = html`<${State} ...${ofDrift(state)} />`;
  return html`<dl class="facts" data-copy="sluice get peers">
    <dt>Version</dt>
    <dd>${state.version ?? "not reported"}</dd>
    <dt>Sync</dt>
    <dd><${State} ...${ofSync(state)} /></dd>
    <dt>Services</dt>
    <dd>${state.services === "different" ? html`<a href=${link("configuration")}>${drift}</a>` : drift}</dd>
    <dt>Alerts</dt>
    <dd>
      ${shown.length === 0 && (state.trouble_count == null ? "not reported" : "none")}
      ${shown.map((group) => html`<p class="alert" title=${lineOf(group)}><${Mark} tone=${toneOf(group)} /> ${lineOf(group)}</p>`)}
      ${more > 0 && html`<p class="quiet">and ${whole(more)} more</p>`}
    </dd>
  </dl>`;
}
