// A person with a browser: what the scenarios at the dashboard share. DashboardTest starts them, and acts when
// one says what it has seen. Playwright drives the machine's own Chromium.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const tools = createRequire(new URL("../../../target/web/", import.meta.url));
const { chromium } = tools("playwright-core");
const AXE = readFileSync(tools.resolve("axe-core/axe.min.js"), "utf8");
const PATIENCE = 120_000;

export const HOME = "http://127.0.0.1:9180/";

/** An administrator's. */
export const { TOKEN: token } = process.env;

/**
 * Opens a window, and closes it when all has been seen.
 * @param {(page: import("playwright-core").Page, context: import("playwright-core").BrowserContext) => Promise<void>} look
 */
export async function person(look) {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  });
  try {
    const context = await browser.newContext({ viewport: { width: 1300, height: 900 } });
    context.setDefaultTimeout(PATIENCE);
    const page = await context.newPage();
    await look(page, context).catch(async (error) => {
      console.log(`The page shows: ${(await page.locator("body").innerText()).replace(/\s+/g, " ").slice(0, 2000)}`);
      throw error;
    });
  } finally {
    await browser.close();
  }
}

/** @param {import("playwright-core").Page} page */
export async function signIn(page) {
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("textbox", { name: "Token" }).fill(token);
  await page.keyboard.press("Enter");
  await page.getByRole("textbox", { name: "Token" }).waitFor({ state: "detached" });
}

/** @param {string} what */
export function say(what) {
  console.log(`seen: ${what}`);
}

/**
 * Nothing that keeps people out, by the rules of axe.
 * @param {import("playwright-core").Page} page
 * @param {string} where
 */
export async function barrierFree(page, where) {
  // By the debugger: the page's own policy admits no foreign script.
  const debug = await page.context().newCDPSession(page);
  await debug.send("Runtime.evaluate", { expression: AXE });
  const found = await page.evaluate(async () => (await globalThis.axe.run()).violations);
  await debug.detach();
  const serious = found
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .map(({ id, nodes }) => `${id}: ${nodes.map((node) => node.html).join("\n")}`);
  assert.deepEqual(serious, [], where);
}
