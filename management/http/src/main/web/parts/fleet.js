// The table of all directors in the Cluster view.
import { html } from "../html.js";
import { short } from "../pure/words.js";

/** @typedef {import("../api").ClusterReport} ClusterReport */

const COLUMNS = ["State", "Version", "Revision"];

/** @param {{cluster: ClusterReport}} props */
export function Fleet({ cluster: { directors, sites } }) {
  const of = (/** @type {string | null} */ site) => directors.filter((one) => one.site === site);
  return html`<section aria-labelledby="fleet" data-copy="sluice get directors">
    <h2 id="fleet">All directors</h2>
    <table class="plain-table">
      <thead>
        <tr>
          <th scope="col">Director</th>
          ${COLUMNS.map((name) => html`<th scope="col">${name}</th>`)}
          <th scope="col" class="number">Served/s</th>
          <th scope="col" class="number">Failed/s</th>
          <th scope="col">Reason</th>
        </tr>
      </thead>
      <tbody>
        ${of(null).map(row)}
        ${sites.flatMap(({ name, clients }) => [
          html`<tr key=${`site ${name}`}><td colspan="4"><strong>Site ${name}</strong></td>${rates(clients)}<td></td></tr>`,
          ...of(name).map(row),
        ])}
      </tbody>
    </table>
  </section>`;
}

/** @param {ClusterReport["directors"][number]} director */
const row = ({ name, state, reason, version, revision, clients }) =>
  html`<tr key=${name}>
    <td class="address">${name}</td>
    ${[state, version, revision].map((value, index) => html`<td data-head=${COLUMNS[index]}>${value ?? "–"}</td>`)}
    ${rates(clients)}
    <td>${reason}</td>
  </tr>`;

/** @param {ClusterReport["sites"][number]["clients"]} clients */
function rates(clients) {
  const served = clients && short(clients.served_per_second + clients.unverified_per_second) + (clients.unverified_per_second ? "?" : "");
  return html`<td class="number" data-head="Served/s">${served ?? "–"}</td>
    <td class="number" data-head="Failed/s">${clients ? short(clients.failed_per_second) : "–"}</td>`;
}
