// What happens now: traffic, events, connections.
import { useEffect, useMemo } from "preact/hooks";
import { useAnswer } from "../answers.js";
import { events, hears, missed, startEvents } from "../events.js";
import { html } from "../html.js";
import { Chart } from "../parts/chart.js";
import { call, Copy } from "../parts/copy.js";
import { Field, useTyped } from "../parts/field.js";
import { Locked } from "../parts/locked.js";
import { Disconnected, Timeline } from "../parts/timeline.js";
import { Trace } from "../parts/trace.js";
import { census } from "../pure/census.js";
import { matcher } from "../pure/filter.js";
import { count, endpoint, lasting, whole } from "../pure/words.js";
import { mayRead } from "../session.js";
import { place, setQuery } from "../where.js";

/** @typedef {import("../api").IpvsTableConnection} Connection */

/** Older events, and more connections, are found by a filter. */
const MOST_EVENTS = 300;
const MOST_CONNECTIONS = 15;
const SAMPLE = 1000;

export function Live() {
  useEffect(startEvents, []);
  return html`<h1 class="visually-hidden">Live</h1>
    <${Chart} />
    ${
      mayRead.value
        ? html`<div class="halves live"><${Events} /><${Connections} /></div><${Trace} />`
        : html`<${Locked} what="events, connections and packets" />`
    }`;
}

function Events() {
  const filter = (place.value.query.filter ?? "").trim();
  const all = events.value;
  const shown = useMemo(() => {
    const matches = matcher(filter);
    return all
      .filter((one) => matches([one.text, one.type, one.level, one.subject, one.service, one.service_name, one.real_name].join(" ")))
      .slice(-MOST_EVENTS);
  }, [all, filter]);
  return html`<section aria-labelledby="events">
    <div class="bar">
      <h2 id="events">Events<${Copy} text="sluice events" /></h2>
      <${Field} name="filter" label="Filter the events" />
      <${Disconnected} />
    </div>
    ${missed.value > 0 && html`<p class="quiet">${count(missed.value, "older event")} can only be found in the log.</p>`}
    ${hears.value && shown.length === 0 && html`<p class="quiet">${filter ? "No event matches." : "No events yet."}</p>`}
    <div class="scroll" tabindex="0" role="region" aria-label="The events">
      <${Timeline} events=${shown} />
    </div>
  </section>`;
}

function Connections() {
  const fields = { client: useTyped("client"), virtual: useTyped("virtual"), server: useTyped("server"), state: useTyped("state") };
  const filters = Object.entries(fields).filter(([, value]) => value);
  const words = new URLSearchParams([...filters, ["limit", String(SAMPLE)]]);
  const path = `/api/v1/connections?${words}`;
  const { answer, error } = useAnswer(path);
  const page = /** @type {{connections: Connection[], next: string | null} | null} */ (answer);
  const all = page?.connections ?? [];
  const names = new Map(all.map((one) => [one.server, one.server_name]));
  const { clients, servers, states } = useMemo(() => census(all), [all]);
  return html`<section aria-labelledby="connections">
    <div class="bar">
      <h2 id="connections">Connection table<${Copy} text=${call(path)} what="the API call" /></h2>
      <span class="quiet" role="status">${page ? `${page.next ? "the first " : ""}${count(all.length, "entry", "entries")}` : ""}</span>
    </div>
    <div class="fields">
      <${Field} name="client" label="Client" />
      <${Field} name="virtual" label="Service" />
      <${Field} name="server" label="Server" />
      <${Field} name="state" label="State" />
    </div>
    ${error && html`<p class="bad" role=${error.definite ? "alert" : undefined}>${error.message}</p>`}
    ${page && all.length === 0 && html`<p class="quiet">${filters.length ? "No connection matches." : "None."}</p>`}
    ${
      all.length > 0 &&
      html`<div class="shares">
          <${Shares} title="Entries by client" shares=${clients} of=${all.length} field="client" />
          <${Shares} title="Entries by server" shares=${servers} of=${all.length} field="server" names=${names} />
          <${Shares} title="Entries by state" shares=${states} of=${all.length} field="state" />
        </div>
        <table class="plain-table">
          <thead>
            <tr><th scope="col">Client</th><th scope="col">Service</th><th scope="col">Server</th><th scope="col">State</th><th scope="col" class="number">Expires in</th></tr>
          </thead>
          <tbody>
            ${all.slice(0, MOST_CONNECTIONS).map(
              (one) =>
                html`<tr>
                  <td class="address">${endpoint(one.client, one.client_port)}</td>
                  <td class="address">${one.service_name ?? endpoint(one.virtual, one.virtual_port)}</td>
                  <td class="address">${one.server_name ?? endpoint(one.server, one.server_port)}</td>
                  <td>${one.state}</td>
                  <td class="number" data-head="Expires in">${lasting(one.expires_in_seconds)}</td>
                </tr>`,
            )}
          </tbody>
        </table>
        ${all.length > MOST_CONNECTIONS && html`<p class="quiet">and ${whole(all.length - MOST_CONNECTIONS)} more: use the filters to find them</p>`}`
    }
  </section>`;
}

/**
 * Who has the most, as bars; a click is a filter.
 * @param {{title: string, shares: import("../pure/census.js").Share[], of: number, field: string, names?: Map<string, string | null | undefined>}} props
 */
const Shares = ({ title, shares, of, field, names }) =>
  html`<div>
    <h3>${title}</h3>
    <ul class="shares-list">
      ${shares.map(
        ({ name, n }) =>
          html`<li key=${name}>
            <button type="button" class="plain address" onClick=${() => setQuery({ [field]: name })}>${names?.get(name) ?? name}</button>
            <meter min="0" max=${of} value=${n} aria-hidden="true"></meter>
            <span class="number">${whole(n)}</span>
          </li>`,
      )}
    </ul>
  </div>`;
