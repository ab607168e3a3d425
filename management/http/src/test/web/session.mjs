// The page says when its data is old, and when its session has ended.
import assert from "node:assert/strict";
import { act, cases, WEB1 } from "./pair.mjs";
import { HOME, token } from "./person.mjs";

/** @typedef {import("playwright-core").Page} Page */

const LIVE = `${HOME}#/live`;

/** @param {Page} page */
const events = (page) => page.getByRole("region", { name: "The events" });
/** @type {(page: Page, text: string) => import("playwright-core").Locator} */
const banner = (page, text) => page.getByRole("alert").filter({ hasText: text });
/** @param {Page} page */
const isGray = async (page) => (await page.locator("main").evaluate((main) => getComputedStyle(main).filter)) === "grayscale(1)";

/** @type {(page: Page, secret: string) => Promise<void>} */
async function enterToken(page, secret) {
  await page.getByRole("button", { name: "Enter a token" }).click();
  await page.getByRole("textbox", { name: "Token" }).fill(secret);
  await page.keyboard.press("Enter");
  await events(page).waitFor();
}

/**
 * Opens a tab whose order never gets an answer.
 * @param {import("playwright-core").BrowserContext} context
 */
async function loseOrder(context) {
  const tab = await context.newPage();
  await tab.goto(WEB1);
  await tab.getByRole("button", { name: "Weight" }).click();
  await tab.locator('dialog .main[aria-disabled="false"]').waitFor();
  await tab.route("**/changes", (route) => route.abort());
  await tab.keyboard.press("Enter");
  await tab.getByRole("heading", { name: "Result unknown" }).waitFor();
  return tab;
}

await cases({
  async "a revoked token locks the page"(page, context) {
    await context.request.post(`${HOME}session`, { data: { token: await act("lb1 token create doomed") } });
    // This view makes no request that needs the token.
    await page.goto(`${HOME}#/services`);
    await page.getByRole("button", { name: "Sign out" }).waitFor();
    await act("lb1 token revoke doomed");
    await banner(page, "no longer signed in").waitFor();
    assert.equal(await page.getByText("up to date").count(), 0);
  },

  async "signing out offline locks all tabs, and ends the session later"(page, context) {
    const other = await context.newPage();
    for (const tab of [page, other]) {
      await tab.goto(LIVE);
      await events(tab).getByRole("listitem").first().waitFor();
    }
    const [{ name, value }] = await context.cookies();
    const role = async () => (await (await fetch(`${HOME}session`, { headers: { cookie: `${name}=${value}` } })).json()).role;
    await context.setOffline(true);
    await page.getByRole("button", { name: "Sign out" }).click();
    for (const tab of [page, other]) {
      await tab.getByRole("heading", { name: "Sign in" }).waitFor();
      assert.equal(await events(tab).count(), 0);
    }
    assert.equal(await role(), "admin");
    await Promise.all([page.close(), other.close()]);
    await context.setOffline(false);
    const later = await context.newPage();
    await later.goto(LIVE);
    await later.getByText("to see events").waitFor();
    assert.equal(await role(), "none");
  },

  async "a tab that returns with old data is marked at once"(page) {
    await page.clock.install();
    await page.goto(WEB1);
    await page.getByText("up to date").waitFor();
    const setHidden = (/** @type {boolean} */ value) =>
      page.evaluate((hidden) => {
        Object.defineProperty(document, "hidden", { value: hidden, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
      }, value);
    await setHidden(true);
    await page.clock.fastForward(60_000);
    const held = Promise.withResolvers();
    await page.route("**/overview*", (route) => held.promise.then(() => route.continue()));
    await setHidden(false);
    await banner(page, "catching up").waitFor();
    assert.ok(await isGray(page));
    held.resolve(null);
    await page.getByText("up to date").waitFor();
  },

  async "a view whose own request fails is marked"(page) {
    await page.route("**/why/**", (route) => route.abort());
    await page.goto(WEB1);
    await banner(page, "may be out of date").waitFor();
    await page.unrouteAll();
    await page.getByText("up to date").waitFor();
  },

  async "a view that the daemon is too busy for claims nothing"(page) {
    await page.route("**/status", (route) => route.fulfill({ status: 503, json: { error: "16 requests are in progress" } }));
    await page.goto(`${HOME}#/configuration`);
    await banner(page, "16 requests are in progress").waitFor();
    assert.equal(await page.getByText("None.").count(), 0);
  },

  async "a frozen daemon is noticed before any timeout, and the banner stays in sight"(page) {
    await page.setViewportSize({ width: 700, height: 400 });
    await page.goto(WEB1);
    await page.getByText("up to date").waitFor();
    await act("freeze");
    try {
      // The timeout would bring another text.
      const late = banner(page, "may be out of date");
      const began = Date.now();
      await late.waitFor();
      console.log(`marked after ${Date.now() - began} ms`);
      assert.ok(await isGray(page));
      await page.getByRole("link", { name: "Cluster" }).click();
      await page.getByRole("heading", { name: "Directors", exact: true }).waitFor();
      assert.equal(await page.evaluate(() => scrollY), 0);
      await page.evaluate(() => scrollTo(0, 500));
      assert.equal((await late.boundingBox())?.y, 0);
    } finally {
      await act("thaw");
    }
    await page.getByText("up to date").waitFor();
  },

  async "a restart asks for a token, the events continue, and a lost order stays unconfirmed"(page, context) {
    await page.goto(LIVE);
    await events(page).getByRole("listitem").first().waitFor();
    const other = await loseOrder(context);
    const previewing = await context.newPage();
    await previewing.goto(WEB1);
    await previewing.getByRole("button", { name: "Maintenance" }).click();
    await previewing.locator('dialog .main[aria-disabled="false"]').waitFor();
    await act("kill");
    await page.getByText("disconnected, retrying").waitFor();
    await act("start");
    await banner(page, "no longer signed in").waitFor();
    await other.getByRole("heading", { name: "Not confirmed" }).waitFor();
    await enterToken(page, token);
    await events(page).getByText(/runs, pid/).nth(1).waitFor();
    await page.getByText("up to date").waitFor();
    await previewing.getByText("up to date").waitFor();
    await previewing.locator("dialog .main").click();
    await previewing.getByText("the daemon has restarted since the preview").waitFor();
  },
});
