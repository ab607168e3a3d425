// Which director this is, the views, and how old what they show is.
import { away, busy, clock, heardAt, locked, overview, signOut, visitor } from "../daemon.js";
import { html } from "../html.js";
import { link } from "../pure/place.js";
import { lasting } from "../pure/words.js";
import { place } from "../where.js";
import { helping } from "../keys.js";
import { signingIn } from "./sign-in.js";

/** @type {[string, string, string[]][]} */
const VIEWS = [
  ["cluster", "Cluster", ["cluster", "instance"]],
  ["services", "Services", ["services", "service", "server"]],
  ["live", "Live", ["live"]],
  ["configuration", "Configuration", ["configuration"]],
];

export function Header() {
  return html`<header>
      <a class="title" href=${link("cluster")}>${overview.value?.name ?? "sluice"}</a>
      <nav aria-label="Views">
        ${VIEWS.map(
          ([view, title, within]) =>
            html`<a href=${link(view)} aria-current=${within.includes(place.value.view) ? "page" : undefined}>${title}</a>`,
        )}
      </nav>
      <${Age} />
      <${Who} />
      <button type="button" class="plain" aria-label="Help" title="Keyboard shortcuts and legend (?)" onClick=${() => (helping.value = true)}>?</button>
    </header>
    <${Away} />`;
}

function Age() {
  if (!overview.value || locked.value || away.value) return null;
  const seconds = Math.max(0, Math.round((clock.value - heardAt.value) / 1000));
  return html`<span class="age quiet">${seconds < 8 ? "up to date" : `updated ${lasting(seconds)} ago`}</span>`;
}

/** It stands where nobody overlooks it: all below is history. */
function Away() {
  if (!away.value || !overview.value) return null;
  const seconds = (clock.value - heardAt.value) / 1000;
  return html`<div class="away" role="alert">
    <strong>${busy.value ? `${overview.value.name} is busy: ${away.value}.` : `${overview.value.name} does not answer.`}</strong> ${" "}
    <span>The data below is <span class="number" aria-hidden="true">${lasting(seconds)}</span><span class="visually-hidden">out of date</span><span aria-hidden="true"> old</span>. This page reconnects automatically.</span>
  </div>`;
}

function Who() {
  const { name, role } = visitor.value;
  if (role === "none") {
    return locked.value
      ? null
      : html`<button type="button" class="plain" onClick=${() => (signingIn.value = true)}>Sign in</button>`;
  }
  return html`<span class="who"
    ><span class="quiet">${name}${role === "read_only" ? " (read-only)" : ""}</span>
    <button type="button" class="plain" onClick=${() => void signOut()}>Sign out</button></span
  >`;
}
