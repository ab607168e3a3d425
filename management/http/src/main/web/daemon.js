// What the daemon says, asked again and again while somebody looks.
import { batch, computed, effect, signal } from "@preact/signals";
import { ask, doubts, LATE, Refused } from "./fetch.js";
import { pause, rates } from "./pure/rates.js";
import { changed, whole } from "./pure/news.js";
import { troubles } from "./pure/trouble.js";
import { checkSession, leaving, mayRead, startSession } from "./session.js";

/** @typedef {import("./api").Overview} Overview */
/** @typedef {import("./pure/rates.js").Rate} Rate */

const OVERVIEW = "/api/v1/overview";

/** The newest overview; null: none came yet. */
export const overview = signal(/** @type {Overview | null} */ (null));

/** Per service, from the last two overviews. */
export const serviceRates = signal(/** @type {Map<string, Rate>} */ (new Map()));

/** Why the daemon does not answer; empty: it does. */
export const away = signal("");

/** Whether it is there, and says itself that it has no time. */
export const busy = signal(false);

/** Whether it wants to know who asks. */
export const locked = signal(false);

/** Milliseconds, by this machine's clock: when the newest overview came. */
export const heardAt = signal(0);

/** A clock that ticks each second while the page is looked at. */
export const clock = signal(Date.now());

/** Sentences for the screen reader: what is not as before. */
export const news = signal(/** @type {string[]} */ ([]));

/** How many orders this page gave: what is shown is asked for anew after each. */
export const orders = signal(0);

/** When the next overview should be requested. A hidden tab and a sleeping computer miss that time. */
const dueAt = signal(Infinity);

/** Why the data on the page may be old; empty: it is current. */
export const stale = computed(
  () => away.value || doubts.value[0]?.reason || (clock.value - dueAt.value > LATE ? "the page is catching up" : ""),
);

/** The daemon's clock, by which ages are shown. It stops with the answers: nobody knows that a state has lasted. */
export const daemonNow = computed(() => (away.value ? heardAt.value : clock.value) + skew.value);
const skew = signal(0);

/** @type {ReturnType<typeof setTimeout> | undefined} */
let next;
let asking = false;
/** Whether something has changed while an answer was on its way. */
let outdated = false;
/** Milliseconds that the answer before took. */
let tookBefore = 0;

/** Asks for the overview now, and goes on by itself. */
export async function look() {
  clearTimeout(next);
  outdated = asking;
  if (asking || document.hidden) return;
  asking = true;
  const began = performance.now();
  let took = 0;
  // On loopback the overview needs no token, so it does not show that a session has ended.
  const session = checkSession();
  try {
    const answer = /** @type {Overview} */ (await ask(`${OVERVIEW}?since=${overview.value?.edition ?? 0}`));
    took = taken(performance.now() - began);
    take(whole(overview.value, answer));
  } catch (error) {
    batch(() => {
      const status = error instanceof Refused ? error.status : 0;
      if (status === 401) locked.value = true;
      busy.value = status === 503;
      away.value = status === 401 ? "" : /** @type {Error} */ (error).message;
    });
  }
  // One slow answer is chance, as the first one of a daemon that has just begun.
  const rest = pause(Math.min(took, tookBefore));
  tookBefore = took;
  dueAt.value = Date.now() + rest;
  await session;
  asking = false;
  next = setTimeout(look, outdated ? 0 : rest);
}

/**
 * What the daemon had to do with an answer: without what the browser did before it asked.
 * @param {number} waited milliseconds, all in all
 */
function taken(waited) {
  const entry = performance.getEntriesByType("resource").findLast((one) => one.name.includes(OVERVIEW));
  performance.clearResourceTimings();
  const { requestStart = 0, responseEnd = 0 } = /** @type {Partial<PerformanceResourceTiming>} */ (entry ?? {});
  return requestStart > 0 && responseEnd > requestStart ? responseEnd - requestStart : waited;
}

/** @param {Overview} answer */
function take(answer) {
  const before = overview.value;
  const at = Date.parse(answer.at);
  batch(() => {
    serviceRates.value = rates(
      before && before.started_at === answer.started_at
        ? { at: Date.parse(before.at), things: before.services }
        : null,
      { at, things: answer.services },
      (service) => service.name,
    );
    if (before) {
      const sentences = changed(before, answer);
      if (sentences.length) news.value = sentences;
    }
    overview.value = answer;
    heardAt.value = Date.now();
    clock.value = Date.now();
    skew.value = at - Date.now();
    away.value = "";
    busy.value = false;
    locked.value = leaving.value;
  });
}

export function start() {
  startSession();
  // Only the daemon knows whether the overview is public, so a sign-out hides it until the daemon has answered.
  effect(() => {
    if (leaving.value) locked.value = true;
  });
  // This asks at the start, and whenever the daemon may answer otherwise than before.
  computed(() => `${leaving.value} ${mayRead.value}`).subscribe(() => void look());
  document.addEventListener("visibilitychange", () => void look());
  /** @type {ReturnType<typeof setInterval> | undefined} */
  let ticking;
  const tick = () => (clock.value = Date.now());
  const mind = () => {
    clearInterval(ticking);
    tick();
    if (!document.hidden) ticking = setInterval(tick, 1000);
  };
  document.addEventListener("visibilitychange", mind);
  mind();
  // A tab in the background says that something is wrong.
  effect(() => {
    const now = locked.value ? null : overview.value;
    const wrong = away.value ? "offline" : now && troubles(now).length;
    document.title = `${wrong ? `(${wrong}) ` : ""}${now ? `${now.name} · ` : ""}sluice`;
  });
}
