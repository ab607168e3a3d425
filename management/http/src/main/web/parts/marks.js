// States as shape, colour and word: never by colour alone.
import { html } from "../html.js";
import { count, whole } from "../pure/words.js";

/** @typedef {import("../pure/states.js").Tone} Tone */

/** @type {Record<Tone, string>} */
const SHAPES = {
  ok: "M8 3.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9z",
  warn: "M8 2 15 14H1z",
  bad: "M3 3h10v10H3z",
  off: "M8 4.2a3.8 3.8 0 1 0 0 7.6 3.8 3.8 0 0 0 0-7.6z",
};

/** @param {{tone: Tone}} props */
export const Mark = ({ tone }) =>
  html`<svg class=${`mark ${tone}`} viewBox="0 0 16 16" aria-hidden="true"><path d=${SHAPES[tone]} /></svg>`;

/**
 * A state: its mark and its word. What is bad is filled, and seen first.
 * @param {{tone: Tone, word: string}} props
 */
export const State = ({ tone, word }) =>
  html`<span class=${`state ${tone}`}><${Mark} tone=${tone} />${word}</span>`;

const MOST = 10;

/**
 * The servers of a service: one piece each, or a bar where they are many.
 * @param {{up: number, servers: number, draining: number, unchecked?: boolean}} props
 */
export function Servers({ up, servers, draining, unchecked = false }) {
  const down = Math.max(0, servers - up - draining);
  /** @type {[string, number][]} */
  const parts = [
    ["bad", down],
    [unchecked ? "off" : "ok", up],
    ["drained", Math.min(draining, servers)],
  ];
  const pieces = parts.flatMap(([tone, n]) =>
    n === 0
      ? []
      : servers <= MOST
        ? Array.from({ length: n }, () => ({ tone, share: 1 }))
        : [{ tone, share: n }],
  );
  const text = unchecked
    ? `${count(servers, "server")}, not checked`
    : `${up} of ${count(servers, "server")} up${draining ? `, ${draining} taken out` : ""}`;
  return html`<span class="servers" title=${text}>
    <span class=${servers <= MOST ? "pieces" : "pieces share"} aria-hidden="true">
      ${pieces.map(({ tone, share }) => html`<i class=${tone} style=${{ flexGrow: share }}></i>`)}
    </span>
    <span class="visually-hidden">${text}</span>
    <span aria-hidden="true">${unchecked ? count(servers, "server") : `${whole(up)} of ${whole(servers)} up`}</span>
  </span>`;
}
