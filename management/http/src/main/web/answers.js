// Answers that a view needs besides the overview, asked for at the same pace.
import { useEffect, useRef, useState } from "preact/hooks";
import { ask, orders, overview, Refused } from "./daemon.js";
import { pause } from "./pure/rates.js";

const ABSENT = 60_000;

/**
 * The newest answer at a path, and what stands against a newer one.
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
  const busy = useRef({ path: /** @type {string | null} */ (null), until: 0, took: 0, orders: 0 });
  const tick = key ?? overview.value?.at;
  useEffect(() => {
    if (!path) return;
    const now = performance.now();
    const last = busy.current;
    if (key === undefined && last.path === path && last.orders === orders.value && now < last.until) return;
    const request = { path, until: Infinity, took: last.path === path ? last.took : 0, orders: orders.value };
    busy.current = request;
    const done = () => {
      if (busy.current !== request) return false;
      const ended = performance.now();
      // A little less than the overview's pause, with whose answers we ask. One slow answer is chance.
      busy.current.until = ended + pause(Math.min(ended - now, busy.current.took)) - 1000;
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
        setState((old) => ({ ...(old.path === path ? old : nothing(path)), error }));
      },
    );
  }, [path, tick, turn, orders.value]);
  const current = state.path === path ? state : nothing(path);
  const again = () => {
    busy.current.until = 0;
    setTurn((n) => n + 1);
  };
  return { ...current, again };
}

/** @param {string | null} path */
const nothing = (path) => ({ path, answer: null, before: null, seconds: 0, at: 0, error: null });
