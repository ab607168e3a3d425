// The place that the address bar names, as a signal.
import { signal } from "@preact/signals";
import { link, read } from "./pure/place.js";

export const place = signal(read(location.hash));

addEventListener("hashchange", () => {
  const { view, name } = place.value;
  place.value = read(location.hash);
  if (place.value.view === view && place.value.name === name) return;
  // Another page for the eyes: it begins at the top, for a screen reader too.
  scrollTo(0, 0);
  document.getElementById("main")?.focus({ preventScroll: true });
});

/**
 * Changes the query of this place, without a step in the browser's history.
 * @param {Record<string, string>} query
 */
export function setQuery(query) {
  const { view, name, query: old } = place.value;
  history.replaceState(null, "", link(view, name, { ...old, ...query }));
  place.value = read(location.hash);
}

/** @param {string} fragment as `link` makes it */
export function go(fragment) {
  location.hash = fragment;
}
