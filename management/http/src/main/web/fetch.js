// The one way to reach the daemon. It notices for all callers that an answer is late, or that a token is missing.
import { signal } from "@preact/signals";

/** Milliseconds after which data that waits for an answer is marked as old. */
export const LATE = 3000;
const PATIENCE = 15_000;

/** Why some of the data on the page may be old. */
export const doubts = signal(/** @type {{reason: string}[]} */ ([]));

/** How many requests the daemon has refused for lack of a token. */
export const denials = signal(0);

/** The daemon's refusal, or that it is not there (status 0). */
export class Refused extends Error {
  /**
   * @param {number} status
   * @param {string} sentence
   * @param {string | null} [code]
   */
  constructor(status, sentence, code = null) {
    super(sentence);
    this.status = status;
    this.code = code;
    /** Whether the daemon has decided. Otherwise the same request may work later. */
    this.definite = status >= 400 && status < 500;
  }
}

/**
 * Marks the page's data as old, until the returned function is called.
 * @param {string} reason
 */
export function doubt(reason) {
  const entry = { reason };
  doubts.value = [...doubts.peek(), entry];
  return () => {
    doubts.value = doubts.peek().filter((one) => one !== entry);
  };
}

/**
 * Asks the daemon. Throws {@link Refused} with its sentence.
 * @param {string} path
 * @param {{method?: string, body?: unknown, headers?: Record<string, string>, waits?: boolean}} [how] waits: the daemon takes its time on purpose
 * @returns {Promise<any>}
 */
export async function ask(path, { method = "GET", body, headers, waits = method === "POST" } = {}) {
  let release = () => {};
  const late = () => {
    release = doubt("a request is still unanswered");
  };
  const timer = waits ? undefined : setTimeout(late, LATE);
  try {
    const limit = AbortSignal.timeout(method === "POST" ? 4 * PATIENCE : PATIENCE);
    return await read(await open(path, { method, headers: { Accept: "application/json", ...headers }, body: JSON.stringify(body), signal: limit }));
  } catch (error) {
    if (error instanceof Refused) throw error;
    const timedOut = error instanceof DOMException && error.name === "TimeoutError";
    throw new Refused(0, timedOut ? "the request timed out" : "the daemon does not answer");
  } finally {
    clearTimeout(timer);
    release();
  }
}

/**
 * Sends a request, and returns the response if it is a success.
 * @param {string} path
 * @param {RequestInit} init
 */
export async function open(path, init) {
  const response = await fetch(path, { ...init, cache: "no-store" });
  if (response.ok) return response;
  if (response.status === 401) {
    denials.value++;
    throw new Refused(401, "You are not signed in.");
  }
  const { error, code } = await read(response);
  throw new Refused(response.status, error ?? `status ${response.status}`, code);
}

/** @param {Response} response */
async function read(response) {
  const text = await response.text();
  try {
    return JSON.parse(text);
  } catch {
    throw new Refused(0, `the daemon sent an invalid response (status ${response.status})`);
  }
}
