// What an administrator may order, each with the words that say what it will do.
import { overview } from "./daemon.js";
import { ask } from "./fetch.js";
import { propose } from "./ordering.js";
import { ofDiff, ofReload } from "./pure/answers.js";
import { nameAt, onlyHere, scopeOf } from "./pure/peers.js";
import { quoted } from "./pure/words.js";

/** @typedef {import("./api").ServiceChange} Change */
/** @typedef {import("./ordering.js").Options} Options */
/** @typedef {import("./ordering.js").Sentence} Sentence */
/** @typedef {{service: string, real: string, label: string, weight: number, connections: number}} Server */

const present = () => /** @type {import("./api").Overview} */ (overview.value);

/**
 * @param {string} route
 * @param {object} body
 */
const dryRun = (route, body) => ask(route, { method: "POST", body: { ...body, dry_run: true } });

/**
 * Takes a server out of service, or brings it back.
 * @param {"drain" | "maintenance" | "undrain"} operation
 * @param {Server} server
 */
export function changeServer(operation, { service, real, label, connections }) {
  const titles = { drain: `Drain ${label}`, undrain: `Undrain ${label}`, maintenance: `Put ${label} into maintenance` };
  proposeChange(
    { title: titles[operation], drains: operation === "drain" ? { left: connections } : undefined },
    ({ seconds, remaining }) =>
      `sluice ${operation} real ${quoted(real)} --service ${quoted(service)}` +
      (seconds ? ` --deadline ${seconds}s --then ${remaining}` : ""),
    // biome-ignore lint/suspicious/noThenProperty: the API names this field, and its value is no function
    ({ seconds, remaining }) => (seconds ? { operation, service, real, deadline_seconds: seconds, then: remaining } : { operation, service, real }),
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
 * @param {Pick<import("./ordering.js").Proposal, "title" | "drains" | "weight">} dialog
 * @param {(options: Options) => string} command
 * @param {(options: Options) => Change} change
 */
function proposeChange(dialog, command, change) {
  const now = present();
  propose({
    ...dialog,
    shared: now.shares_changes && now.directors.length > 1,
    command: (options) => command(options) + (options.local ? " --local" : ""),
    scope: ({ local }) => scopeOf(present(), local),
    preview: async (options) => {
      const route = "/api/v1/changes";
      const body = { changes: [change(options)], local: options.local || undefined };
      const plan = await dryRun(route, body);
      return { words: sentences(plan), route, body: { ...body, generation: plan.generation }, result: sentences };
    },
  });
}

/**
 * @param {import("./api").ServiceChangesAnswer} answer
 * @returns {Sentence[]}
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
 * Moves an instance to another director, or ends the drain that this has left behind.
 * @param {string} instance
 * @param {boolean} back
 */
export function switchOver(instance, back) {
  const route = "/api/v1/switchover";
  const body = { instance, back };
  /** @param {import("./api").SwitchoverAnswer} answer */
  const remarks = ({ reason, connections }) => [...(reason ? [reason] : []), ...(connections ? [{ warning: connections }] : [])];
  const undo = `This director does not preempt until you run 'sluice switchover ${quoted(instance)} --back'.`;
  propose({
    title: back ? `End the drain of ${instance}` : `Switch over ${instance}`,
    command: () => `sluice switchover ${quoted(instance)}${back ? " --back" : ""}`,
    scope: () => [`This ${back ? "undrains" : "drains"} the instance only on ${present().name}. It changes no director's configuration.`],
    preview: async () => {
      // The answer of a switchover has no generation, and that of the overview may be seconds old.
      const { generation } = await ask("/api/v1/status");
      /** @type {import("./api").SwitchoverAnswer} */
      const plan = await dryRun(route, body);
      const moved = plan.instances.join(", ");
      return {
        words: [
          ...(back
            ? [`If it has the higher priority, this director becomes MASTER of ${moved} again.`]
            : [`${nameAt(present(), plan.successor)} becomes MASTER of ${moved}, and takes over the addresses.`, undo]),
          ...remarks(plan),
        ],
        route,
        body: { ...body, generation },
        result: (/** @type {import("./api").SwitchoverAnswer} */ answer) => {
          const took = answer.took_ms == null ? "" : ` after ${Math.round(answer.took_ms)} ms`;
          const result = back ? "This director may preempt again." : `${nameAt(present(), answer.master)} is MASTER${took}.`;
          return [...(answer.reason ? [] : [result]), ...remarks(answer)];
        },
      };
    },
  });
}

/** Reads the configuration file again. */
export function reload() {
  propose({
    title: "Reload",
    command: () => "sluice reload",
    scope: () => onlyHere(present(), "sluice apply FILE --all"),
    preview: async () => {
      /** @type {import("./api").DiffAnswer} */
      const diff = await ask("/api/v1/diff");
      const route = "/api/v1/reload";
      // Only the dry run also asks the other directors, which can be a reason to refuse the file.
      const refusal = diff.refused ?? (await dryRun(route, {}).then(() => null, (error) => (error.status === 409 ? error.message : Promise.reject(error))));
      return { words: ofDiff({ ...diff, refused: refusal }), route, body: { basis: diff.basis }, result: ofReload };
    },
  });
}

/** Brings the configuration before the present one back, or discards the edits that are not loaded. */
export function rollBack() {
  propose({
    title: "Roll back",
    // "Done" would promise the earlier configuration, also when only edits were discarded.
    done: "Result of the rollback",
    command: () => "sluice rollback",
    scope: () => onlyHere(present(), "sluice rollback --all"),
    preview: async () => {
      const route = "/api/v1/rollback";
      /** @type {import("./api").ReloadAnswer} */
      const plan = await dryRun(route, {});
      return { words: ofReload(plan), route, body: { basis: plan.basis }, result: ofReload };
    },
  });
}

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
