// The course of an order: preview, confirmation and result. It outlives its dialog, because a request cannot be called back.
import { effect, signal, untracked } from "@preact/signals";
import { look, orders, overview } from "./daemon.js";
import { ask } from "./fetch.js";
import { leaving } from "./session.js";

/**
 * @typedef {{seconds: number, remaining: "keep" | "reset", weight: number | undefined, local: boolean}} Options
 * seconds: a drain's deadline, 0 for none; remaining: the connections at that deadline;
 *     weight: undefined while the field has no valid number
 *
 * @typedef {string | {main: string} | {warning: string} | {error: string}} Sentence a preview with an error cannot be confirmed
 *
 * @typedef {{words: Sentence[], route: string, body: object, result: (answer: any) => Sentence[]}} Preview
 * route, body: the request that does what the words say, or nothing
 *
 * @typedef {{
 *   title: string, done?: string, drains?: {left: number}, weight?: number, shared?: boolean, command: (options: Options) => string,
 *   scope: (options: Options) => string[], preview: (options: Options) => Promise<Preview>
 * }} Proposal
 * done: the heading of the result; command: the same for a terminal; left: open connections; weight: the present
 *     one, if it is to be changed; shared: whether it reaches other directors; scope: which directors it changes
 *
 * @typedef {"invalid" | "asking" | "ready" | "refused" | "sending" | "unknown" | "missing" | "done" | "failed" | "unconfirmed"} Stage
 * unknown: the answer was lost; missing: it was lost, and the request has not arrived; unconfirmed: nobody can tell
 *
 * @typedef {{
 *   proposal: Proposal, options: Options, stage: Stage, words: Sentence[], preview?: Preview, conflict?: string,
 *   daemon?: string, key?: string, hidden?: boolean
 * }} Order
 * conflict: why the preview has replaced the one that was confirmed; daemon: the start time of the daemon that gave
 *     the preview; key: under which it keeps its answer; hidden: the dialog was closed before the result was known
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
  const asking = { proposal, options, conflict, daemon: overview.value?.started_at, stage: "asking", words: [] };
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
export function confirm() {
  const now = order.value;
  if (!now?.preview || (now.stage !== "ready" && now.stage !== "missing")) return;
  // Generations begin at 1 again after a restart, so the new daemon might accept the old preview.
  if (now.daemon !== overview.value?.started_at) {
    if (now.stage === "ready") void showPreview(now.proposal, now.options, "the daemon has restarted since the preview");
    return;
  }
  const key = now.key ?? crypto.getRandomValues(new Uint32Array(4)).join("-");
  order.value = { ...now, key, conflict: undefined, stage: "sending" };
  void request(order.value, false);
}

let findingOut = false;

/** Asks for the answer that was lost. A request may also arrive late, so this repeats. */
async function findOut() {
  const now = order.value;
  if (findingOut || (now?.stage !== "unknown" && now?.stage !== "missing")) return;
  if (now.daemon !== overview.value?.started_at) {
    order.value = { ...now, hidden: false, stage: "unconfirmed", words: [{ warning: "The answer was lost, and the daemon has restarted since." }] };
    return;
  }
  findingOut = true;
  await request(now, true);
  findingOut = false;
}

/**
 * Sends an order, and shows what has become of it. The daemon executes each key only once.
 * @param {Order} now
 * @param {boolean} replay only fetch the answer to the earlier request
 */
async function request(now, replay) {
  const { proposal, options, preview, key } = now;
  if (!preview || !key) return;
  const headers = { "Idempotency-Key": key, ...(replay && { "Replay-Only": "1" }) };
  /** @type {Pick<Order, "stage" | "words"> | {conflict: string}} */
  let result;
  try {
    result = { stage: "done", words: preview.result(await ask(preview.route, { method: "POST", body: preview.body, headers })) };
  } catch (error) {
    result = ofFailure(/** @type {Refused} */ (error), preview, replay);
  }
  // Somebody has closed the dialog, signed out, or sent the order again.
  if (replay ? order.value !== now : order.value?.key !== key) return;
  if ("conflict" in result) void showPreview(proposal, options, result.conflict);
  else order.value = { ...now, ...result, hidden: now.hidden && result.stage === "unknown" };
  if (replay && (order.value?.stage === "unknown" || order.value?.stage === "missing")) return;
  orders.value++;
  void look();
}

/**
 * @param {Refused} error
 * @param {Preview} preview
 * @param {boolean} replay
 * @returns {Pick<Order, "stage" | "words"> | {conflict: string}}
 */
function ofFailure({ status, definite, code, message }, preview, replay) {
  const words = [{ warning: message }];
  if (code === "generation_conflict") return { conflict: "the files or the active configuration have changed since the preview" };
  if (code === "incomplete") return { stage: "done", words };
  // With a code, 404 is the stored answer of an order whose object was gone.
  if (replay && status === 404 && !code) return { stage: "missing", words: preview.words };
  if (status === 0 || (replay && (status === 401 || status === 403))) return { stage: "unknown", words };
  return definite && status !== 410 && status !== 422 ? { stage: "failed", words: [{ error: message }] } : { stage: "unconfirmed", words };
}

/** Closes the dialog. It comes back with a result that is not known yet. */
export function close() {
  const now = order.value;
  order.value = now?.stage === "sending" || now?.stage === "unknown" ? { ...now, hidden: true } : null;
}

effect(() => {
  if (overview.value) untracked(() => void findOut());
});

effect(() => {
  if (leaving.value) order.value = null;
});
