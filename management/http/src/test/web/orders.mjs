// Orders: what the preview shows is what happens, and the result is true whatever becomes of the request.
import assert from "node:assert/strict";
import { act, api, cases, edit, WEB1, weight } from "./pair.mjs";
import { barrierFree, HOME } from "./person.mjs";

/** @typedef {import("playwright-core").Page} Page */
/** @typedef {import("playwright-core").Route} Route */

const CONFIGURATION = `${HOME}#/configuration`;
const INSTANCE = `${HOME}#/instance/web`;

/** @param {Page} page */
const dialogOf = (page) => page.getByRole("dialog");
/** @param {Page} page */
const mainButton = (page) => page.locator("dialog .main");
/** @type {(page: Page, text: string | RegExp) => Promise<void>} */
const shows = (page, text) => dialogOf(page).getByText(text).first().waitFor();
/** @type {(page: Page, name: string | RegExp) => Promise<void>} */
const isTitled = (page, name) => dialogOf(page).getByRole("heading", { name, exact: true }).waitFor();
/** @param {Page} page */
const previewed = (page) => page.locator('dialog .main[aria-disabled="false"]').waitFor();
/** @param {Page} page */
const focused = (page) => page.evaluate(() => document.activeElement?.textContent?.trim());
const generation = async () => (await api("status")).generation;

/** @type {(page: Page, view: string, name: string) => Promise<void>} */
async function begin(page, view, name) {
  await page.goto(view);
  await page.getByRole("button", { name, exact: true }).click();
  await previewed(page);
}

/** @type {(page: Page, value: number) => Promise<void>} */
async function beginWeight(page, value) {
  await begin(page, WEB1, "Weight");
  await page.getByRole("spinbutton").fill(String(value));
  await previewed(page);
}

/**
 * Handles the next order that is no dry run.
 * @type {(page: Page, handle: (route: Route) => Promise<unknown>) => Promise<unknown>}
 */
function intercept(page, handle) {
  let used = false;
  return page.route(/\/(changes|reload|rollback|switchover)$/, async (route) => {
    if (used || route.request().postDataJSON().dry_run) return route.continue();
    used = true;
    await handle(route);
  });
}

/** @param {Route} route */
const deliver = (route) => route.fetch({ headers: { ...route.request().headers(), origin: new URL(HOME).origin } });

/** @param {Route} route */
const loseAnswer = (route) => deliver(route).then(() => route.abort());

await cases(
  {
    async "the keyboard alone gives an order, and the focus comes back"(page) {
      await page.goto(WEB1);
      await page.getByRole("button", { name: "Drain", exact: true }).press("Enter");
      await shows(page, "It stays drained until you undrain it");
      await page.keyboard.press("Escape");
      await dialogOf(page).waitFor({ state: "detached" });
      assert.equal(await focused(page), "Drain");
      await page.getByRole("button", { name: "Weight" }).press("Enter");
      await page.keyboard.press("Control+A");
      await page.keyboard.type("17");
      await previewed(page);
      await shows(page, "shared with the other directors");
      await barrierFree(page, "a preview");
      await page.keyboard.press("Enter");
      await shows(page, "Also active on lb2");
      assert.equal(await weight(), 17);
      assert.equal(await focused(page), "Close");
      await page.keyboard.press("Enter");
      await dialogOf(page).waitFor({ state: "detached" });
      assert.equal(await focused(page), "Weight");
    },

    async "a double click opens once, sends once and leaves the result"(page) {
      await page.goto(WEB1);
      await page.getByRole("button", { name: "Weight" }).dblclick({ delay: 80 });
      await page.getByRole("spinbutton").fill("3");
      await previewed(page);
      const before = await generation();
      await mainButton(page).dblclick();
      await isTitled(page, "Done");
      // A slow second click lands on the result.
      await mainButton(page).hover();
      await page.mouse.down({ clickCount: 2 });
      await page.mouse.up({ clickCount: 2 });
      assert.equal(await generation(), before + 1);
      assert.ok(await dialogOf(page).isVisible());
    },

    async "a dialog that is closed during the request returns with the result"(page) {
      await beginWeight(page, 4);
      const held = Promise.withResolvers();
      await intercept(page, (route) => held.promise.then(() => route.continue()));
      await mainButton(page).click();
      await shows(page, "cannot be canceled");
      assert.equal(await page.getByRole("button", { name: "Cancel" }).count(), 0);
      await page.keyboard.press("Escape");
      await dialogOf(page).waitFor({ state: "detached" });
      held.resolve(null);
      await isTitled(page, "Done");
      assert.equal(await weight(), 4);
    },

    async "a lost answer is found out, also after a time offline"(page, context) {
      await beginWeight(page, 5);
      await intercept(page, async (route) => {
        await deliver(route);
        await context.setOffline(true);
        await route.abort();
      });
      await mainButton(page).click();
      await isTitled(page, "Result unknown");
      await context.setOffline(false);
      await isTitled(page, "Done");
      await shows(page, "Also active on lb2");
      assert.equal(await weight(), 5);
    },

    async "a dialog that is closed while the result is unknown returns with it"(page, context) {
      await beginWeight(page, 8);
      await intercept(page, async (route) => {
        await deliver(route);
        await context.setOffline(true);
        await route.abort();
      });
      await mainButton(page).click();
      await isTitled(page, "Result unknown");
      await page.keyboard.press("Escape");
      await dialogOf(page).waitFor({ state: "detached" });
      await context.setOffline(false);
      await isTitled(page, "Done");
    },

    async "a switchover is not confirmed after the configuration has changed"(page) {
      await act("ready");
      await begin(page, INSTANCE, "Switch over");
      await act("lb1 set server web1 weight 9");
      await mainButton(page).click();
      await shows(page, "Nothing was applied");
      assert.equal((await api("status")).vrrp[0].state, "MASTER");
    },

    async "a reload is previewed as refused if only its dry run refuses it"(page) {
      await page.route("**/reload", (route) => route.fulfill({ status: 409, json: { error: "lb2 is not ready" } }));
      await begin(page, CONFIGURATION, "Reload");
      await shows(page, "would refuse the file: lb2 is not ready");
      assert.equal(await mainButton(page).innerText(), "Check again");
    },

    async "a lost request is not mistaken for another change, and can be sent again"(page) {
      await beginWeight(page, 6);
      await intercept(page, (route) => act("lb1 set server web1 weight 60").then(() => route.abort()));
      await mainButton(page).click();
      await isTitled(page, "Not applied");
      await mainButton(page).click();
      await shows(page, "Nothing was applied");
      await shows(page, /\b60\b/);
      assert.equal(await weight(), 60);
      assert.equal(await focused(page), "Cancel");
      assert.equal(await page.getByRole("spinbutton").inputValue(), "6");
      await mainButton(page).click();
      await isTitled(page, "Done");
      assert.equal(await weight(), 6);
    },

    async "a request that the browser repeats is no conflict"(page) {
      await beginWeight(page, 7);
      await intercept(page, (route) => deliver(route).then(() => route.continue()));
      await mainButton(page).click();
      await isTitled(page, "Done");
    },

    async "a switchover shows its refusal, the drained director, and a lost answer"(page) {
      await act("lb2 drain director");
      await page.goto(HOME);
      await page.locator(".director.is-warn", { hasText: "192.0.2.12" }).getByText("drained", { exact: true }).waitFor();
      await begin(page, INSTANCE, "Switch over");
      assert.match(await page.locator("dialog .bad").innerText(), /drained/);
      assert.equal(await mainButton(page).innerText(), "Check again");
      await act("lb2 undrain director");
      await act("ready");
      await mainButton(page).click();
      await shows(page, "lb2 becomes MASTER of web");
      await shows(page, "only on lb1");
      await intercept(page, loseAnswer);
      await mainButton(page).click();
      await shows(page, "lb2 is MASTER");
      await page.keyboard.press("Escape");
      await begin(page, INSTANCE, "End drain");
      await mainButton(page).click();
      await isTitled(page, /^Done/);
    },

    async "the difference follows the file, and a reload applies only what it has shown"(page) {
      const difference = page.getByRole("region", { name: "What a reload would change" });
      edit("weight 1", "weight 21");
      await page.goto(CONFIGURATION);
      await difference.getByText("weight 21 instead of 1").waitFor();
      await begin(page, CONFIGURATION, "Reload");
      await shows(page, "only to this director, lb1");
      edit("weight 1", "weight 32");
      await mainButton(page).click();
      await shows(page, "Nothing was applied");
      await shows(page, "weight 32 instead of 1");
      assert.equal(await weight(), 1);
      await difference.getByText("weight 32 instead of 1").waitFor();
      await intercept(page, loseAnswer);
      await mainButton(page).click();
      await isTitled(page, "Done");
      assert.equal(await weight(), 32);
    },

    async "new errors are listed before they are live"(page) {
      edit("weight 1", "wieght 5");
      await begin(page, CONFIGURATION, "Reload");
      await shows(page, /New error: .*wieght/);
      await shows(page, "would refuse the file");
      assert.equal(await mainButton(page).innerText(), "Check again");
      await page.getByRole("region", { name: "What a reload would change" }).getByText(/New error: .*wieght/).waitFor();
    },

    async "a rollback says which configuration is active afterwards"(page) {
      edit("weight 1", "weight 41");
      await act("lb1 reload");
      edit("weight 1", "weight 42");
      await begin(page, CONFIGURATION, "Roll back");
      await shows(page, "sluice rollback --all");
      await shows(page, /Afterwards: .* stays active; .*are kept as/);
      await mainButton(page).click();
      await isTitled(page, "Result of the rollback");
      await shows(page, /Now: .* stays active; .*are kept as/);
      assert.equal(await weight(), 41);
      await page.keyboard.press("Escape");

      // Edits after the preview would be discarded instead of the shown change.
      await begin(page, CONFIGURATION, "Roll back");
      await shows(page, "weight 1 instead of 41");
      edit("weight 1", "weight 43");
      await mainButton(page).click();
      await shows(page, "Nothing was applied");
      await shows(page, /Afterwards: .* stays active/);
      await mainButton(page).click();
      await isTitled(page, "Result of the rollback");
      await page.keyboard.press("Escape");

      await begin(page, CONFIGURATION, "Roll back");
      await intercept(page, loseAnswer);
      await mainButton(page).click();
      await shows(page, /Now: .* is active again/);
      assert.equal(await weight(), 1);
    },
  },
  async () => {
    edit();
    if ((await api("status")).overrides.length) await act("lb1 reset server web1");
    if ((await api("diff")).changes.length) await act("lb1 reload");
  },
);
