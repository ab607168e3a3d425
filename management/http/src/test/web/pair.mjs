// What the scripts of DashboardPairTest share: cases in one browser, and the means to act on the directors.
import assert from "node:assert/strict";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { HOME, person, token } from "./person.mjs";

/** @typedef {import("playwright-core").Page} Page */

export const WEB1 = `${HOME}#/server/192.0.2.21%3A80`;
export const LONG_NAME = "checkout_frontend_production_frankfurt_rack17_unit42.example.com";

const FILE = String(process.env.FILE);
const ORIGINAL = readFileSync(FILE, "utf8");

/**
 * Has DashboardPairTest do something, and returns the output.
 * @param {string} line freeze, thaw, kill, start, ready, or a director's name and a sluice command
 */
export async function act(line) {
  const socket = connect(9181, "127.0.0.1");
  socket.write(`${line}\n`);
  const answer = await text(socket);
  assert.ok(answer.startsWith("ok\n"), `failed: ${line}`);
  return answer.slice(3).trim();
}

/**
 * Asks the daemon itself, past the page.
 * @param {string} route
 */
export const api = async (route) => (await fetch(`${HOME}api/v1/${route}`, { headers: { Authorization: `Bearer ${token}` } })).json();

/** The active weight of web1. */
export const weight = async () => (await api("services/shop")).reals[0].configured_weight;

/**
 * Writes the original file with one replacement.
 * @param {string | RegExp} from
 * @param {string} to
 */
export function edit(from = "", to = "") {
  writeFileSync(`${FILE}.next`, ORIGINAL.replace(from, to));
  renameSync(`${FILE}.next`, FILE);
}

/**
 * Runs each case in a new tab that is signed in, and reports all failures.
 * @param {Record<string, (page: Page, context: import("playwright-core").BrowserContext) => Promise<void>>} all
 * @param {() => Promise<unknown>} [tidy] undoes what a case has done to the directors
 */
export const cases = (all, tidy) =>
  person(async (_, context) => {
    context.setDefaultTimeout(Number(process.env.PATIENCE ?? 30_000));
    /** @type {string[]} */
    const errors = [];
    context.on("weberror", (error) => errors.push(String(error.error().stack)));
    for (const [name, run] of Object.entries(all)) {
      const began = Date.now();
      await context.request.post(`${HOME}session`, { data: { token } });
      const page = await context.newPage();
      try {
        await run(page, context);
        assert.deepEqual(errors.splice(0), []);
        console.log(`ok (${Date.now() - began} ms): ${name}`);
      } catch (error) {
        process.exitCode = 1;
        const shown = (await page.locator("body").innerText()).replace(/\s+/g, " ");
        console.log(`FAILED: ${name}\n${error.stack}\nThe page shows: ${shown.slice(0, 700)} … ${shown.slice(-900)}`);
      }
      await Promise.all(context.pages().map((one) => one.close()));
      await context.setOffline(false);
      await tidy?.();
    }
  });
