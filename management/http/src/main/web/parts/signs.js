// Signs that clients are not served although checks pass.
import { html } from "../html.js";
import { Command } from "./copy.js";
import { Mark } from "./marks.js";

/** @param {{signs: import("../api").Symptom[]}} props */
export const Signs = ({ signs }) =>
  signs.length > 0 &&
  html`<ul class="signs">
    ${signs.map(
      (sign) =>
        html`<li>
          <${Mark} tone="bad" />
          <div>
            <p><strong>${sign.fact}</strong></p>
            ${sign.likely && html`<p>Likely cause: ${sign.likely}</p>`}
            ${sign.proof && html`<p class="quiet">To confirm: <${Command} text=${sign.proof} /></p>`}
            ${sign.remedy && html`<p class="quiet">Fix: <${Command} text=${sign.remedy} /></p>`}
            ${sign.otherwise && html`<p class="quiet">Or: ${sign.otherwise}</p>`}
          </div>
        </li>`,
    )}
  </ul>`;
