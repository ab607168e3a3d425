// The landing page: headline figures, the path from each VIP to its servers, traffic and events.
import { useEffect, useMemo } from "preact/hooks";
import { overview, serviceRates } from "../daemon.js";
import { events, startEvents } from "../events.js";
import { html } from "../html.js";
import { Chart } from "../parts/chart.js";
import { Copy } from "../parts/copy.js";
import { Directors } from "../parts/director.js";
import { Fleet } from "../parts/fleet.js";
import { Lines } from "../parts/lines.js";
import { Mark, State } from "../parts/marks.js";
import { PoolCard } from "../parts/pool.js";
import { Disconnected, Timeline } from "../parts/timeline.js";
import { instanceRows, picture } from "../pure/picture.js";
import { link } from "../pure/place.js";
import { totals } from "../pure/totals.js";
import { count, short } from "../pure/words.js";
import { mayRead } from "../session.js";

/** @typedef {import("../pure/picture.js").Entry} Entry */

const RECENT_EVENTS = 6;

export function Cluster() {
  const now = /** @type {import("../api").Overview} */ (overview.value);
  const rates = serviceRates.value;
  const shown = useMemo(() => picture(now, rates), [now, rates]);
  const figures = useMemo(() => totals(now, rates), [now, rates]);
  const { directors, entries, moreEntries, pools } = shown;
  return html`<div class="overview">
    <h1 class="visually-hidden">Cluster</h1>
    <dl class="totals">
      ${figures.map(
        ({ label, value, unit, note, tone }) =>
          html`<div class=${`card is-${tone ?? "ok"}`}>
            <dt>${label}</dt>
            <dd><strong>${value}</strong> ${unit}</dd>
            <dd class="quiet small">${tone && html`<${Mark} tone=${tone} /> `}${note}</dd>
          </div>`,
      )}
    </dl>
    <div class="cluster">
      <${Lines} lines=${lines(shown)} />
      <section class="clients" aria-labelledby="clients">
        <h2 id="clients">Virtual addresses</h2>
        ${entries.length === 0 && html`<p class="quiet">None is configured.</p>`}
        <ul>
          ${entries.map((entry) => html`<${EntryCard} key=${entry.id} entry=${entry} />`)}
          ${moreEntries.length > 0 && html`<${MoreEntries} entries=${moreEntries} />`}
        </ul>
      </section>
      <section class="directors" aria-labelledby="directors">
        <h2 id="directors">Directors</h2>
        <${Directors} directors=${directors} entries=${entries} />
      </section>
      <section class="pools" aria-labelledby="pools">
        <h2 id="pools">Services and servers</h2>
        ${pools.length === 0 && html`<p class="quiet">None is configured.</p>`}
        <ul>
          ${pools.map((pool) => html`<${PoolCard} key=${pool.id} pool=${pool} />`)}
        </ul>
      </section>
    </div>
    ${now.cluster && html`<${Fleet} cluster=${now.cluster} />`}
    <${Chart} />
    ${mayRead.value && html`<${RecentEvents} />`}
  </div>`;
}

/** @param {import("../pure/picture.js").Picture} shown */
function lines({ directors, entries, pools }) {
  /** @type {import("../parts/lines.js").Line[]} */
  const all = [];
  for (const entry of entries) {
    for (const master of entry.masters) {
      // The line ends at the master's row for this instance, if it has one.
      const row = instanceRows(directors[master], master, [entry]).find((one) => one.node);
      all.push({ from: entry.id, to: row?.node ?? `director ${master}`, tone: entry.tone, packets: entry.rate?.packets ?? 0, lane: master });
    }
  }
  for (const pool of pools) {
    for (const master of pool.from) {
      const packets = master === 0 ? (pool.rate?.packets ?? 0) : 0;
      all.push({ from: `director ${master}`, to: `pool ${pool.id}`, tone: pool.tone, packets, lane: master });
    }
  }
  // Faults are drawn on top.
  const order = ["off", "ok", "warn", "bad"];
  return all.sort((a, b) => order.indexOf(a.tone) - order.indexOf(b.tone));
}

/** @param {{entry: Entry}} props */
function EntryCard({ entry }) {
  const [first, ...more] = entry.addresses;
  return html`<li class=${`card is-${entry.tone}`} data-node=${entry.id}>
    <strong>${entry.site ? `${entry.name} in ${entry.site}` : entry.name}</strong>
    ${first && html`<p data-copy=${`sluice why vip ${first}`}><span class="address">${first}</span><${Copy} text=${first} /></p>`}
    ${more.length > 0 && html`<p class="quiet small" title=${more.slice(0, 50).join("\n")}>and ${count(more.length, "more address", "more addresses")}</p>`}
    ${entry.rate && entry.masters.includes(0) && html`<p class="quiet small">${short(entry.rate.packets)} packets/s</p>`}
    ${entry.problem && html`<p><${State} tone=${entry.tone} word=${entry.problem} /></p>`}
  </li>`;
}

/** @param {{entries: Entry[]}} props */
const MoreEntries = ({ entries }) =>
  html`<li class="quiet">
    and ${count(entries.length, "other instance")}${entries.every((entry) => entry.tone === "ok") ? ", all with a master" : ""}
  </li>`;

function RecentEvents() {
  useEffect(startEvents, []);
  return html`<section aria-labelledby="recent">
    <h2 id="recent">Recent events <a class="aside" href=${link("live")}>All events</a></h2>
    <${Disconnected} />
    <${Timeline} events=${events.value.slice(-RECENT_EVENTS)} />
  </section>`;
}
