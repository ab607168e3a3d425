// A token opens what not everybody may see or do.
import { signal } from "@preact/signals";
import { useState } from "preact/hooks";
import { html } from "../html.js";
import { signIn } from "../session.js";
import { Command } from "./copy.js";
import { Dialog } from "./dialog.js";

export const signingIn = signal(false);

export const SignInDialog = () =>
  signingIn.value &&
  html`<${Dialog} title="Sign in" close=${() => (signingIn.value = false)}><${Form} /><//>`;

/** The same as a page, where nothing can be seen without. */
export const SignIn = () => html`<div class="empty"><h1>Sign in</h1><${Form} /></div>`;

function Form() {
  const [error, setError] = useState("");
  const submit = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const field = /** @type {HTMLInputElement} */ (/** @type {HTMLFormElement} */ (event.target).elements.namedItem("token"));
    try {
      await signIn(field.value.trim());
      signingIn.value = false;
    } catch (refused) {
      setError(/** @type {Error} */ (refused).message);
      field.select();
    }
  };
  return html`<form onSubmit=${submit}>
    <input type="text" name="user" value="sluice" autocomplete="username" hidden />
    <label>Token <input type="password" name="token" required autofocus autocomplete="current-password" /></label>
    ${error && html`<p class="bad" role="alert">${error}</p>`}
    <div class="buttons"><button class="main">Sign in</button></div>
    <p class="quiet">Create a token on this director, as root. Add <code>--admin</code> to allow changes.</p>
    <${Command} text="sluice token create NAME" />
  </form>`;
}
