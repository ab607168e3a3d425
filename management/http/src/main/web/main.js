// The page: one view at a time, under what needs a human.
import { render } from "preact";
import { away, busy, locked, overview, stale, start } from "./daemon.js";
import { html } from "./html.js";
import { startKeys } from "./keys.js";
import { Header } from "./parts/header.js";
import { Help } from "./parts/help.js";
import { OrderDialog } from "./parts/order.js";
import { Said } from "./parts/said.js";
import { SignIn, SignInDialog } from "./parts/sign-in.js";
import { Warnings } from "./parts/warnings.js";
import { Cluster } from "./views/cluster.js";
import { Configuration } from "./views/configuration.js";
import { Instance } from "./views/instance.js";
import { Live } from "./views/live.js";
import { Server, Service } from "./views/service.js";
import { Services } from "./views/services.js";
import { place } from "./where.js";

/** @type {Record<string, () => unknown>} */
const VIEWS = {
  cluster: Cluster,
  services: Services,
  service: Service,
  server: Server,
  instance: Instance,
  live: Live,
  configuration: Configuration,
};

function Page() {
  const View = VIEWS[place.value.view] ?? Cluster;
  return html`<a class="skip" href="#main" onClick=${skip}>Skip to the content</a>
    <${Header} />
    ${!locked.value && html`<${Warnings} />`}
    <main id="main" tabindex="-1" class=${stale.value && overview.value && !locked.value ? "stale" : ""}>
      ${locked.value ? html`<${SignIn} />` : overview.value ? html`<${View} />` : html`<${Nothing} />`}
    </main>
    <${Said} />
    <${Help} />
    <${SignInDialog} />
    <${OrderDialog} />`;
}

/** Until the first answer. */
function Nothing() {
  return html`<div class="empty">
    ${
      busy.value
        ? html`<h1>The daemon is busy</h1>
            <p>${away.value}. This page retries automatically.</p>`
        : away.value
        ? html`<h1>No answer from the daemon</h1>
            <p>This page retries every two seconds.</p>
            <p>On the director, <code>systemctl status sluice</code> shows whether it is running.</p>`
        : html`<p>Loading …</p>`
    }
  </div>`;
}

/** The fragment is the page's own, so no link can do this. */
function skip(/** @type {Event} */ event) {
  event.preventDefault();
  document.getElementById("main")?.focus();
}

start();
startKeys();
render(html`<${Page} />`, document.body);
