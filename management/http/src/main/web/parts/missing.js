// What stands where an object should be.
import { html } from "../html.js";
import { link } from "../pure/place.js";

/** @param {{name: string, error: Error | null}} props */
export const Missing = ({ name, error }) =>
  error
    ? html`<div class="empty">
        <h1>${name}</h1>
        <p>${error.message}</p>
        <p><a href=${link("services")}>All services</a></p>
      </div>`
    : html`<p class="empty quiet">…</p>`;
