// Answers that a view needs besides the overview, asked for at the same pace.
import { useEffect, useRef, useState } from "preact/hooks";
import { orders, overview } from "./daemon.js";
import { ask, doubt, Refused } from "./fetch.js";
import { pause } from "./pure/rates.js";

const ABSENT = 10_000;

/** A costly answer, such as the difference of a huge file, takes at most this part of the daemon's time. */
const SHARE = 0.1;

/**
 * The newest answer at a path, and what stands against a newer one. A refusal ends the answer before it.
 * After any other failure that answer stays, and the page is marked as old until a retry succeeds.
 * @template T
 * @param {string | null} path null: nothing is asked
 * @param {{key?: string}} [how] key: ask only when this changes, or `again` is called
 * @returns {{answer: T | null, before: T | null, seconds: number, error: Refused | null, again: () => void}}
 *     before: the answer before that one, so many seconds older
 */
export function useAnswer(path, { key } = {}) {
  const [state, setState] = useState(
    /** @type {{path: string | null, answer: T | null, before: T | null, seconds: number, at: number, error: Refused | null}} */ (
      nothing(path)
    ),
  );
  const [turn, setTurn] = useState(0);
  const busy = useRef({ path: /** @type {string | null} */ (null), until: 0, took: 0, orders: 0, version: "" });
  const current = state.path === path ? state : nothing(path);
  const version = `${overview.value?.started_at} ${overview.value?.generation}`;
  const retries = useRef(/** @type {string | undefined} */ (undefined));
  if (key === undefined || current.error?.definite === false) retries.current = overview.value?.at;
  const failure = current.error?.definite === false ? current.error.message : undefined;
  useEffect(() => (failure ? doubt(failure) : undefined), [failure]);
  useEffect(() => {
    if (!path) return;
    const now = performance.now();
    const last = busy.current;
    const waits = last.until === Infinity || (now < last.until && last.version === version);
    if (key === undefined && last.path === path && last.orders === orders.value && waits) return;
    const request = { path, until: Infinity, took: last.path === path ? last.took : 0, orders: orders.value, version };
    busy.current = request;
    const done = () => {
      if (busy.current !== request) return false;
      const ended = performance.now();
      // A little less than the overview's pause, with whose answers we ask. One slow answer is chance.
      const took = Math.min(ended - now, busy.current.took);
      busy.current.until = ended + Math.max(pause(took), took / SHARE) - 1000;
      busy.current.took = ended - now;
      return true;
    };
    ask(path).then(
      (answer) => {
        if (!done()) return;
        const at = performance.now();
        setState((old) =>
          old.path === path
            ? { path, answer, before: old.answer, seconds: (at - old.at) / 1000, at, error: null }
            : { ...nothing(path), answer, at },
        );
      },
      (error) => {
        if (!done()) return;
        // What is not there does not come soon.
        if (error.status === 404) busy.current.until = performance.now() + ABSENT;
        setState((old) => ({ ...(old.path === path && !error.definite ? old : nothing(path)), error }));
      },
    );
  }, [path, key, retries.current, turn, orders.value]);
  const again = () => {
    busy.current.until = 0;
    setTurn((n) => n + 1);
  };
  return { ...current, again };
}

/** @param {string | null} path */
const nothing = (path) => ({ path, answer: null, before: null, seconds: 0, at: 0, error: null });
