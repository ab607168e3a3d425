// Many connections in a few numbers.

/** @typedef {import("../api").IpvsTableConnection} Connection */
/** @typedef {{name: string, n: number}} Share */

const MOST = 8;

/**
 * How many connections each client, server and state has, the most first.
 * @param {Connection[]} connections
 * @returns {{clients: Share[], servers: Share[], states: Share[]}}
 */
export const census = (connections) => ({
  clients: counted(connections.map((one) => one.client)),
  servers: counted(connections.map((one) => one.server)),
  states: counted(connections.map((one) => one.state)),
});

/** @param {string[]} names */
function counted(names) {
  const all = new Map();
  for (const name of names) all.set(name, (all.get(name) ?? 0) + 1);
  return [...all]
    .map(([name, n]) => ({ name, n }))
    .sort((a, b) => b.n - a.n || (a.name < b.name ? -1 : 1))
    .slice(0, MOST);
}
