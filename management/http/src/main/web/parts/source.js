// The text of the active configuration.
import { useAnswer } from "../answers.js";
import { overview } from "../daemon.js";
import { html } from "../html.js";
import { whole } from "../pure/words.js";
import { Field, useTyped } from "./field.js";

export function Source() {
  const search = useTyped("filter");
  const path = `/api/v1/configuration${search ? `?search=${encodeURIComponent(search)}` : ""}`;
  const { answer, error } = useAnswer(path, { key: `${overview.value?.pid} ${overview.value?.generation}` });
  const text = /** @type {import("../api").ActiveConfiguration | null} */ (answer);
  return html`<section aria-labelledby="source">
    <div class="bar">
      <h2 id="source">Active configuration</h2>
      <${Field} name="filter" label="Search the configuration" hint="Show blocks that contain …" />
    </div>
    ${error && html`<p class="bad">${error.message}</p>`}
    ${text?.lines.length === 0 && html`<p class="quiet">${search ? "No block matches." : "The configuration is empty."}</p>`}
    ${text?.truncated && html`<p class="quiet">These are the first ${whole(text.lines.length)} lines. Search to see other blocks.</p>`}
    ${
      text &&
      text.lines.length > 0 &&
      html`<pre class="card source" tabindex="0" role="region" aria-label="Configuration text">${text.lines.map((line) => {
        const [, keyword, rest] = /^(\s*[A-Za-z]\w*(?= |$))?(.*)$/s.exec(line) ?? [];
        return html`<b class=${/^\w/.test(line) ? "top" : ""}>${keyword}</b>${`${rest}\n`}`;
      })}</pre>`
    }
    <p class="quiet small">Includes and variables are expanded, comments are omitted, and secrets read <code>***</code>.</p>
  </section>`;
}
