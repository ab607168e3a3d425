// The one dialog for orders: it asks once, says what will happen, and shows the daemon's answer.
import { useLayoutEffect, useRef } from "preact/hooks";
import { html } from "../html.js";
import { close, confirm, order, showPreview } from "../ordering.js";
import { count } from "../pure/words.js";
import { mayRead } from "../session.js";
import { Command } from "./copy.js";
import { Dialog } from "./dialog.js";
import { Locked } from "./locked.js";
import { Mark } from "./marks.js";

/** @typedef {import("../ordering.js").Options} Options */
/** @typedef {import("../ordering.js").Order} Order */
/** @typedef {import("../ordering.js").Sentence} Sentence */

/** @type {[string, number][]} */
const DEADLINES = [
  ["until they close", 0],
  ["at most 1 minute", 60],
  ["at most 10 minutes", 600],
  ["at most 1 hour", 3600],
];

export const OrderDialog = () => order.value && !order.value.hidden && html`<${Ask} ...${order.value} />`;

/**
 * What the dialog says at each stage, and what its main button does.
 * @param {Order} order
 * @returns {{heading?: string, note?: string, button: string, run?: () => unknown}}
 */
function describe({ proposal, options, stage, words }) {
  switch (stage) {
    case "invalid":
      return { button: proposal.title };
    case "asking":
      return { note: "Asking the daemon …", button: proposal.title };
    case "ready":
      return { button: proposal.title, run: confirm };
    case "refused":
      return { button: "Check again", run: () => showPreview(proposal, options) };
    case "sending":
      return { note: "The order was sent, and cannot be canceled. If you close this dialog, it returns with the result.", button: "Waiting …" };
    case "unknown":
      return { heading: "Result unknown", note: `“${proposal.title}” may have been applied. This page is finding out. If you close this dialog, it returns with the result.`, button: "Send again" };
    case "missing":
      return { heading: "Not applied", note: "The order has not reached the daemon. It would do this:", button: "Send again", run: confirm };
    case "unconfirmed":
      return { heading: "Not confirmed", note: `“${proposal.title}” may have been applied. Read the events before you repeat it.`, button: "Close", run: close };
    case "failed":
      return { heading: "Failed", button: "Close", run: close };
    case "done":
      return { heading: (proposal.done ?? "Done") + (words.some((one) => typeof one !== "string" && "warning" in one) ? ", with warnings" : ""), button: "Close", run: close };
  }
}

/** @param {Order} now */
function Ask(now) {
  const { proposal, options, stage, words, conflict } = now;
  const { heading = proposal.title, note, button, run } = describe(now);
  const previews = ["invalid", "asking", "ready", "refused"].includes(stage);
  const form = useRef(/** @type {HTMLFormElement | null} */ (null));
  const focus = (/** @type {string} */ selector) => /** @type {HTMLElement | null | undefined} */ (form.current?.querySelector(selector))?.focus();
  // After a surprise, a second Enter must not confirm what nobody has read.
  const surprised = Boolean(conflict) || stage === "missing";
  useLayoutEffect(() => focus(surprised ? ".dismiss" : "[autofocus]"), [previews || stage, surprised]);
  const submit = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    run?.();
  };
  const set = (/** @type {Partial<Options>} */ changed) => showPreview(proposal, { ...options, ...changed }, conflict);
  return html`<${Dialog} title=${heading} close=${close}>
    <form ref=${form} novalidate onSubmit=${submit}>
      ${previews && html`<${Fields} proposal=${proposal} options=${options} set=${set} />`}
      <div role="status">
        <${Words}
          words=${[
            ...(conflict ? [{ warning: `Nothing was applied: ${conflict}.` }, "This is the new preview:"] : []),
            ...(note ? [note] : []),
            ...words,
            ...(previews || stage === "done" ? proposal.scope(options) : []),
          ]}
        />
      </div>
      ${!mayRead.value && run !== close && html`<${Locked} what="the daemon's answer" />`}
      ${previews && html`<p class="quiet"><${Command} text=${proposal.command(options)} /></p>`}
      <div class="buttons">
        ${run !== close && html`<button type="button" class="dismiss" onClick=${close}>${previews ? "Cancel" : "Close"}</button>`}
        <button class="main" autofocus aria-disabled=${!run}>${button}</button>
      </div>
    </form>
  <//>`;
}

/** @param {Pick<Order, "proposal" | "options"> & {set: (changed: Partial<Options>) => void}} props */
function Fields({ proposal: { drains, weight, shared }, options, set }) {
  const read = (/** @type {Event} */ event) => {
    const field = /** @type {HTMLInputElement} */ (event.target);
    set({ weight: field.validity.valid ? field.valueAsNumber : undefined });
  };
  const initial = useRef(options.weight).current;
  return html`${drains && html`<${DrainOptions} left=${drains.left} options=${options} set=${set} />`}
    ${weight !== undefined && html`<label>Weight <input type="number" min="0" step="1" required autofocus defaultValue=${initial} onInput=${read} /></label>`}
    ${shared && html`<label><input type="checkbox" checked=${options.local} onChange=${() => set({ local: !options.local })} /> On this director only</label>`}`;
}

/** @param {{left: number, options: Options, set: (changed: Partial<Options>) => void}} props */
function DrainOptions({ left, options, set }) {
  const value = (/** @type {Event} */ event) => /** @type {HTMLSelectElement} */ (event.target).value;
  return html`<p>The server has ${left ? count(left, "open connection") : "no open connections"}. It stays drained until you undrain it.</p>
    <label>
      Open connections may last
      <select value=${options.seconds} onChange=${(/** @type {Event} */ event) => set({ seconds: Number(value(event)) })}>
        ${DEADLINES.map(([text, seconds]) => html`<option value=${seconds}>${text}</option>`)}
      </select>
    </label>
    ${
      options.seconds > 0 &&
      html`<label>
        Remaining connections are then
        <select value=${options.remaining} onChange=${(/** @type {Event} */ event) => set({ remaining: /** @type {"keep" | "reset"} */ (value(event)) })}>
          <option value="reset">reset</option>
          <option value="keep">kept</option>
        </select>
      </label>`
    }`;
}

/** @param {{words: Sentence[]}} props */
export const Words = ({ words }) =>
  html`<ul class="words">
    ${words.map((one) => {
      if (typeof one === "string") return html`<li>${one}</li>`;
      if ("main" in one) return html`<li><strong>${one.main}</strong></li>`;
      return "error" in one ? html`<li class="bad">${one.error}</li>` : html`<li class="caution"><${Mark} tone="warn" /> ${one.warning}</li>`;
    })}
  </ul>`;
