// The daemon's answers about its configuration, as the sentences of a preview or a result.

/** @typedef {import("../ordering.js").Sentence} Sentence */

/** An event's cause lists so many changes, and counts the rest: see ReloadAnswer.summarize. */
const LISTED = 5;

/** @param {string[] | null} errors */
const ofErrors = (errors) => (errors ?? []).map((text) => ({ warning: `New error: ${text}` }));

/**
 * What a reload would do.
 * @param {import("../api").DiffAnswer} diff
 * @returns {Sentence[]}
 */
export const ofDiff = ({ refused, changes, overridden, new_errors: errors }) => [
  ...(refused ? [{ error: `The daemon would refuse the file: ${refused}` }] : []),
  ...ofErrors(errors),
  ...(changes.length || refused ? changes : ["No active setting would change."]),
  ...overridden,
];

/**
 * What a reload or a rollback has done, or would do.
 * @param {import("../api").ReloadAnswer} answer
 * @returns {Sentence[]}
 */
export function ofReload({ result, generation, config_file: file, changes, file_faults: faults, new_errors: errors, active }) {
  const unchanged = result === "possible" ? "No active setting would change." : "No active setting has changed.";
  const summary = active ?? `Generation ${generation}${file ? ` of ${file}` : ""} is active.`;
  return [
    // Whoever rolls back expects a change.
    active && changes.length === 0 ? { warning: summary } : summary,
    ...ofErrors(errors),
    ...(changes.length ? changes : [unchanged]),
    ...faults.map((warning) => ({ warning })),
  ];
}

/**
 * The event that reports exactly these changes, as a result; null if there is none.
 * @param {string[]} changes of a preview
 * @param {import("../api").Event[]} events since that preview
 * @returns {Sentence[] | null}
 */
export function evidenceOf(changes, events) {
  const more = changes.length > LISTED ? ` and ${changes.length - LISTED} more` : "";
  const summary = changes.length ? changes.slice(0, LISTED).join(", ") + more : "nothing changed";
  const found = events.find(({ type, cause }) => ["services_changed", "configuration_accepted"].includes(type) && cause === summary);
  const faults = events.filter(({ type }) => type === "configuration_halfway");
  return found ? [`The daemon's log says: ${found.text}`, ...faults.map(({ text }) => ({ warning: text }))] : null;
}
