// Which director this is, the views, and how old what they show is.
import { away, busy, clock, heardAt, locked, overview, stale } from "../daemon.js";
import { html } from "../html.js";
import { link } from "../pure/place.js";
import { lasting } from "../pure/words.js";
import { expired, leaving, signOut, visitor } from "../session.js";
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
    <div class="banners"><${Away} /><${SignedOut} /></div>`;
}

const Age = () => overview.value && !locked.value && !stale.value && !expired.value && html`<span class="age quiet">up to date</span>`;

/** It stands where nobody overlooks it: all below is history. */
function Away() {
  if (!stale.value || !overview.value || locked.value) return null;
  const { name } = overview.value;
  if (!away.value) {
    return html`<div class="away late" role="alert"><strong>The data below may be out of date:</strong> ${stale.value}.</div>`;
  }
  const seconds = (clock.value - heardAt.value) / 1000;
  return html`<div class="away" role="alert">
    <strong>${busy.value ? `${name} is busy: ${away.value}.` : `${name} does not answer.`}</strong> ${" "}
    <span>The data below is <span class="number" aria-hidden="true">${lasting(seconds)}</span><span class="visually-hidden">out of date</span><span aria-hidden="true"> old</span>. This page reconnects automatically.</span>
  </div>`;
}

function SignedOut() {
  if (leaving.value && stale.value) {
    return html`<div class="away late" role="alert">
      <strong>You are signed out in this browser.</strong> The daemon does not answer, so this page ends the session as soon as it is back.
    </div>`;
  }
  if (!expired.value) return null;
  return html`<div class="away late" role="alert">
    <strong>You are no longer signed in:</strong> the token was revoked, the session has expired, or the daemon has restarted.${" "}
    ${!locked.value && html`<button type="button" onClick=${() => (signingIn.value = true)}>Enter a token</button>`}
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
    <button type="button" class="plain" onClick=${signOut}>Sign out</button></span
  >`;
}
