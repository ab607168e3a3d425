// How the services of the other directors differ from this one's.
import { useAnswer } from "../answers.js";
import { overview } from "../daemon.js";
import { html } from "../html.js";
import { Copy } from "./copy.js";
import { State } from "./marks.js";
import { Subject } from "./subject.js";

/** @typedef {import("../api").DriftAnswerPeer} PeerDrift */

export function Drift() {
  const { name, generation, directors } = /** @type {import("../api").Overview} */ (overview.value);
  const peers = directors.map(({ state }) => `${state?.services} ${state?.drifted}`);
  const { answer, error, again } = useAnswer(directors.length > 1 ? "/api/v1/drift" : null, { key: [generation, ...peers].join() });
  if (directors.length === 1) return null;
  return html`<section aria-labelledby="drift">
    <div class="bar">
      <h2 id="drift">Drift between directors<${Copy} text="sluice diff --peer" /></h2>
      <button type="button" onClick=${again}>Compare again</button>
    </div>
    ${error && html`<p class="bad">${error.message}</p>`}
    ${/** @type {{peers: PeerDrift[]} | null} */ (answer)?.peers.map((peer) => html`<${Peer} key=${peer.address} here=${name} peer=${peer} />`)}
  </section>`;
}

/** @param {{here: string, peer: PeerDrift}} props */
function Peer({ here, peer }) {
  const name = peer.name ?? peer.address;
  if (peer.result === "same") return html`<p><${State} tone="ok" word=${`${name} has the same services`} /> <span class="quiet">${peer.reason}</span></p>`;
  if (peer.result !== "different") return html`<p><${State} tone="off" word=${`${name} was not compared`} /> <span class="quiet">${peer.reason}</span></p>`;
  return html`<p><${State} tone="warn" word=${`${name} differs`} /></p>
    <table class="plain-table">
      <thead>
        <tr><th scope="col">Server or service</th><th scope="col">Setting</th><th scope="col">On ${here}</th><th scope="col">On ${name}</th></tr>
      </thead>
      <tbody>
        ${peer.differences.map(
          (one) =>
            html`<tr>
              <td class="address"><${Subject} service=${one.service} real=${one.real} rows=${peer.differences.length} /></td>
              <td>${one.setting}</td>
              <td data-head=${`On ${here}`}>${one.here ?? "not set"}</td>
              <td data-head=${`On ${name}`}>${one.there ?? "not set"}</td>
            </tr>`,
        )}
      </tbody>
    </table>
    ${peer.more && html`<p class="quiet">There are more differences than these.</p>`}`;
}
