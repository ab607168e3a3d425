// Who is signed in. All tabs share the daemon's cookie, so they also lock together.
import { batch, computed, signal } from "@preact/signals";
import { ask, denials } from "./fetch.js";

/** @typedef {import("./api").Visitor} Visitor */

const SESSION = "/session";
const SIGNED_OUT = "sluice-signed-out";

/** @type {Visitor} */
const NOBODY = { name: null, role: "none" };

export const visitor = signal(NOBODY);
export const mayRead = computed(() => visitor.value.role !== "none");
export const mayChange = computed(() => visitor.value.role === "admin");

/** Whether the daemon has ended the session, although nobody has signed out. */
export const expired = signal(false);

/**
 * Whether somebody has signed out, and the daemon has yet to confirm that. Only the daemon can delete the cookie,
 * so this is stored: neither another tab nor a reload of the page may use the cookie meanwhile.
 */
export const leaving = signal(Boolean(storage()?.getItem(SIGNED_OUT)));

/** Rises with each sign-in and sign-out, which outdate the answers that are on their way. */
let turn = 0;

/** A browser that blocks cookies also blocks this, and can still show the public views. */
function storage() {
  try {
    return localStorage;
  } catch {
    return null;
  }
}

/** Asks the daemon who is signed in, or completes a sign-out. Without an answer, nothing changes. */
export async function checkSession() {
  const began = turn;
  const ends = leaving.peek();
  const answer = await ask(SESSION, { method: ends ? "DELETE" : "GET" }).catch(() => null);
  if (!answer || began !== turn) return;
  if (ends) setLeaving(false);
  else if (answer.role !== visitor.peek().role || answer.name !== visitor.peek().name) setVisitor(answer, answer.role === "none");
}

/**
 * @param {Visitor} next
 * @param {boolean} hasExpired
 */
function setVisitor(next, hasExpired) {
  turn++;
  batch(() => {
    visitor.value = next;
    expired.value = hasExpired;
  });
}

/** @param {boolean} pending */
function setLeaving(pending) {
  if (pending) storage()?.setItem(SIGNED_OUT, String(Date.now()));
  else storage()?.removeItem(SIGNED_OUT);
  leaving.value = pending;
}

/** @param {string} token */
export async function signIn(token) {
  setVisitor(await ask(SESSION, { method: "POST", body: { token } }), false);
  setLeaving(false);
}

export function signOut() {
  setVisitor(NOBODY, false);
  setLeaving(true);
  void checkSession();
}

export function startSession() {
  denials.subscribe(() => mayRead.peek() && void checkSession());
  addEventListener("storage", ({ key, newValue }) => {
    if (key !== SIGNED_OUT) return;
    if (newValue) setVisitor(NOBODY, false);
    leaving.value = Boolean(newValue);
  });
}
