// Everything shown can be copied as the command or the API call that gives it.
import { signal } from "@preact/signals";
import { html } from "../html.js";

/** What was copied last; empty: a while ago. */
export const copied = signal("");

/** @type {ReturnType<typeof setTimeout> | undefined} */
let forgetting;

/** @param {string} text */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    copied.value = `Copied: ${text}`;
  } catch {
    // Without the right to, people can still mark the text.
    copied.value = `The browser blocked copying: ${text}`;
  }
  clearTimeout(forgetting);
  forgetting = setTimeout(() => (copied.value = ""), 4000);
}

/** The command that gives what the pointer or the focus is on; empty: none is known. */
export function meant() {
  const pointed = [...document.querySelectorAll(":hover")].at(-1);
  for (const element of [pointed, document.activeElement]) {
    const found = element?.closest("[data-copy]");
    if (found instanceof HTMLElement) return found.dataset.copy ?? "";
  }
  return "";
}

/** @param {{text: string, what?: string}} props */
export function Copy({ text, what = text }) {
  return html`<button
    class="copy"
    type="button"
    title=${`Copy: ${text}`}
    aria-label=${`Copy ${what}`}
    onClick=${(/** @type {Event} */ event) => {
      event.stopPropagation();
      void copy(text);
    }}
  >
    <svg viewBox="0 0 16 16" aria-hidden="true"><path d="M5.5 5.5h8v8h-8zM10.5 5.5v-3h-8v8h3" /></svg>
  </button>`;
}

/**
 * A command to paste into a shell.
 * @param {{text: string}} props
 */
export const Command = ({ text }) =>
  html`<span class="command"><code>${text}</code><${Copy} text=${text} /></span>`;

/**
 * The API call for a path, as a command.
 * @param {string} path
 */
export const call = (path) =>
  `curl -H "Authorization: Bearer $TOKEN" '${location.origin}${path.replaceAll("'", "%27")}'`;
