// What happens in the daemon, as it happens. Of all open tabs one listens and tells the others.
import { effect, signal } from "@preact/signals";
import { open } from "./fetch.js";
import { messages } from "./pure/stream.js";
import { mayRead } from "./session.js";

/** @typedef {import("./api").Event} Event */

const MOST = 1000;
const PAUSE = 3000;

/** The daemon sends something every 15 seconds. A stream that stays silent for longer is broken. */
const SILENCE = 20_000;

/** The newest ones, the newest last. */
export const events = signal(/** @type {Event[]} */ ([]));

/** Whether some tab hears them now; null: the first attempt is under way. */
export const hears = signal(/** @type {boolean | null} */ (null));

/** How many the daemon no longer had when we asked. */
export const missed = signal(0);

const tabs = new BroadcastChannel("sluice-events");
let listens = false;
let started = false;

/** Begins, with the first view that wants events. */
export function startEvents() {
  if (started) return;
  started = true;
  tabs.onmessage = ({ data }) => {
    if (data.asks) {
      if (listens) tell(events.value);
    } else if (mayRead.value) {
      hears.value = data.hears;
      if (data.events) take(data.events);
    }
  };
  /** @type {AbortController | null} */
  let stop = null;
  effect(() => {
    stop?.abort();
    stop = null;
    events.value = [];
    hears.value = null;
    if (!mayRead.value) return;
    stop = new AbortController();
    tabs.postMessage({ asks: true });
    void queue(stop.signal);
  });
}

/**
 * Waits until no other tab listens, then does.
 * @param {AbortSignal} stop
 */
async function queue(stop) {
  const turn = async () => {
    listens = true;
    while (!stop.aborted) {
      try {
        await listen(stop);
      } catch {
        // The daemon is away, or ended the stream: both pass.
      }
      if (stop.aborted) break;
      hears.value = false;
      tell();
      await new Promise((wake) => setTimeout(wake, PAUSE));
    }
    listens = false;
  };
  try {
    // Only pages by TLS and on loopback have locks; others listen for themselves.
    if (navigator.locks) await navigator.locks.request("sluice-events", { signal: stop }, turn);
    else await turn();
  } catch {
    // It was told to stop while it waited.
  }
}

/** @param {AbortSignal} stop */
async function listen(stop) {
  const last = events.value.at(-1)?.id ?? 0;
  const silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), SILENCE);
  const response = await open(`/api/v1/events?since=${last}`, {
    headers: { Accept: "text/event-stream" },
    signal: AbortSignal.any([stop, silence.signal]),
  });
  if (!response.body) return;
  hears.value = true;
  tell();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let text = "";
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    clearTimeout(timer);
    timer = setTimeout(() => silence.abort(), SILENCE);
    const { messages: whole, rest } = messages(text + value);
    text = rest;
    const news = [];
    for (const { event, data } of whole) {
      if (event === "missed") missed.value = JSON.parse(data).missed;
      else news.push(JSON.parse(data));
    }
    if (news.length) {
      take(news);
      tell(news);
    }
  }
}

/** @param {Event[]} [news] */
const tell = (news) => tabs.postMessage({ hears: hears.value, events: news });

/** @param {Event[]} news */
function take(news) {
  const last = events.value.at(-1)?.id ?? 0;
  // The forwarding tables change with every other event, and add nothing to it.
  const fresh = news.filter((one) => one.id > last && one.type !== "plane_changed");
  if (fresh.length) events.value = [...events.value, ...fresh].slice(-MOST);
}
