// The daemon's answers about its configuration, as the sentences of a preview or a result.

/** @typedef {import("../ordering.js").Sentence} Sentence */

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
  const previews = result === "possible";
  const unchanged = previews ? "No active setting would change." : "No active setting has changed.";
  return [
    active ? { main: `${previews ? "Afterwards" : "Now"}: ${active}.` } : `Generation ${generation}${file ? ` of ${file}` : ""} is active.`,
    ...ofErrors(errors),
    ...(changes.length ? changes : [unchanged]),
    ...faults.map((warning) => ({ warning })),
  ];
}
