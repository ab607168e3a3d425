// What needs a human, above everything else: the first few alerts, and all of them when somebody asks.
import { useState } from "preact/hooks";
import { away, overview } from "../daemon.js";
import { html } from "../html.js";
import { link } from "../pure/place.js";
import { troubles } from "../pure/trouble.js";
import { command, parted, whole } from "../pure/words.js";
import { Command } from "./copy.js";
import { Mark } from "./marks.js";

const LABEL = "Alerts";
const FIRST = 3;

export function Warnings() {
  const [open, setOpen] = useState(false);
  const now = overview.value;
  if (!now) return null;
  const all = troubles(now);
  if (all.length === 0) {
    // An old answer without alerts says nothing about the present.
    if (away.value) return null;
    return html`<section class="calm" aria-label=${LABEL}><p>No alerts.</p></section>`;
  }
  const more = all.length - FIRST;
  const hides = more > 0 || now.more_warnings || all.some((one) => parted(one.sentence).remedy !== "");
  return html`<section class=${`warnings is-${all[0].tone}`} aria-label=${LABEL}>
    <div class="all">
      ${(open ? all : all.slice(0, FIRST)).map((trouble) => html`<${Warning} trouble=${trouble} open=${open || !hides} />`)}
      ${open && now.more_warnings && html`<p class="quiet">There are more alerts: 'sluice status' lists all of them.</p>`}
    </div>
    ${
      hides &&
      html`<button type="button" class="plain" aria-expanded=${open} onClick=${() => setOpen(!open)}>
        ${open ? "Less" : more > 0 ? `${whole(more)}${now.more_warnings ? "+" : ""} more` : "How to fix"}
      </button>`
    }
  </section>`;
}

/** @param {{trouble: import("../pure/trouble.js").Trouble, open: boolean}} props */
function Warning({ trouble: { sentence, tone, subject, service }, open }) {
  const { fact, remedy } = parted(sentence);
  const words = command(remedy);
  return html`<div class="warning">
    <${Mark} tone=${tone} />
    <div>
      <p class=${open ? "" : "cut"}>${service && html`<a href=${link("service", service)}>${subject}</a>`}${fact.slice(subject.length)}</p>
      ${open && remedy && html`<p class="quiet">${remedy}</p>`}
      ${open && words && html`<${Command} text=${words} />`}
    </div>
  </div>`;
}
