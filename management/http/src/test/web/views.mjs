// Views: filters take what the tables show, removed objects go, and everything fits on a phone.
import assert from "node:assert/strict";
import { act, cases, edit, LONG_NAME } from "./pair.mjs";
import { HOME } from "./person.mjs";

await cases({
  async "the filters of connections take what the table shows, and reject the rest"(page) {
    await page.goto(`${HOME}#/live?state=established`);
    const table = page.getByRole("region", { name: "Connection table" });
    const field = (/** @type {string} */ name) => table.getByRole("searchbox", { name });
    await table.getByText("4 entries").waitFor();
    await field("Client").fill(await table.locator("td").first().innerText());
    await table.getByText("1 entry").waitFor();
    await field("Client").fill("192.0.2");
    await table.getByRole("alert").getByText("ADDRESS:PORT or a network").waitFor();
    assert.equal(await table.locator("td").count(), 0);
    await field("Client").fill("192.0.2.0/24");
    await field("Service").fill("192.0.2.10:80/tcp");
    await field("Server").fill("192.0.2.21:80");
    await table.getByText("2 entries").waitFor();
    await field("State").fill("LAST_ACK");
    await table.getByText("No connection matches.").waitFor();
    await field("State").fill("ESTABLISHD");
    await table.getByRole("alert").getByText("must be one of").waitFor();
  },

  async "events are found by two words, and services by their servers"(page) {
    await page.goto(`${HOME}#/live?filter=master+WEB`);
    await page.getByRole("region", { name: "The events" }).getByText(/web.* MASTER/).first().waitFor();
    for (const [filter, name] of [
      ["web1", "shop"],
      ["192.0.2.23:81", "payments"],
      ["dr -192.0.2.21", "payments"],
      ["rack17 wrr", "shop"],
    ]) {
      await page.goto(`${HOME}#/services?${new URLSearchParams({ filter })}`);
      await page.getByText("1 of 2 services").waitFor();
      await page.getByRole("button", { name }).waitFor();
    }
  },

  async "a trace survives typing"(page) {
    await page.goto(`${HOME}#/live`);
    const trace = page.locator(".trace");
    await trace.getByRole("button", { name: "Start trace" }).click();
    await trace.getByRole("searchbox", { name: "Address" }).pressSequentially("192.0.");
    await trace.getByRole("alert").waitFor();
    await page.keyboard.type("2.10:80");
    await trace.getByRole("alert").waitFor({ state: "detached" });
    await trace.getByRole("cell", { name: "192.0.2.10:80" }).first().waitFor();
    await trace.getByRole("button", { name: "Stop" }).click();
  },

  async "dialogs and long names fit on a phone"(page) {
    await page.setViewportSize({ width: 320, height: 640 });
    for (const view of ["#/", "#/services?open=192.0.2.10:80/tcp", "#/live", "#/server/192.0.2.22%3A80"]) {
      await page.goto(HOME + view);
      await page.getByText(LONG_NAME).first().waitFor();
      assert.deepEqual(await overflowing(page, "html, .tiles a, .opener, .row"), [], view);
    }
    await page.getByRole("button", { name: "Drain", exact: true }).click();
    await page.getByRole("combobox").selectOption("60");
    await page.locator('dialog .main[aria-disabled="false"]').waitFor();
    assert.deepEqual(await overflowing(page, "dialog, dialog .inside, dialog button"), []);
  },

  async "the page of a removed server says so, and returns with the server"(page) {
    await page.goto(`${HOME}#/server/192.0.2.24%3A81`);
    await page.getByText("Downtime").waitFor();
    edit("real_server 192.0.2.24 81 { }");
    await act("lb1 reload");
    try {
      await page.getByRole("link", { name: "All services" }).waitFor();
      assert.equal(await page.locator("main .state.ok").count(), 0);
    } finally {
      edit();
      await act("lb1 reload");
    }
    await page.getByText("Downtime").waitFor();
  },
});

/**
 * The beginning of each element whose content does not fit into it.
 * @param {import("playwright-core").Page} page
 * @param {string} selector
 */
function overflowing(page, selector) {
  return page.locator(selector).evaluateAll((all) => all.filter((one) => one.scrollWidth > one.clientWidth + 1 || (one.matches(".opener, .row") && one.scrollHeight > one.clientHeight + 2)).map((one) => one.outerHTML.slice(0, 80)));
}
