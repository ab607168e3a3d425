// What needs a human, above everything else: the first few alerts, and all of them when somebody asks.
import { useState } from "preact/hooks";
import { daemonNow, overview, stale } from "../daemon.js";
import { html } from "../html.js";
import { lineOf, linkOf, toneOf, troubles } from "../pure/trouble.js";
import { ago, quoted, whole } from "../pure/words.js";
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
    if (stale.value) return null;
    return html`<section class="calm" aria-label=${LABEL}><p>No alerts.</p></section>`;
  }
  const more = all.length - FIRST;
  const partial = now.more_warnings || all.some((one) => one.count > 1);
  return html`<section class=${`warnings is-${toneOf(all[0])}`} aria-label=${LABEL}>
    <div class="all">
      ${(open ? all : all.slice(0, FIRST)).map(
        (trouble) => html`<${Warning} trouble=${trouble} href=${linkOf(trouble.problem.subject, now)} open=${open} />`,
      )}
      ${open && partial && html`<p class="quiet">To list every problem: <${Command} text="sluice status -o wide" /></p>`}
    </div>
    <button type="button" class="plain" aria-expanded=${open} onClick=${() => setOpen(!open)}>
      ${open ? "Less" : more > 0 ? `${whole(more)} more` : "How to fix"}
    </button>
  </section>`;
}

/** @param {{trouble: import("../pure/trouble.js").Trouble, href: string, open: boolean}} props */
function Warning({ trouble, href, open }) {
  const { code, severity, subject, since, remedy } = trouble.problem;
  return html`<div class="warning">
    <${Mark} tone=${toneOf(trouble)} />
    <div>
      <p class=${open ? "" : "cut"}>${trouble.peer && `On ${trouble.peer}: `}${lineOf(trouble)}</p>
      <p class="small">
        <strong>${severity}</strong> · ${code}${since && ` · for ${ago(since, daemonNow.value)}`}
        ${href && html` · <a href=${href}>Show ${subject.kind}</a>`}
      </p>
      ${remedy && (open || severity === "critical") && html`<p class=${open ? "" : "cut"}>Fix: ${remedy}</p>`}
      ${open && html`<${Command} text=${`sluice help ${quoted(code)}`} />`}
    </div>
  </div>`;
}
