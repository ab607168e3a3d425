// Which server a client would get, and why: for the caller who says that it does not work.
import { useState } from "preact/hooks";
import { ask } from "../fetch.js";
import { html } from "../html.js";
import { link } from "../pure/place.js";
import { labelled, quoted } from "../pure/words.js";
import { Copy } from "./copy.js";

/** @typedef {{served: boolean, server: string | null, server_name?: string | null, explanation: string}} Answer */

/** @param {{service: string}} props */
export function Which({ service }) {
  const [client, setClient] = useState("");
  const [answer, setAnswer] = useState(/** @type {Answer | null} */ (null));
  const [error, setError] = useState("");
  const submit = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    setError("");
    setAnswer(null);
    try {
      setAnswer(await ask(`/api/v1/which?${new URLSearchParams({ client: client.trim(), service })}`));
    } catch (refused) {
      setError(/** @type {Error} */ (refused).message);
    }
  };
  return html`<form class="which" onSubmit=${submit}>
    <label>
      Which server would a client get?
      <input
        required
        placeholder="198.51.100.7"
        spellcheck=${false}
        autocomplete="off"
        value=${client}
        onInput=${(/** @type {InputEvent} */ event) => setClient(/** @type {HTMLInputElement} */ (event.target).value)}
      />
    </label>
    <button>Look up</button>
    <p role="status">
      ${error && html`<span class="bad">${error}</span>`}
      ${answer?.served && answer.server && html`<a class="address" href=${link("server", answer.server)}>${labelled(answer.server_name, answer.server)}</a> `}
      ${answer && html`<span>${answer.explanation}</span><${Copy} text=${`sluice which ${quoted(client.trim())} ${quoted(service)}`} />`}
    </p>
  </form>`;
}
