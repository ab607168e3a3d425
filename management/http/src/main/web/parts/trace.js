// Packets as the plane sees them, each with its verdict, while somebody watches.
import { useEffect, useRef, useState } from "preact/hooks";
import { ask } from "../fetch.js";
import { html } from "../html.js";
import { hostAndPort } from "../pure/filter.js";
import { isDropped } from "../pure/states.js";
import { labelled, quoted, whole } from "../pure/words.js";
import { Copy } from "./copy.js";
import { Field, useTyped } from "./field.js";
import { Mark } from "./marks.js";
import { Moment } from "./strip.js";

/** @typedef {import("../api").TraceAnswerPacket} Packet */

const MOST = 200;
const RETRY = 2000;

export function Trace() {
  const [watches, setWatches] = useState(false);
  const [packets, setPackets] = useState(/** @type {(Packet & {n: number})[]} */ ([]));
  const [verdict, setVerdict] = useState("");
  const [error, setError] = useState("");
  const seen = useRef(0);
  const { host, port: pasted } = hostAndPort(useTyped("host"));
  const port = useTyped("port") || pasted;
  useEffect(() => {
    setError("");
    if (!watches) return;
    let current = true;
    let after = "";
    setPackets([]);
    setVerdict("");
    // A failure does not end the trace: it continues when the filter is valid, or the daemon is back.
    const watch = async () => {
      if (!current) return;
      const words = new URLSearchParams(Object.entries({ host, port, after, count: "100", seconds: "2" }).filter(([, value]) => value));
      try {
        const answer = await ask(`/api/v1/trace?${words}`, { waits: true });
        if (!current) return;
        after = String(answer.last);
        const fresh = answer.packets.map((/** @type {Packet} */ one) => ({ ...one, n: seen.current++ })).reverse();
        if (fresh.length) setPackets((old) => [...fresh, ...old].slice(0, MOST));
        setError("");
        void watch();
      } catch (failure) {
        const { message, definite } = /** @type {import("../fetch.js").Refused} */ (failure);
        if (current) setError(message);
        after = "";
        if (!definite) setTimeout(watch, RETRY);
      }
    };
    void watch();
    return () => {
      current = false;
    };
  }, [watches, host, port]);
  const verdicts = Map.groupBy(packets, (one) => one.verdict);
  const shown = verdict ? (verdicts.get(verdict) ?? []) : packets;
  const words = `sluice trace${host ? ` --host ${quoted(host)}` : ""}${port ? ` --port ${port}` : ""}`;
  return html`<section class="trace" aria-labelledby="trace">
    <div class="bar">
      <h2 id="trace">Packets<${Copy} text=${words} /></h2>
      <${Field} name="host" label="Address or network" />
      <${Field} name="port" label="Port" />
      <button type="button" class=${watches ? "" : "main"} onClick=${() => setWatches(!watches)}>${watches ? "Stop" : "Start trace"}</button>
      <span class="chips">
        ${[...verdicts].map(
          ([name, some]) =>
            html`<button type="button" key=${name} aria-pressed=${verdict === name} onClick=${() => setVerdict(verdict === name ? "" : name)}>
              ${name.replaceAll("_", " ")}: ${whole(some.length)}
            </button>`,
        )}
      </span>
    </div>
    ${error && html`<p class="bad" role="alert">${error}</p>`}
    ${watches && !error && packets.length === 0 && html`<p class="quiet" role="status">No packets yet.</p>`}
    ${
      shown.length > 0 &&
      html`<div class="scroll" tabindex="0" role="region" aria-label="The packets"><table class="plain-table">
        <thead>
          <tr><th scope="col">Time</th><th scope="col">From</th><th scope="col">To</th><th scope="col">Verdict</th><th scope="col">Server</th><th scope="col">Interface</th><th scope="col" class="number">Bytes</th></tr>
        </thead>
        <tbody>
          ${shown.map(
            (one) =>
              html`<tr key=${one.n}>
                <td class="quiet">${one.at && html`<${Moment} at=${one.at} />`}</td>
                <td class="address">${one.source}</td>
                <td class="address">${one.destination} <span class="quiet">${one.protocol}</span></td>
                <td>${isDropped(one.verdict) && html`<${Mark} tone="warn" /> dropped: `}${one.verdict.replaceAll("_", " ")}</td>
                <td class="address">${one.server ? labelled(one.server_name, one.server) : "–"}</td>
                <td>${one.device}</td>
                <td class="number" data-head="Bytes">${one.bytes}</td>
              </tr>`,
          )}
        </tbody>
      </table></div>`
    }
  </section>`;
}
