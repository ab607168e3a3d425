// Clock times below a strip or a chart.
import { html } from "../html.js";
import { ticksOf } from "../pure/period.js";

const MINUTES = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
const SECONDS = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });

/** @param {{period: import("../pure/period.js").Period}} props */
export function Axis({ period }) {
  const { ticks, showsSeconds } = ticksOf(period);
  return html`<div class="axis" aria-hidden="true">
    ${ticks.map(({ at, position }) => html`<span style=${{ left: `${position * 100}%` }}>${(showsSeconds ? SECONDS : MINUTES).format(at)}</span>`)}
  </div>`;
}
