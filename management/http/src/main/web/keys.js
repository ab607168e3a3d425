// Keys, and what the help says of them: one list.
import { signal } from "@preact/signals";
import { copy, meant } from "./parts/copy.js";
import { focusFilter } from "./parts/field.js";
import { link } from "./pure/place.js";
import { go, place, setQuery } from "./where.js";

export const helping = signal(false);

/** @type {{key: string, text: string, run: () => void}[]} */
export const KEYS = [
  { key: "/", text: "Filter services, events or the configuration", run: filter },
  { key: "1", text: "Cluster", run: () => go(link("cluster")) },
  { key: "2", text: "Services", run: () => go(link("services")) },
  { key: "3", text: "Live: traffic, events, connections", run: () => go(link("live")) },
  { key: "4", text: "Configuration", run: () => go(link("configuration")) },
  { key: "c", text: "Copy the command for the item under the pointer or focus", run: () => void copyMeant() },
  { key: "?", text: "Show this list", run: () => (helping.value = !helping.value) },
];

function filter() {
  if (!focusFilter()) go(link("services"));
}

function copyMeant() {
  const command = meant();
  if (command) void copy(command);
}

export function startKeys() {
  addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
    const target = /** @type {HTMLElement} */ (event.target);
    const writes = target.matches?.("input, select, textarea");
    if (event.key === "Escape") {
      leave(target, writes);
      return;
    }
    if (writes || document.querySelector("dialog[open]")) return;
    const key = KEYS.find((one) => one.key === event.key);
    if (!key) return;
    event.preventDefault();
    key.run();
  });
}

/**
 * One step back: out of the field, then out of the filter, then out of the object.
 * @param {HTMLElement} target
 * @param {boolean} writes
 */
function leave(target, writes) {
  if (document.querySelector("dialog[open]")) return;
  const { view, query } = place.value;
  if (writes) target.blur();
  else if (query.filter || query.open) setQuery({ filter: "", open: "" });
  else if (["service", "server", "instance"].includes(view)) history.back();
}
