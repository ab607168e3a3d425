// Lines between elements: measured where the elements are, drawn behind them.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { html } from "../html.js";

/**
 * @typedef {{from: string, to: string, tone: string, packets: number, lane: number}} Line
 * from, to: `data-node` of the ends; lane: on a telephone, each director has its own
 * @typedef {{line: Line, path: string, width: number}} Drawn
 */

const GUTTER = 9;
const LANE = 6;
const MOST_LANES = 3;

/** @param {{lines: Line[]}} props */
export function Lines({ lines }) {
  const svg = useRef(/** @type {SVGSVGElement | null} */ (null));
  const [drawn, setDrawn] = useState(/** @type {Drawn[]} */ ([]));
  const key = JSON.stringify(lines);
  useLayoutEffect(() => {
    const room = svg.current?.parentElement;
    if (!room) return;
    const measure = () => setDrawn(place(room, lines));
    measure();
    const watch = new ResizeObserver(measure);
    for (const element of [room, ...room.querySelectorAll("[data-node]")]) watch.observe(element);
    return () => watch.disconnect();
  }, [key]);
  return html`<svg class="lines" ref=${svg} aria-hidden="true">
    ${drawn.map(
      ({ line, path, width }) =>
        html`<path key=${`${line.from}>${line.to}`} class=${line.tone} d=${path} style=${{ strokeWidth: width }} />`,
    )}
  </svg>`;
}

/**
 * @param {Element} room
 * @param {Line[]} lines
 * @returns {Drawn[]}
 */
function place(room, lines) {
  const origin = room.getBoundingClientRect();
  const heading = 1.4 * parseFloat(getComputedStyle(room).fontSize);
  const nodes = new Map();
  for (const node of room.querySelectorAll("[data-node]")) {
    const box = node.getBoundingClientRect();
    nodes.set(/** @type {HTMLElement} */ (node).dataset.node, {
      left: box.left - origin.left,
      right: box.right - origin.left,
      // Lines meet a card at its heading: further down they would seem to belong to one of its rows.
      middle: box.top - origin.top + Math.min(box.height / 2, heading),
    });
  }
  const all = [];
  for (const line of lines) {
    const from = nodes.get(line.from);
    const to = nodes.get(line.to);
    if (!from || !to) continue;
    const width = line.packets > 0 ? Math.min(5, 1.5 + Math.log10(line.packets + 1) / 2) : 1.5;
    all.push(from.right <= to.left ? across(line, from, to, width) : down(line, from, to, width));
  }
  return all;
}

/** @typedef {{left: number, right: number, middle: number}} Box */

/**
 * Side by side: a curve from the right edge to the left one.
 * @param {Line} line
 * @param {Box} from
 * @param {Box} to
 * @param {number} width
 * @returns {Drawn}
 */
function across(line, from, to, width) {
  const bend = (from.right + to.left) / 2;
  return { line, width, path: `M${from.right} ${from.middle}C${bend} ${from.middle} ${bend} ${to.middle} ${to.left} ${to.middle}` };
}

/**
 * One above the other, on a telephone: along the left margin.
 * @param {Line} line
 * @param {Box} from
 * @param {Box} to
 * @param {number} width
 * @returns {Drawn}
 */
function down(line, from, to, width) {
  const lane = Math.min(line.lane, MOST_LANES - 1) * LANE;
  const edge = Math.min(from.left, to.left);
  const x = edge - GUTTER - lane;
  const turn = GUTTER - 2;
  const way = to.middle > from.middle ? turn : -turn;
  const path = `M${from.left} ${from.middle}H${x + turn}Q${x} ${from.middle} ${x} ${from.middle + way}V${to.middle - way}Q${x} ${to.middle} ${x + turn} ${to.middle}H${to.left}`;
  return { line, path, width: Math.min(width, 3) };
}
