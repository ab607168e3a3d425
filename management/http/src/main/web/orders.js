// What an administrator may order, each with the words that say what it will do.
import { ask, overview } from "./daemon.js";
import { propose } from "./parts/order.js";
import { scopeOf } from "./pure/peers.js";
import { quoted } from "./pure/words.js";

/** @typedef {import("./api").ServiceChange} Change */
/** @typedef {import("./parts/order.js").Options} Options */
/** @typedef {{service: string, real: string, label: string, weight: number, connections: number}} Server */

/**
 * Takes a server out of service, or brings it back.
 * @param {"drain" | "maintenance" | "undrain"} operation
 * @param {Server} server
 */
export function changeServer(operation, { service, real, label, connections }) {
  const titles = { drain: `Drain ${label}`, undrain: `Undrain ${label}`, maintenance: `Put ${label} into maintenance` };
  proposeChange(
    { title: titles[operation], drains: operation === "drain" ? { left: connections } : undefined },
    ({ seconds, then }) =>
      `sluice ${operation} real ${quoted(real)} --service ${quoted(service)}` +
      (seconds ? ` --deadline ${seconds}s --then ${then}` : ""),
    ({ seconds, then }) => (seconds ? { operation, service, real, deadline_seconds: seconds, then } : { operation, service, real }),
  );
}

/** @param {Server} server */
export function changeWeight({ service, real, label, weight }) {
  proposeChange(
    { title: `Set the weight of ${label}`, weight },
    (options) => `sluice set real ${quoted(real)} weight ${options.weight ?? "N"} --service ${quoted(service)}`,
    (options) => ({ operation: "set", service, real, weight: options.weight }),
  );
}

/**
 * Proposes a runtime override: a dry run first, and the other directors' results afterwards.
 * @param {Pick<import("./parts/order.js").Proposal, "title" | "drains" | "weight">} dialog
 * @param {(options: Options) => string} command
 * @param {(options: Options) => Change} change
 */
function proposeChange(dialog, command, change) {
  const now = /** @type {import("./api").Overview} */ (overview.value);
  let previewed = now.generation;
  propose({
    ...dialog,
    shared: now.shares_changes && now.directors.length > 1,
    command: (options) => command(options) + (options.local ? " --local" : ""),
    plan: async (options) => {
      const answer = await send(change(options), options, null);
      previewed = answer.generation;
      return [...sentences(answer), ...scopeOf(now, options.local)];
    },
    carryOut: async (options) => {
      const answer = await send(change(options), options, previewed);
      return [...sentences(answer), ...(answer.peers ? [] : scopeOf(now, options.local))];
    },
  });
}

/**
 * @param {Change} change
 * @param {Options} options
 * @param {number | null} previewed the generation that the dry run saw; null: this is the dry run
 * @returns {Promise<import("./api").ServiceChangesAnswer>}
 */
const send = (change, { local }, previewed) =>
  ask(`/api/v1/changes${previewed === null ? "?dry_run=1" : ""}`, {
    method: "POST",
    body: local ? { changes: [change], local } : { changes: [change] },
    // Nobody else may have changed anything since the person looked.
    headers: previewed === null ? {} : { "If-Match": `"${previewed}"` },
  });

/**
 * @param {import("./api").ServiceChangesAnswer} answer
 * @returns {import("./parts/order.js").Sentence[]}
 */
function sentences({ changes, note, peers }) {
  const applied = (peers ?? []).filter((peer) => peer.state === "applied").map((peer) => peer.name ?? peer.address);
  return [
    ...(changes.length ? changes : ["Nothing changes: it is already in this state."]),
    ...(applied.length ? [`Also active on ${applied.join(", ")}.`] : []),
    // The note names the peers that were not reached, and warns about the last healthy server.
    ...(note ? note.split("\n").map((warning) => ({ warning })) : []),
  ];
}

/**
 * The connections that a switchover would break. A refusal is shown when the switchover is requested.
 * @param {string} instance
 * @returns {Promise<import("./parts/order.js").Sentence[]>}
 */
async function breaking(instance) {
  try {
    const { connections } = await ask("/api/v1/switchover?dry_run=1", { method: "POST", body: { instance } });
    return connections ? [{ warning: connections }] : [];
  } catch {
    return [];
  }
}

/** @param {string} instance */
export function switchOver(instance) {
  propose({
    title: `Switch over ${instance}`,
    command: () => `sluice switchover ${quoted(instance)}`,
    plan: async () => [
      `Another director becomes MASTER of ${instance} and takes over its addresses as soon as it is ready.`,
      `This director does not preempt it until you run 'sluice switchover ${quoted(instance)} --back'.`,
      ...(await breaking(instance)),
    ],
    carryOut: async () => {
      const answer = await ask("/api/v1/switchover", { method: "POST", body: { instance } });
      const { master, took_ms: took, reason, connections } = answer;
      return [
        reason ?? `${master ?? "Another director"} is MASTER${took == null ? "" : ` after ${Math.round(took)} ms`}.`,
        ...(connections ? [connections] : []),
      ];
    },
  });
}

/**
 * Ends what a switchover left behind.
 * @param {string} instance
 */
export function standForward(instance) {
  propose({
    title: `End the drain of ${instance}`,
    command: () => `sluice switchover ${quoted(instance)} --back`,
    plan: async () => [`If it has the higher priority, this director becomes MASTER of ${instance} again.`],
    carryOut: async () => {
      const { reason } = await ask("/api/v1/switchover", { method: "POST", body: { instance, back: true } });
      return [reason ?? "This director may preempt again."];
    },
  });
}

/** Reads the configuration file again. */
export function reload() {
  propose({
    title: "Reload",
    command: () => "sluice reload",
    plan: async () => {
      const { changes, overridden, refused } = /** @type {import("./api").DiffAnswer} */ (await ask("/api/v1/diff"));
      if (refused) throw new Error(refused);
      return [...(changes.length ? changes : ["The file matches the active configuration: nothing changes."]), ...overridden];
    },
    carryOut: async () => told(await ask("/api/v1/reload", { method: "POST" })),
  });
}

/** Brings the configuration before the present one back. */
export function rollBack() {
  propose({
    title: "Roll back",
    command: () => "sluice rollback",
    plan: async () => [
      "If a configuration is on trial, the trial ends and the previous configuration becomes active.",
      `Otherwise the previous file is restored, and the current one is saved as ${overview.value?.config_file ?? "FILE"}.previous.`,
      "If the file was edited since the last reload, it is first restored to the active configuration.",
      "A second rollback returns to the newer configuration.",
    ],
    carryOut: async () => told(await ask("/api/v1/rollback", { method: "POST" })),
  });
}

/** @param {import("./api").ReloadAnswer} answer */
const told = ({ generation, config_file: file, changes, file_faults: faults }) => [
  `Generation ${generation}${file ? ` of ${file}` : ""} is active.`,
  ...(changes.length ? changes : ["Nothing changed."]),
  ...faults,
];

/**
 * Ends what was changed over the file.
 * @param {string | null} service null: the server in all its services
 * @param {string | null} real null: the service as a whole
 */
export function reset(service, real) {
  /** @type {Change} */
  const change = { operation: "reset", ...(service && { service }), ...(real && { real }) };
  const words = real ? ["real", quoted(real), ...(service ? ["--service"] : [])] : ["service"];
  proposeChange(
    { title: "Reset to the configuration file" },
    () => ["sluice reset", ...words, ...(service ? [quoted(service)] : [])].join(" "),
    () => change,
  );
}
