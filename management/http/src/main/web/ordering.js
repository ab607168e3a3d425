// The course of an order: preview, confirmation and result. It outlives its dialog, because a request cannot be called back.
import { effect, signal, untracked } from "@preact/signals";
import { look, orders, overview } from "./daemon.js";
import { leaving } from "./session.js";

/**
 * @typedef {{seconds: number, remaining: "keep" | "reset", weight: number | undefined, local: boolean}} Options
 * seconds: a drain's deadline, 0 for none; remaining: the connections at that deadline;
 *     weight: undefined while the field has no valid number
 *
 * @typedef {string | {warning: string} | {error: string}} Sentence a preview with an error cannot be confirmed
 *
 * @typedef {{words: Sentence[], send: () => Promise<Sentence[]>, verify: () => Promise<Sentence[] | null>}} Preview
 * send: carries out what the words say, or fails; verify: the evidence that this has happened, or null if there is none
 *
 * @typedef {{
 *   title: string, drains?: {left: number}, weight?: number, shared?: boolean, command: (options: Options) => string,
 *   scope: (options: Options) => string[], preview: (options: Options) => Promise<Preview>
 * }} Proposal
 * command: the same for a terminal; left: open connections; weight: the present one, if it is to be
 *     changed; shared: whether it reaches other directors; scope: which directors it changes
 *
 * @typedef {"invalid" | "asking" | "ready" | "refused" | "sending" | "unknown" | "missing" | "done" | "failed"} Stage
 * unknown: the answer was lost; missing: it was lost, and the daemon shows no sign of the order
 *
 * @typedef {{
 *   proposal: Proposal, options: Options, stage: Stage, words: Sentence[], preview?: Preview, conflict?: string, hidden?: boolean
 * }} Order
 * conflict: why the preview has replaced the one that was confirmed; hidden: the dialog was closed while sending
 *
 * @typedef {import("./fetch.js").Refused} Refused
 */

export const order = signal(/** @type {Order | null} */ (null));

/** @param {Proposal} proposal */
export function propose(proposal) {
  const now = order.value;
  if (now?.stage === "sending") order.value = { ...now, hidden: false };
  else void showPreview(proposal, { seconds: 0, remaining: "reset", weight: proposal.weight, local: false });
}

/**
 * @param {Proposal} proposal
 * @param {Options} options
 * @param {string} [conflict]
 */
export async function showPreview(proposal, options, conflict) {
  /** @type {Order} */
  const asking = { proposal, options, conflict, stage: "asking", words: [] };
  if (proposal.weight !== undefined && options.weight === undefined) {
    order.value = { ...asking, stage: "invalid", words: [{ error: "Enter a whole number, 0 or higher." }] };
    return;
  }
  order.value = asking;
  /** @type {Pick<Order, "words" | "preview">} */
  let answer;
  try {
    const preview = await proposal.preview(options);
    answer = { preview, words: preview.words };
  } catch (error) {
    answer = { words: [{ error: /** @type {Error} */ (error).message }] };
  }
  const refused = answer.words.some((one) => typeof one !== "string" && "error" in one);
  if (order.value === asking) order.value = { ...asking, ...answer, stage: refused ? "refused" : "ready" };
}

/** Sends the order that the preview describes. */
export async function confirm() {
  const now = order.value;
  if (!now?.preview || (now.stage !== "ready" && now.stage !== "missing")) return;
  const { proposal, options, preview } = now;
  order.value = { proposal, options, preview, stage: "sending", words: preview.words };
  const result = await preview.send().then(
    (words) => /** @type {const} */ ({ stage: "done", words }),
    (error) => afterFailure(preview, error),
  );
  refresh();
  if (order.value?.preview !== preview) return;
  if ("conflict" in result) void showPreview(proposal, options, result.conflict);
  else order.value = { proposal, options, preview, ...result };
  void findOut();
}

/**
 * @param {Preview} preview
 * @param {Refused} error
 * @returns {Promise<Pick<Order, "stage" | "words"> | {conflict: string}>}
 */
async function afterFailure(preview, { definite, code, message }) {
  if (!definite) return { stage: "unknown", words: [{ warning: `No result has arrived: ${message}.` }] };
  if (code === "incomplete") return { stage: "done", words: [{ warning: message }] };
  // A browser repeats a request whose connection breaks, and the daemon refuses the repetition of an applied order.
  const evidence = await preview.verify().catch(() => null);
  if (code !== "generation_conflict") {
    return evidence ? { stage: "done", words: [...evidence, { warning: message }] } : { stage: "failed", words: [{ error: message }] };
  }
  return evidence ? { stage: "done", words: evidence } : { conflict: message };
}

let verifying = false;

/** Asks what became of an order without an answer. A slow daemon may still apply it, so this repeats. */
async function findOut() {
  const now = order.value;
  if (verifying || !now?.preview || (now.stage !== "unknown" && now.stage !== "missing")) return;
  verifying = true;
  const evidence = await now.preview.verify().catch(() => undefined);
  verifying = false;
  if (order.value !== now) return;
  if (evidence) {
    order.value = { ...now, stage: "done", words: ["The answer was lost, but the daemon has applied the order.", ...evidence] };
    refresh();
  } else if (evidence === null && now.stage === "unknown") order.value = { ...now, stage: "missing", words: now.preview.words };
}

function refresh() {
  orders.value++;
  void look();
}

/** Closes the dialog. It comes back with the result of a request that is under way. */
export function close() {
  const now = order.value;
  order.value = now?.stage === "sending" ? { ...now, hidden: true } : null;
}

effect(() => {
  if (overview.value) untracked(() => void findOut());
});

effect(() => {
  if (leaving.value) order.value = null;
});
