// A service, and a server: why they are as they are, and their last day.
import { useAnswer } from "../answers.js";
import { daemonNow, overview } from "../daemon.js";
import { html } from "../html.js";
import { Axis } from "../parts/axis.js";
import { Chart } from "../parts/chart.js";
import { Command, Copy } from "../parts/copy.js";
import { State } from "../parts/marks.js";
import { Missing } from "../parts/missing.js";
import { Actions, ServerTable, servicePath } from "../parts/servers.js";
import { Signs } from "../parts/signs.js";
import { Day, Moment, Strip } from "../parts/strip.js";
import { Earlier } from "../parts/timeline.js";
import { Which } from "../parts/which.js";
import { incomplete, outcomes, reasons } from "../pure/clients.js";
import { periodOf, titleOf } from "../pure/period.js";
import { link } from "../pure/place.js";
import { checksHealth, drainNote, firstServers, ofReal } from "../pure/servers.js";
import { elsewhere, ofServer, ofService } from "../pure/states.js";
import { ago, count, endpoint, labelled, lasting, millis, quoted } from "../pure/words.js";
import { mayChange, mayRead } from "../session.js";
import { place } from "../where.js";

/** @typedef {import("../api").Real} Real */
/** @typedef {import("../api").CheckDetail} CheckDetail */

/** More servers have their strips on pages of their own. */
const MOST_STRIPS = 40;

/** @param {Real} real */
const hasHealthCheck = (real) => real.checks.some(checksHealth);

export function Service() {
  const { name } = place.value;
  const { answer, error } = useAnswer(servicePath(name).replace("/services/", "/why/service/"));
  const why = /** @type {import("../api").WhyService | null} */ (answer);
  const found = why?.services[0];
  if (!why || !found) return html`<${Missing} name=${name} error=${error} />`;
  const { service, signs } = found;
  const unchecked = service.reals.length > 0 && service.reals.every((real) => real.state === "unchecked");
  const unforwarded = why.not_forwarded ?? service.not_forwarded;
  const facts = [
    `scheduler ${service.scheduler}`,
    `forwarding ${service.mode}`,
    `quorum ${service.quorum}`,
    service.persistence ? `persistence ${lasting(service.persistence)}` : "",
    service.local_addresses ? `local address ${service.local_addresses.join(", ")}` : "",
    service.syn_proxy ? "SYN proxy on" : "",
    service.by_hand ? "created by ipvsadm" : "",
    elsewhere(service.serving),
  ];
  const checked = firstServers(service.reals.filter(hasHealthCheck), MOST_STRIPS);
  const period = periodOfChecks(checked);
  return html`<article class="object">
    <div class="bar">
      <h1 class="address">${labelled(service.name, name)}<${Copy} text=${name} /></h1>
      <${State} ...${ofService({ state: service.state, unchecked })} />
      <span class="quiet">${facts.filter(Boolean).join(" · ")}</span>
    </div>
    ${unforwarded && html`<p class="bad">${unforwarded}</p>`}
    ${service.clients && html`<${Clients} rates=${service.clients} />`}
    ${why.rates_lack && html`<p class="quiet">${incomplete(why.rates_lack)}</p>`}
    <${Signs} signs=${signs} />
    <${ServerTable} name=${name} alone />
    ${mayRead.value && service.port > 0 && html`<${Which} service=${name} />`}
    ${
      checked.length > 0 &&
      html`<h2>Health checks <span class="aside">${titleOf(period)}</span></h2>
        <div class="strips">
          ${checked.map((real) => {
            const key = endpoint(real.address, real.port);
            return html`<a class="address" href=${link("server", key)}>${real.name ?? key}</a> <${Strip} ...${day(real, key)} period=${period} />`;
          })}
          <span></span><${Axis} period=${period} />
        </div>`
    }
    ${service.in_packets > 0 && html`<${Chart} service=${name} />`}
    <${Earlier} events=${why.earlier} />
    <p class="quiet"><${Command} text=${`sluice why service ${quoted(name)}`} /></p>
  </article>`;
}

/** @param {{rates: import("../api").ClientRates}} props */
function Clients({ rates }) {
  const why = reasons(rates);
  return html`<p>Clients on all directors: ${outcomes(rates)}${why && ` (${why})`}.</p>
    ${rates.blind_spot && html`<p class="quiet">${rates.blind_spot}.</p>`}`;
}

/**
 * The period in which the checks of some servers have had a result.
 * @param {Real[]} reals
 */
const periodOfChecks = (reals) =>
  periodOf(
    reals.flatMap((real) => [real.check?.since, ...verdicts(real).map((change) => change.at)]),
    Date.parse(overview.value?.at ?? ""),
  );

/**
 * What a strip needs of a server.
 * @param {Real} real
 * @param {string} name
 */
const day = (real, name) => ({
  name,
  changes: verdicts(real),
  present: { state: real.check?.up ? "up" : "down", since: real.check?.since ?? null },
  tone: (/** @type {string} */ state) => ofServer(state).tone,
});

/**
 * When it was up and down: of several checks one that is down is enough.
 * @param {Real} real
 */
function verdicts({ checks }) {
  const all = checks
    .filter(checksHealth)
    .flatMap((check, i) => check.changes.map((change) => ({ i, ...change })))
    .sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
  const down = new Set();
  return all.map(({ i, at, up }) => {
    if (up) down.delete(i);
    else down.add(i);
    return { at, state: down.size ? "down" : "up" };
  });
}

export function Server() {
  const { name } = place.value;
  const { answer, error } = useAnswer(`/api/v1/why/real/${encodeURIComponent(name)}`);
  const why = /** @type {import("../api").WhyReal | null} */ (answer);
  if (!why || why.places.length === 0) return html`<${Missing} name=${name} error=${error} />`;
  return html`<article class="object">
    <h1 class="address">${labelled(why.places.find((one) => one.real.name)?.real.name, name)}<${Copy} text=${name} /></h1>
    ${why.places.map((one) => {
      const service = `${endpoint(one.vip, one.port)}/${one.protocol}`;
      const { real } = one;
      const since = real.drain ? real.drain.since : real.check?.since;
      return html`<section>
        <div class="bar">
          <h2>In <a class="address" href=${link("service", service)}>${labelled(one.service_name, service)}</a></h2>
          <span><${State} ...${ofReal(real)} />${since && html`<span class="quiet since">for ${ago(since, daemonNow.value)}</span>`}</span>
          <span class="quiet">${drainNote(real) || count(real.active, "connection")}, weight ${real.configured_weight}</span>
          ${mayChange.value && html`<span class="chips"><${Actions} service=${service} real=${real} /></span>`}
        </div>
        <${Signs} signs=${one.signs} />
        ${real.check?.remedy && html`<p>${real.check.evidence}</p><p class="quiet">Fix: ${real.check.remedy}</p>`}
        ${real.weight_source && html`<p>The weight is ${real.weight}: ${real.weight_source}</p>`}
        ${hasHealthCheck(real) && html`<${Day} ...${day(real, name)} period=${periodOfChecks([real])} />`}
        ${!hasHealthCheck(real) && html`<p class="quiet">This server has no health check, so its state is unknown.</p>`}
        ${real.checks.map((check) => html`<${CheckFacts} check=${check} />`)}
      </section>`;
    })}
    <${Earlier} events=${why.earlier} />
    <p class="quiet"><${Command} text=${`sluice why server ${quoted(name)}`} /></p>
  </article>`;
}

/** @param {{check: CheckDetail}} props */
function CheckFacts({ check }) {
  if (!checksHealth(check)) return html`<p>${check.type} ${check.target}: ${check.evidence || "not tried yet"}</p>`;
  return html`<div class="halves">
    <dl class="facts">
      <dt>${check.type}</dt>
      <dd>${check.target}</dd>
      <dt>Last result</dt>
      <dd>${check.evidence} <span class="quiet">${millis(check.duration_ms)}${check.at ? `, ${ago(check.at, daemonNow.value)} ago` : ""}</span></dd>
      <dt>Streak</dt>
      <dd>${check.in_arow} ${check.passed ? "passed" : "failed"} in a row</dd>
      <dt>Failed</dt>
      <dd>${check.failed.toLocaleString("en")} of ${count(check.runs, "check")}</dd>
      <dt>Downtime</dt>
      <dd>${check.downtime_seconds ? lasting(check.downtime_seconds) : "none"}</dd>
    </dl>
    <ol class="timeline">
      ${check.changes.map(
        (change) =>
          html`<li>
            <${Moment} at=${change.at} />
            <div><${State} ...${ofServer(change.up ? "up" : "down")} /> <p>${change.evidence}</p></div>
          </li>`,
      )}
    </ol>
  </div>`;
}
