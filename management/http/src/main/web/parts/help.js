// The keys.
import { html } from "../html.js";
import { helping, KEYS } from "../keys.js";
import { Dialog } from "./dialog.js";
import { State } from "./marks.js";

export const Help = () =>
  helping.value &&
  html`<${Dialog} title="Keyboard shortcuts" close=${() => (helping.value = false)}>
    <dl class="keys">
      ${KEYS.map(({ key, text }) => html`<dt><kbd>${key}</kbd></dt><dd>${text}</dd>`)}
      <dt><kbd>↑</kbd> <kbd>↓</kbd></dt>
      <dd>Move between services; <kbd>Enter</kbd> opens one</dd>
      <dt><kbd>Esc</kbd></dt>
      <dd>Go back</dd>
    </dl>
    <h3>Legend</h3>
    <ul class="legend">
      <li><${State} tone="bad" word="down" /> clients are not served, or not as configured</li>
      <li><${State} tone="warn" word="degraded" /> clients are served, but something is wrong</li>
      <li><${State} tone="ok" word="up" /> healthy</li>
      <li><${State} tone="off" word="not checked" /> health unknown, or taken out by an operator</li>
    </ul>
    <div class="buttons"><button type="button" class="main" autofocus onClick=${() => (helping.value = false)}>Close</button></div>
  <//>`;
