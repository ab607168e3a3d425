// The states of a thing over the last 24 hours, or as far back as they are known, as one strip.
import { html } from "../html.js";
import { strip } from "../pure/strip.js";
import { lasting } from "../pure/words.js";
import { Axis } from "./axis.js";

/**
 * @param {{
 *   changes: {at: string, state: string, before?: string}[], present: {state: string, since: string | null},
 *   tone: (state: string) => string, name: string, period: import("../pure/period.js").Period
 * }} props
 */
export function Strip({ changes, present, tone, name, period }) {
  const pieces = strip(changes, present, period).map((piece) => ({
    ...piece,
    text: `${piece.state || "unknown"} for ${lasting((piece.to - piece.from) / 1000)}`,
  }));
  return html`<div class="strip" role="img" aria-label=${`${name}: ${pieces.map((piece) => piece.text).join(", ")}`}>
    ${pieces.map(
      (piece) =>
        html`<i
          class=${piece.state ? tone(piece.state) : "unknown"}
          style=${{ flexGrow: piece.to - piece.from }}
          title=${`${piece.text}, ${clockTime(piece.from)} to ${clockTime(piece.to)}`}
        ><span>${piece.state || "unknown"}</span></i>`,
    )}
  </div>`;
}

/**
 * A strip with its time axis.
 * @param {Parameters<typeof Strip>[0]} props
 */
export const Day = (props) => html`<div class="day"><${Strip} ...${props} /><${Axis} period=${props.period} /></div>`;

const FORMAT = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", second: "2-digit", hourCycle: "h23" });
const DAY = new Intl.DateTimeFormat(undefined, { day: "numeric", month: "short" });

/** @param {number} at milliseconds */
const clockTime = (at) => FORMAT.format(at);

/**
 * A moment: the hour, with the day if it is another one. The full time copies as it is in logs.
 * @param {{at: string}} props
 */
export function Moment({ at }) {
  const time = Date.parse(at);
  const today = DAY.format(time) === DAY.format(Date.now());
  return html`<time dateTime=${at} title=${at} class="number">${today ? "" : `${DAY.format(time)} `}${clockTime(time)}</time>`;
}
