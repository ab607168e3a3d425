// Fields whose text stands in the address bar, so that it can be sent to a colleague.
import { useEffect, useState } from "preact/hooks";
import { html } from "../html.js";
import { place, setQuery } from "../where.js";

/** Milliseconds after the last keystroke. */
const TYPING_PAUSE = 300;

let wanted = false;

/**
 * The text of a field for a request: half a word would be refused, or cost the daemon a search.
 * @param {string} name
 */
export function useTyped(name) {
  const typed = (place.value.query[name] ?? "").trim();
  const [settled, setSettled] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(setSettled, TYPING_PAUSE, typed);
    return () => clearTimeout(timer);
  }, [typed]);
  return settled;
}

/** Puts the cursor into the view's filter, also into that of a view that is yet to come. */
export function focusFilter() {
  const field = document.getElementById("filter");
  if (field) field.focus();
  else wanted = true;
  return field !== null;
}

/** @param {HTMLElement | null} field */
function appears(field) {
  if (!field || !wanted) return;
  wanted = false;
  field.focus();
}

/**
 * @param {{name: string, label: string, hint?: string, found?: string}} props found: the element that
 *     says what was found
 */
export const Field = ({ name, label, hint = label, found }) =>
  html`<input
    type="search"
    id=${name}
    placeholder=${hint}
    aria-label=${label}
    aria-describedby=${found}
    autocomplete="off"
    spellcheck=${false}
    ref=${name === "filter" ? appears : null}
    value=${place.value.query[name] ?? ""}
    onInput=${(/** @type {InputEvent} */ event) => setQuery({ [name]: /** @type {HTMLInputElement} */ (event.target).value })}
  />`;
