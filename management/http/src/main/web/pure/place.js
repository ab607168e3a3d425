// Where the page is: the fragment of its address, as #/services?filter=down&open=192.0.2.10:80/tcp

/** @typedef {{view: string, name: string, query: Record<string, string>}} Place */

const VIEWS = ["cluster", "services", "service", "server", "instance", "live", "configuration"];

/**
 * @param {string} fragment with its "#"
 * @returns {Place}
 */
export function read(fragment) {
  const text = fragment.replace(/^#\/?/, "");
  const mark = text.indexOf("?");
  const path = mark < 0 ? text : text.slice(0, mark);
  const slash = path.indexOf("/");
  const view = slash < 0 ? path : path.slice(0, slash);
  return {
    view: VIEWS.includes(view) ? view : "cluster",
    name: slash < 0 ? "" : decoded(path.slice(slash + 1)),
    query: Object.fromEntries(new URLSearchParams(mark < 0 ? "" : text.slice(mark + 1))),
  };
}

/** @param {string} text */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * The fragment of a place; empty values are left out.
 * @param {string} view
 * @param {string} [name]
 * @param {Record<string, string>} [query]
 */
export function link(view, name = "", query = {}) {
  const words = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== ""));
  const tail = words.size ? `?${words}` : "";
  return `#/${view}${name ? `/${encodeURIComponent(name)}` : ""}${tail}`;
}
