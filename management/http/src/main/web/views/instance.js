// A VRRP instance: who is master, what decided it, and its last day.
import { useAnswer } from "../answers.js";
import { daemonNow, overview } from "../daemon.js";
import { html } from "../html.js";
import { switchOver } from "../orders.js";
import { Command, Copy } from "../parts/copy.js";
import { Mark } from "../parts/marks.js";
import { Missing } from "../parts/missing.js";
import { Signs } from "../parts/signs.js";
import { Day, Moment } from "../parts/strip.js";
import { Earlier } from "../parts/timeline.js";
import { periodOf, titleOf } from "../pure/period.js";
import { ofInstance } from "../pure/states.js";
import { summands } from "../pure/terms.js";
import { ago, quoted, whole } from "../pure/words.js";
import { mayChange } from "../session.js";
import { place } from "../where.js";

/** @typedef {import("../api").Why} WhyInstance */
/** @typedef {import("../api").Vrrp} Vrrp */

/** @param {string} state */
const tone = (state) => (state === "MASTER" ? "master" : ofInstance(state));

export function Instance() {
  const { name } = place.value;
  const { answer, error } = useAnswer(`/api/v1/why/instance/${encodeURIComponent(name)}`);
  const { answer: status } = useAnswer("/api/v1/status");
  const why = /** @type {WhyInstance | null} */ (answer);
  const vrrp = /** @type {import("../api").StatusReport | null} */ (status)?.vrrp.find((one) => one.name === name);
  if (!why) return html`<${Missing} name=${name} error=${error} />`;
  const period = periodOf([why.since, ...why.history.map((one) => one.at)], Date.parse(overview.value?.at ?? ""));
  return html`<article class="object">
    <div class="bar">
      <h1>${why.instance}</h1>
      <span class=${`role ${why.state.toLowerCase()}`}>${why.state}</span>
      <span class="quiet">for ${ago(why.since, daemonNow.value)}</span>
      ${
        mayChange.value &&
        why.state === "MASTER" &&
        html`<button type="button" onClick=${() => switchOver(why.instance, false)}>Switch over</button>`
      }
      ${
        mayChange.value &&
        vrrp?.stands_back_since &&
        html`<button type="button" onClick=${() => switchOver(why.instance, true)}>End drain</button>`
      }
    </div>
    <p class="verdict">${capital(why.verdict)}</p>
    <${Signs} signs=${why.signs} />
    <h2>State <span class="aside">${titleOf(period)}</span></h2>
    <${Day}
      period=${period}
      name=${why.instance}
      changes=${why.history.map((one) => ({
        at: one.at,
        state: one.to,
        // Before it began there was no state.
        before: one.from === "INIT" ? "" : one.from,
      }))}
      present=${why}
      tone=${tone}
    />
    <div class="halves">
      <section aria-labelledby="priority">
        <h2 id="priority">Priority</h2>
        ${vrrp && html`<${Sum} vrrp=${vrrp} />`}
        <h2>Decision</h2>
        <dl class="facts">
          ${why.chain
            .filter((term) => term.name !== "priority")
            .map(
              (term) =>
                html`<dt>${term.name.replaceAll("_", " ")}</dt>
                  <dd>${term.decides ? html`<strong>${term.text}</strong> <span class="quiet">(decisive)</span>` : term.text}</dd>`,
            )}
        </dl>
        ${vrrp && html`<${Facts} vrrp=${vrrp} />`}
      </section>
      <section aria-labelledby="changes">
        <h2 id="changes">State changes</h2>
        ${why.history.length === 0 && html`<p class="quiet">None is recorded.</p>`}
        <ol class="timeline">
          ${why.history.map(
            (one) =>
              html`<li>
                <${Moment} at=${one.at} />
                <div>
                  <span class="quiet">${one.from} → </span><span class=${`role ${one.to.toLowerCase()}`}>${one.to}</span>
                  <p>${one.cause}</p>
                  <p class="quiet">priority ${one.priority}${one.adjusted ? ` = ${one.terms}` : ""}</p>
                </div>
              </li>`,
          )}
        </ol>
      </section>
    </div>
    <${Earlier} events=${why.earlier} />
    <p class="quiet"><${Command} text=${`sluice why instance ${quoted(name)}`} /></p>
  </article>`;
}

/** @param {string} text */
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * The effective priority, added up as on paper.
 * @param {{vrrp: Vrrp}} props
 */
function Sum({ vrrp }) {
  return html`<table class="sum">
    <tbody>
      ${summands(vrrp).map(
        ({ value, text, evidence }) =>
          html`<tr>
            <td class="number">${value}</td>
            <td>${text}${evidence && html`<span class="quiet">${" "}${evidence}</span>`}</td>
          </tr>`,
      )}
    </tbody>
    <tfoot>
      <tr>
        <td class="number">${vrrp.effective_priority}</td>
        <td>effective priority</td>
      </tr>
    </tfoot>
  </table>`;
}

/** @param {{vrrp: Vrrp}} props */
function Facts({ vrrp }) {
  const quietTrackers = vrrp.trackers.filter((one) => one.term === 0);
  const counted = Object.entries(vrrp.counters).filter(([, n]) => n > 0);
  return html`<h2>Details</h2>
    <dl class="facts">
      <dt>addresses</dt>
      <dd>
        ${vrrp.vips.map((address) => html`<span class="address" data-copy=${`sluice why vip ${address}`}>${address}<${Copy} text=${address} /></span> `)}
      </dd>
      <dt>protocol</dt>
      <dd>VRRP version ${vrrp.version}, router ID ${vrrp.vrid}${vrrp.interface_name ? `, on ${vrrp.interface_name}` : ""}</dd>
      ${vrrp.master && html`<dt>master</dt><dd>${vrrp.master}</dd>`}
      ${
        quietTrackers.length > 0 &&
        html`<dt>trackers</dt>
          <dd>${quietTrackers.map((one) => html`<div>${one.standing === "down" && html`<${Mark} tone="bad" /> `}${one.kind} ${one.name}: ${one.standing}</div>`)}</dd>`
      }
      ${counted.map(([name, n]) => html`<dt>${name.replaceAll("_", " ")}</dt><dd>${whole(n)}</dd>`)}
    </dl>`;
}
