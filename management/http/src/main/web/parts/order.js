// An order asks once, says what it will do, and shows the daemon's answer.
import { signal } from "@preact/signals";
import { useEffect, useState } from "preact/hooks";
import { look, orders } from "../daemon.js";
import { html } from "../html.js";
import { count } from "../pure/words.js";
import { Command } from "./copy.js";
import { Dialog } from "./dialog.js";
import { Mark } from "./marks.js";

/**
 * @typedef {{seconds: number, then: "keep" | "reset", weight: number | undefined, local: boolean}} Options
 * seconds: a drain's deadline, 0 for none; weight: undefined while the field has no valid number
 *
 * @typedef {string | {warning: string}} Sentence
 *
 * @typedef {{
 *   title: string, drains?: {left: number}, weight?: number, shared?: boolean, command: (options: Options) => string,
 *   plan: (options: Options) => Promise<Sentence[]>, carryOut: (options: Options) => Promise<Sentence[]>
 * }} Proposal
 * command: the same for a terminal; left: open connections; weight: the present one, if it is to be
 *     changed; shared: whether it reaches other directors; plan, carryOut: answer with sentences, or fail with one
 */

const proposed = signal(/** @type {Proposal | null} */ (null));

/** @param {Proposal} proposal */
export function propose(proposal) {
  proposed.value = proposal;
}

/** @type {[string, number][]} */
const DEADLINES = [
  ["when the last connection closes", 0],
  ["after 1 minute", 60],
  ["after 10 minutes", 600],
  ["after 1 hour", 3600],
];

/** @typedef {{words: Sentence[], error: string}} Said */

export const OrderDialog = () => proposed.value && html`<${Ask} key=${proposed.value.title} proposal=${proposed.value} />`;

/** @param {{proposal: Proposal}} props */
function Ask({ proposal }) {
  const { title, drains, weight, shared, command, plan, carryOut } = proposal;
  const [options, setOptions] = useState(/** @type {Options} */ ({ seconds: 0, then: "reset", weight, local: false }));
  const [planned, setPlanned] = useState(/** @type {Said | null} */ (null));
  const [done, setDone] = useState(/** @type {Said | null} */ (null));
  const [busy, setBusy] = useState(false);
  useEffect(() => {
    let current = true;
    setPlanned(null);
    if (weight !== undefined && options.weight === undefined) setPlanned({ words: [], error: "Enter a whole number, 0 or higher." });
    else void said(plan(options)).then((words) => current && setPlanned(words));
    return () => {
      current = false;
    };
  }, [options]);
  const close = () => (proposed.value = null);
  const order = async () => {
    setBusy(true);
    setDone(await said(carryOut(options)));
    orders.value++;
    void look();
  };
  if (done) {
    return html`<${Dialog} key="done" title=${done.error ? "Failed" : done.words.some((one) => typeof one !== "string") ? "Done, with warnings" : "Done"} close=${close}>
      <${Words} said=${done} />
      <div class="buttons"><button type="button" class="main" autofocus onClick=${close}>Close</button></div>
    <//>`;
  }
  return html`<${Dialog} title=${title} close=${close}>
    ${drains && html`<${DrainOptions} left=${drains.left} options=${options} set=${setOptions} />`}
    ${weight !== undefined && html`<${WeightField} initial=${weight} set=${(/** @type {number | undefined} */ next) => setOptions({ ...options, weight: next })} />`}
    ${shared && html`<label><input type="checkbox" checked=${options.local} onChange=${() => setOptions({ ...options, local: !options.local })} /> On this director only</label>`}
    <${Words} said=${planned ?? { words: ["…"], error: "" }} />
    <p class="quiet"><${Command} text=${command(options)} /></p>
    <div class="buttons">
      <button type="button" onClick=${close}>Cancel</button>
      <button type="button" class="main" disabled=${busy || !planned || planned.error !== ""} onClick=${order}>
        ${busy ? "…" : title}
      </button>
    </div>
  <//>`;
}

/**
 * @param {Promise<Sentence[]>} answer
 * @returns {Promise<Said>}
 */
const said = (answer) =>
  answer.then(
    (words) => ({ words, error: "" }),
    (error) => ({ words: [], error: error.message }),
  );

/** @param {{initial: number, set: (weight: number | undefined) => void}} props */
function WeightField({ initial, set }) {
  const read = (/** @type {Event} */ event) => {
    const field = /** @type {HTMLInputElement} */ (event.target);
    set(field.validity.valid ? field.valueAsNumber : undefined);
  };
  return html`<label>Weight <input type="number" min="0" step="1" required autofocus defaultValue=${initial} onInput=${read} /></label>`;
}

/** @param {{left: number, options: Options, set: (options: Options) => void}} props */
function DrainOptions({ left, options, set }) {
  const value = (/** @type {Event} */ event) => /** @type {HTMLSelectElement} */ (event.target).value;
  return html`<p>${left ? `The server has ${count(left, "open connection")}.` : "The server has no open connections."}</p>
    <label>
      The drain ends
      <select onChange=${(/** @type {Event} */ event) => set({ ...options, seconds: Number(value(event)) })}>
        ${DEADLINES.map(([text, seconds]) => html`<option value=${seconds}>${text}</option>`)}
      </select>
    </label>
    ${
      options.seconds > 0 &&
      html`<label>
        Remaining connections are then
        <select onChange=${(/** @type {Event} */ event) => set({ ...options, then: /** @type {"keep" | "reset"} */ (value(event)) })}>
          <option value="reset">reset</option>
          <option value="keep">kept</option>
        </select>
      </label>`
    }`;
}

/** @param {{said: Said}} props */
const Words = ({ said: { words, error } }) =>
  html`<div role="status">
    ${error && html`<p class="bad">${error}</p>`}
    <ul class="words">
      ${words.map((one) => (typeof one === "string" ? html`<li>${one}</li>` : html`<li class="caution"><${Mark} tone="warn" /> ${one.warning}</li>`))}
    </ul>
  </div>`;
