// All services in one dense list: what is wrong first, then the busiest.
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { useAnswer } from "../answers.js";
import { daemonNow, overview, serviceRates } from "../daemon.js";
import { html } from "../html.js";
import { Field, useTyped } from "../parts/field.js";
import { Servers, State } from "../parts/marks.js";
import { ServerTable } from "../parts/servers.js";
import { incomplete, reasons, served } from "../pure/clients.js";
import { searchOf } from "../pure/filter.js";
import { filtered, sorted } from "../pure/order.js";
import { elsewhere, ofService, rank } from "../pure/states.js";
import { windowOf } from "../pure/window.js";
import { ago, bits, count, quoted, short, whole } from "../pure/words.js";
import { place, setQuery } from "../where.js";

/** @typedef {import("../api").OverviewService} Service */
/** @typedef {import("../pure/rates.js").Rate} Rate */

/** Rows keep their order for so long, unless a state changes: nobody can click on what moves. */
const SETTLED = 30_000;
const SPARE = 8;
const MOST_SERVERS = 10_000;

export function Services() {
  const now = /** @type {import("../api").Overview} */ (overview.value);
  const filter = place.value.query.filter ?? "";
  const open = useMemo(() => new Set((place.value.query.open ?? "").split(",").filter(Boolean)), [place.value]);
  const load = settled(serviceRates.value);
  const all = useMemo(() => sorted(now.services, load), [now, load]);
  // The overview has no servers, so the daemon searches them.
  const typed = useTyped("filter");
  const path = `/api/v1/servers?${new URLSearchParams({ search: searchOf(typed), limit: String(MOST_SERVERS) })}`;
  const { answer, error } = useAnswer(typed ? path : null, { key: `${now.started_at} ${now.generation}` });
  const found = /** @type {{servers: import("../api").ServerEntry[], next: string | null} | null} */ (answer);
  const searching = typed !== filter.trim() || (!found && !error);
  const list = useMemo(() => filtered(all, filter, open, found?.servers), [all, filter, open, found]);
  const toggle = (/** @type {string} */ name) => {
    const next = new Set(open);
    if (!next.delete(name)) next.add(name);
    setQuery({ open: [...next].join(",") });
  };
  return html`<section aria-labelledby="services">
    <div class="bar">
      <h1 id="services">Services</h1>
      <${Field} name="filter" label="Filter the services" hint="Filter by service, server or state" found="found" />
      <${Counts} services=${all} />
      <span id="found" class="quiet" role="status">
        ${filter ? `${whole(list.length)} of ${count(all.length, "service")}` : ""}
      </span>
    </div>
    ${error && html`<p class="bad">The servers were not searched: ${error.message}</p>`}
    ${found?.next && html`<p class="quiet">Only the first ${whole(MOST_SERVERS)} matching servers were searched.</p>`}
    ${now.rates_lack.length > 0 && html`<p class="quiet">${incomplete(now.rates_lack)}</p>`}
    ${
      all.length === 0
        ? html`<p class="empty">
            No service is configured. A <code>virtual_server</code> block in the configuration defines one.
          </p>`
        : list.length === 0
          ? html`<p class="empty">
              ${searching ? "Searching the servers …" : `Nothing matches “${filter}”.`}
              <button type="button" onClick=${() => setQuery({ filter: "" })}>Show all</button>
            </p>`
          : html`<${List} list=${list} open=${open} toggle=${toggle} />`
    }
  </section>`;
}

/**
 * @param {Map<string, Rate>} rates
 * @returns {Map<string, Rate>}
 */
function settled(rates) {
  const kept = useRef({ at: 0, rates });
  const now = Date.now();
  if (kept.current.rates.size === 0 || now - kept.current.at > SETTLED) kept.current = { at: now, rates };
  return kept.current.rates;
}

/**
 * How many there are of each state; each is a filter.
 * @param {{services: Service[]}} props
 */
function Counts({ services }) {
  const counted = new Map();
  for (const service of services) {
    const state = ofService(service);
    const one = counted.get(state.word) ?? { ...state, n: 0 };
    one.n++;
    counted.set(state.word, one);
  }
  return html`<span class="counts">
    ${[...counted.values()]
      .sort((a, b) => rank(a.tone) - rank(b.tone))
      .map(
        ({ tone, word, n }) =>
          html`<button type="button" key=${word} title=${`Show the services that are ${word}`} onClick=${() => setQuery({ filter: word })}>
            <${State} tone=${tone} word=${`${whole(n)} ${word}`} />
          </button>`,
      )}
  </span>`;
}

/** @param {{list: Service[], open: Set<string>, toggle: (name: string) => void}} props */
function List({ list, open, toggle }) {
  const body = useRef(/** @type {HTMLElement | null} */ (null));
  const extras = useRef(/** @type {Map<string, number>} */ (new Map()));
  const [seen, setSeen] = useState({ from: 0, to: 1200, row: 40 });
  const [, setMeasured] = useState(0);
  useLayoutEffect(() => {
    const look = () => {
      const element = body.current;
      if (!element) return;
      const rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
      const row = parseFloat(getComputedStyle(element).getPropertyValue("--rows-rem")) * rem;
      const top = -element.getBoundingClientRect().top;
      // In steps of a row: a scroll by a pixel draws nothing anew.
      const from = Math.floor(Math.max(0, top) / row) * row;
      const to = Math.ceil((Math.max(0, top) + innerHeight) / row) * row;
      setSeen((old) => (old.from === from && old.to === to && old.row === row ? old : { from, to, row }));
    };
    look();
    addEventListener("scroll", look, { passive: true });
    addEventListener("resize", look);
    return () => {
      removeEventListener("scroll", look);
      removeEventListener("resize", look);
    };
  }, [list.length]);
  // An open row is higher than the others, and on a phone so is one with a long name.
  const keyOf = (/** @type {string} */ name) => `${open.has(name)} ${name}`;
  const taller = [];
  for (let i = 0; i < list.length && (open.size || extras.current.size); i++) {
    const height = extras.current.get(keyOf(list[i].name)) ?? (open.has(list[i].name) ? 160 : 0);
    if (height) taller.push({ place: i, height });
  }
  const { first, last, above, below } = windowOf({ count: list.length, ...seen, spare: SPARE, taller });
  const measured = (/** @type {string} */ name, /** @type {number} */ height) => {
    const extra = Math.max(0, Math.round(height - seen.row));
    if ((extras.current.get(keyOf(name)) ?? 0) === extra) return;
    extras.current.set(keyOf(name), extra);
    setMeasured((n) => n + 1);
  };
  return html`<div class="list" role="table" aria-labelledby="services" aria-rowcount=${list.length + 1}>
    <div role="rowgroup" class="heads">
      <div role="row" aria-rowindex="1" class="row">
        <span role="columnheader">State</span>
        <span role="columnheader">Service</span>
        <span role="columnheader" class="wide">Scheduler</span>
        <span role="columnheader">Servers</span>
        <span role="columnheader" class="number" title="Open connections on this director">Connections</span>
        <span role="columnheader" class="number" title="New connections per second that were served, on all directors">Served/s</span>
        <span role="columnheader" class="number" title="Connection attempts per second that failed, on all directors">Failed/s</span>
        <span role="columnheader" class="number wide" title="Packets per second from clients">Packets/s</span>
        <span role="columnheader" class="number wide" title="Bits per second from clients">Bit/s</span>
        <span role="columnheader" class="number wide" title="Packets per second that reached no server">Drops/s</span>
        <span role="columnheader" class="number" title="When a server last changed its state">Last change</span>
      </div>
    </div>
    <div role="rowgroup" ref=${body} class="body" onKeyDown=${walk} style=${{ paddingTop: `${above}px`, paddingBottom: `${below}px` }}>
      ${list
        .slice(first, last)
        .map(
          (service, i) =>
            html`<${Measured} key=${service.name} report=${(/** @type {number} */ height) => measured(service.name, height)}>
              <${Row} service=${service} index=${first + i + 2} isOpen=${open.has(service.name)} toggle=${toggle} />
            <//>`,
        )}
    </div>
  </div>`;
}

/**
 * Up and down go from row to row.
 * @param {KeyboardEvent} event
 */
function walk(event) {
  const step = event.key === "ArrowDown" ? 1 : event.key === "ArrowUp" ? -1 : 0;
  const from = /** @type {HTMLElement} */ (event.target);
  if (!step || !from.matches(".opener")) return;
  const all = [.../** @type {HTMLElement} */ (event.currentTarget).querySelectorAll(".opener")];
  const next = /** @type {HTMLElement | undefined} */ (all[all.indexOf(from) + step]);
  if (!next) return;
  event.preventDefault();
  next.focus();
}

/** @param {{service: Service, index: number, isOpen: boolean, toggle: (name: string) => void}} props */
function Row({ service, index, isOpen, toggle }) {
  const state = ofService(service);
  const other = elsewhere(service.serving);
  const { clients } = service;
  // Packets are counted by the director that serves them.
  const rate = other ? undefined : serviceRates.value.get(service.name);
  return html`<div
      role="row"
      aria-rowindex=${index}
      class=${`row is-${state.tone}`}
      data-copy=${`sluice why service ${quoted(service.name)}`}
      onClick=${(/** @type {MouseEvent} */ event) => {
        // Who marks text wants to copy it.
        const target = /** @type {HTMLElement} */ (event.target);
        if (!target.closest("a, button") && !String(getSelection())) toggle(service.name);
      }}
    >
      <span role="cell"><${State} ...${state} /></span>
      <span role="rowheader" class="name">
        <button class="opener" type="button" aria-expanded=${isOpen} title=${service.name} onClick=${() => toggle(service.name)}>
          ${service.service_name ?? service.name}
        </button>
        ${service.service_name && html`<span class="quiet note">${service.name}</span>`}
        ${other && html`<span class="quiet note" title=${other}>not served here</span>`}
      </span>
      <span role="cell" class="wide quiet">${service.scheduler} ${service.mode}</span>
      <span role="cell"
        ><${Servers} up=${service.servers_up} servers=${service.servers} draining=${service.draining} unchecked=${service.unchecked}
      /></span>
      <span role="cell" class="number" title=${whole(service.active)}>${short(service.active)}</span>
      <span role="cell" class="number" title=${clients?.blind_spot ?? ""}>${served([clients])}</span>
      <span role="cell" class=${`number ${clients?.failed_per_second ? "dropping" : "quiet"}`} title=${reasons(clients)}>${short(clients?.failed_per_second ?? 0)}</span>
      <span role="cell" class="number wide">${short(rate?.packets)}</span>
      <span role="cell" class="number wide">${bits(rate?.bytes)}</span>
      <span role="cell" class=${`number wide ${rate?.drops ? "dropping" : "quiet"}`} title=${`${whole(service.dropped)} packets in total`}>${short(rate?.drops)}</span>
      <span role="cell" class="number quiet" title=${service.since ?? ""}>${service.since && `${ago(service.since, daemonNow.value)} ago`}</span>
    </div>
    ${isOpen && html`<div role="row" class="opened"><div role="cell" aria-colspan="11"><${ServerTable} name=${service.name} /></div></div>`}`;
}

/** @param {{report: (height: number) => void, children?: unknown}} props */
function Measured({ report, children }) {
  const room = useRef(/** @type {HTMLElement | null} */ (null));
  const newest = useRef(report);
  newest.current = report;
  useLayoutEffect(() => {
    const watch = new ResizeObserver(([{ contentRect }]) => newest.current(contentRect.height));
    if (room.current) watch.observe(room.current);
    return () => watch.disconnect();
  }, []);
  return html`<div role="none" ref=${room}>${children}</div>`;
}
