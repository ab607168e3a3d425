// What stands where a token is needed.
import { html } from "../html.js";
import { signingIn } from "./sign-in.js";

/** @param {{what: string}} props */
export const Locked = ({ what }) =>
  html`<p class="quiet locked">
    <button type="button" onClick=${() => (signingIn.value = true)}>Sign in</button> <span>to see ${what}.</span>
  </p>`;
