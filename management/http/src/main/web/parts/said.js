// What a screen reader says by itself: changes, and what was copied.
import { news } from "../daemon.js";
import { html } from "../html.js";
import { copied } from "./copy.js";

export const Said = () =>
  html`<div class="visually-hidden" aria-live="polite">${news.value.map((text) => html`<p>${text}</p>`)}</div>
    <div class=${copied.value ? "toast" : "toast gone"} role="status">${copied.value}</div>`;
