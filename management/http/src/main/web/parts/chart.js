// The traffic of the last hour, or since the daemon started.
import { useAnswer } from "../answers.js";
import { overview } from "../daemon.js";
import { html } from "../html.js";
import { curve, marks } from "../pure/curve.js";
import { titleOf } from "../pure/period.js";
import { short } from "../pure/words.js";
import { Axis } from "./axis.js";

/** @typedef {import("../api").TrafficHistory} History */

/** @type {{title: string, key: "connections" | "packets" | "bytes", times: number}[]} */
const CHARTS = [
  { title: "New connections/s", key: "connections", times: 1 },
  { title: "Packets/s from clients", key: "packets", times: 1 },
  { title: "Bit/s from clients", key: "bytes", times: 8 },
];

/** @param {{service?: string}} props */
export function Chart({ service = "" }) {
  const path = `/api/v1/history${service ? `?service=${encodeURIComponent(service)}` : ""}`;
  const history = /** @type {History | null} */ (useAnswer(path).answer);
  if (!history) return null;
  const steps = history.packets.length;
  const to = Date.parse(history.until);
  const period = { from: to - (steps - 1) * history.step_seconds * 1000, to };
  return html`<section aria-labelledby="traffic">
    <h2 id="traffic">Traffic on ${overview.value?.name} ${steps > 1 && html`<span class="aside">${titleOf(period)}</span>`}</h2>
    ${
      steps < 2
        ? html`<p class="quiet">
            ${service && steps === 0 ? "Only the busiest services have a traffic history." : "The first chart appears 20 seconds after the daemon starts."}
          </p>`
        : html`<div class="charts">
            ${CHARTS.map(({ title, key, times }) => html`<${Figure} title=${title} values=${history[key].map((one) => one * times)} period=${period} />`)}
          </div>`
    }
  </section>`;
}

/** @param {{title: string, values: number[], period: import("../pure/period.js").Period}} props */
function Figure({ title, values, period }) {
  const peak = Math.max(...values);
  const top = Math.max(1, peak * 1.1);
  const levels = marks(top);
  const line = curve(values, top);
  const width = values.length - 1;
  return html`<figure class="card">
    <figcaption>${title} <span class="quiet">latest <strong>${short(values.at(-1))}</strong>, peak ${short(peak)}</span></figcaption>
    <div class="curve" aria-hidden="true">
      <svg viewBox=${`0 0 ${width} 100`} preserveAspectRatio="none">
        <path d=${levels.map((one) => `M0 ${100 - (one / top) * 100}H${width}`).join("")} />
        <path class="area" d=${`${line}V100H0Z`} />
        <path class="line" d=${line} />
      </svg>
      ${levels.map((one) => html`<span class="level" style=${{ bottom: `${(one / top) * 100}%` }}>${short(one)}</span>`)}
      <${Axis} period=${period} />
    </div>
  </figure>`;
}
