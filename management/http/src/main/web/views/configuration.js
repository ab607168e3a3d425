// The active configuration, and how the overrides, the file and the other directors differ from it.
import { useEffect } from "preact/hooks";
import { useAnswer } from "../answers.js";
import { daemonNow, overview } from "../daemon.js";
import { events, hears, startEvents } from "../events.js";
import { html } from "../html.js";
import { reload, reset, rollBack } from "../orders.js";
import { Copy } from "../parts/copy.js";
import { Drift } from "../parts/drift.js";
import { Locked } from "../parts/locked.js";
import { Mark, State } from "../parts/marks.js";
import { Words } from "../parts/order.js";
import { Source } from "../parts/source.js";
import { Moment } from "../parts/strip.js";
import { Subject } from "../parts/subject.js";
import { Disconnected, Timeline } from "../parts/timeline.js";
import { ofDiff } from "../pure/answers.js";
import { onlyHere } from "../pure/peers.js";
import { ago } from "../pure/words.js";
import { mayChange, mayRead } from "../session.js";

/** @typedef {import("../api").ServiceOverride} Override */

const FAULT_CODES = ["config_refused", "config_on_trial", "config_ignored"];

export function Configuration() {
  useEffect(startEvents, []);
  const now = /** @type {import("../api").Overview} */ (overview.value);
  const { answer } = useAnswer("/api/v1/status");
  const status = /** @type {import("../api").StatusReport | null} */ (answer);
  const faults = status?.problems?.filter(({ code }) => FAULT_CODES.includes(code)) ?? [];
  const edited = status?.edited_files ?? [];
  return html`<article class="object">
    <div class="halves">
      <div class="stack">
        <section>
          <div class="bar">
            <h1>Configuration</h1>
            ${
              mayChange.value &&
              html`<button type="button" onClick=${reload}>Reload</button>
                <button type="button" onClick=${rollBack}>Roll back</button>`
            }
          </div>
          <dl class="facts">
            <dt>File</dt>
            <dd>${now.config_file ? html`<span>${now.config_file}<${Copy} text=${now.config_file} /></span>` : "none: the daemon was started without one"}</dd>
            ${edited.length > 0 && html`<dt><${State} tone="warn" word="Edited, not reloaded" /></dt><dd>${edited.join(", ")}</dd>`}
            <dt>Generation</dt>
            <dd>${now.generation}</dd>
            <dt>Daemon</dt>
            <dd>sluice ${now.version}, PID ${now.pid}, up for ${ago(now.started_at, daemonNow.value)}</dd>
          </dl>
          ${faults.length > 0 && html`<ul class="signs">${faults.map((problem) => html`<${Fault} problem=${problem} />`)}</ul>`}
        </section>
        ${status && html`<${Overrides} overrides=${status.overrides ?? []} />`}
        ${mayRead.value && html`<${Drift} /><${Difference} /><${Past} />`}
      </div>
      ${mayRead.value ? html`<${Source} />` : html`<${Locked} what="the configuration, drift, and who changed what" />`}
    </div>
  </article>`;
}

/** @param {{problem: import("../api").Problem}} props */
function Fault({ problem }) {
  return html`<li>
    <${Mark} tone="warn" />
    <div><p>${problem.summary}</p><p class="quiet">Fix: ${problem.remedy}</p></div>
  </li>`;
}

/** @param {{overrides: Override[]}} props */
const Overrides = ({ overrides }) =>
  html`<section aria-labelledby="over">
    <h2 id="over">Runtime overrides</h2>
    ${
      overrides.length === 0
        ? html`<p class="quiet">None.</p>`
        : html`<table class="plain-table">
            <thead>
              <tr><th scope="col">Server or service</th><th scope="col">Override</th><th scope="col">Set</th>${mayChange.value && html`<th scope="col"><span class="visually-hidden">Actions</span></th>`}</tr>
            </thead>
            <tbody>
              ${overrides.map(
                (one) =>
                  html`<tr>
                    <td class="address">${
                      one.service === "*"
                        ? `${one.name ?? one.real} in all services${one.except ? ` except ${one.except.join(", ")}` : ""}`
                        : html`<${Subject} service=${one.service} real=${one.real} rows=${overrides.length} />`
                    }</td>
                    <td>${words(one)}</td>
                    <td class="quiet">${ago(one.since, daemonNow.value)} ago</td>
                    ${mayChange.value && html`<td class="actions"><button type="button" onClick=${() => (one.service === "*" ? reset(null, one.name ?? one.real) : reset(one.service, one.real))}>Reset</button></td>`}
                  </tr>`,
              )}
            </tbody>
          </table>`
    }
  </section>`;

/** @param {Override} override */
function words({ weight, admin, added, removed, deadline }) {
  const all = [added ? "added" : "", removed ? "removed" : "", weight === null ? "" : `weight ${weight}`, admin ?? ""];
  return html`${all.filter(Boolean).join(", ")}${deadline && html` until <${Moment} at=${deadline} />`}`;
}

function Difference() {
  const now = /** @type {import("../api").Overview} */ (overview.value);
  const { answer, error, again } = useAnswer("/api/v1/diff");
  const diff = /** @type {import("../api").DiffAnswer | null} */ (answer);
  return html`<section aria-labelledby="diff">
    <div class="bar">
      <h2 id="diff">What a reload would change<${Copy} text="sluice diff" /></h2>
      <button type="button" onClick=${again}>Check again</button>
    </div>
    ${error && html`<p class="bad">${error.message}</p>`}
    ${diff && html`<${Words} words=${[...ofDiff(diff), ...onlyHere(now, "sluice apply FILE --all")]} />`}
  </section>`;
}

const OF_CONFIGURATION = [
  "services_changed",
  "change_lost",
  "configuration_accepted",
  "configuration_rejected",
  "configuration_halfway",
  "started",
];

const MOST_CHANGES = 50;

/** Who changed what, as far as the daemon remembers. */
function Past() {
  const all = events.value.filter((one) => OF_CONFIGURATION.includes(one.type)).slice(-MOST_CHANGES);
  return html`<section aria-labelledby="past">
    <h2 id="past">Who changed what</h2>
    <${Disconnected} />
    ${hears.value && all.length === 0 && html`<p class="quiet">No changes are recorded.</p>`}
    <${Timeline} events=${all} />
  </section>`;
}
