// A list of events, the newest first.
import { hears } from "../events.js";
import { html } from "../html.js";
import { Mark, State } from "./marks.js";
import { Moment } from "./strip.js";

/** @typedef {import("../api").Event} Event */

/** Stands beside every list of live events, which would otherwise freeze unnoticed. */
export const Disconnected = () => hears.value === false && html`<p><${State} tone="warn" word="disconnected, retrying" /></p>`;

/** @param {{events: Event[]}} props the oldest first */
export const Timeline = ({ events }) =>
  html`<ol class="timeline">
    ${events.toReversed().map(
      (one) =>
        html`<li key=${one.id}>
          <${Moment} at=${one.at} />
          <div class=${one.type === "started" ? "restart" : ""}>
            ${one.level !== "info" && html`<${Mark} tone=${one.level === "error" ? "bad" : "warn"} /><span class="visually-hidden">${one.level}: </span>`}
            ${one.text}
          </div>
        </li>`,
    )}
  </ol>`;

/** @param {{events?: Event[] | null}} props what earlier daemons recorded about an object, the newest first */
export const Earlier = ({ events }) =>
  events?.length
    ? html`<section aria-labelledby="earlier">
        <h2 id="earlier">Before the last restart</h2>
        <${Timeline} events=${events.toReversed()} />
      </section>`
    : null;
