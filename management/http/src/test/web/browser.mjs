// One director: a server dies, the daemon goes and comes back, and has ten thousand services in the end.
import assert from "node:assert/strict";
import { barrierFree, HOME, person, say, signIn } from "./person.mjs";

const SERVICE = "10.90.0.100:80/tcp";

await person(async (page) => {
  const errors = [];
  let mayBeAway = false;
  page.on("pageerror", (error) => errors.push(String(error)));
  page.on("console", (message) => {
    if (message.type() === "error" && !(mayBeAway && message.text().startsWith("Failed to load"))) {
      errors.push(`${message.text()} ${message.location().url}`);
    }
  });
  const row = page.getByRole("row", { name: SERVICE });

  // The picture: who is MASTER, and that a name with markup stays a name.
  await page.goto(HOME);
  await page.getByText("MASTER", { exact: true }).waitFor();
  await page.getByRole("link", { name: "<b>web</b>" }).waitFor();
  await page.getByText("2 of 2 servers up").waitFor({ state: "attached" });
  await page.getByRole("region", { name: "Services and servers" }).getByRole("link", { name: "web1" }).waitFor();
  await barrierFree(page, "the cluster");
  say("all is up");

  // A server dies: the picture says so by itself, and the services by a filter.
  await page.getByText("degraded").first().waitFor();
  await page.keyboard.press("/");
  await page.getByRole("searchbox").waitFor();
  await page.waitForFunction(() => document.activeElement?.id === "filter");
  await page.keyboard.type("degraded");
  await row.waitFor();
  assert.match(page.url(), /filter=degraded/);
  await page.getByRole("button", { name: SERVICE }).click();
  const dead = page.locator("tr", { hasText: "10.90.0.12:80" });
  await dead.getByText("down", { exact: true }).waitFor();
  await barrierFree(page, "the services");

  // Who has not signed in has no control; who has gets the daemon's own words before and after.
  assert.equal(await page.getByRole("button", { name: "Drain" }).count(), 0);
  await signIn(page);
  await dead.getByRole("button", { name: "Drain" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByText("gets no new connections").waitFor();
  await dialog.getByRole("button", { name: "Drain 10.90.0.12:80" }).click();
  await dialog.getByRole("heading", { name: "Done" }).waitFor();
  await page.keyboard.press("Escape");
  await dead.getByText("drained", { exact: true }).waitFor();
  await dead.getByRole("button", { name: "Undrain" }).waitFor();

  // The last healthy server is not drained without a warning, and its weight can be changed.
  const living = page.locator("tr", { hasText: "web1" });
  await living.getByRole("button", { name: "Drain" }).click();
  await dialog.getByText(/the last \w+ server/).waitFor();
  await dialog.getByRole("button", { name: "Cancel" }).click();
  await living.getByRole("button", { name: "Weight" }).click();
  await dialog.getByRole("spinbutton").fill("-1");
  await dialog.getByText("Enter a whole number").waitFor();
  assert.ok(await dialog.getByRole("button", { name: "Set the weight of web1" }).isDisabled());
  await dialog.getByRole("spinbutton").fill("7");
  await dialog.getByRole("button", { name: "Set the weight of web1" }).click();
  await dialog.getByRole("heading", { name: "Done" }).waitFor();
  await page.keyboard.press("Escape");
  await living.locator("[data-head=Weight]").getByText("7", { exact: true }).waitFor();

  // The configuration is shown without its secret.
  await page.goto(`${HOME}#/configuration`);
  await page.getByRole("region", { name: "Configuration text" }).getByText("path /?***").waitFor();
  assert.doesNotMatch(await page.content(), /hunter2/);

  // Every view fits on a telephone, and does without nothing that a screen reader needs.
  await page.setViewportSize({ width: 360, height: 740 });
  for (const [view, sign] of [
    ["#/", "Directors"],
    [`#/services?open=${SERVICE}`, "10.90.0.12:80"],
    [`#/service/${encodeURIComponent(SERVICE)}`, "Health checks"],
    ["#/server/10.90.0.12%3A80", "Downtime"],
    [`#/instance/${encodeURIComponent("<b>web</b>")}`, "effective priority"],
    ["#/live", "Connection table"],
    ["#/configuration", "weight 7"],
  ]) {
    await page.goto(`${HOME}${view}`);
    await page.getByText(sign).first().waitFor();
    const [wide, room] = await page.evaluate(() => [document.documentElement.scrollWidth, innerWidth]);
    assert.ok(wide <= room, `${view} is ${wide} wide on ${room}`);
    await barrierFree(page, view);
  }
  await page.setViewportSize({ width: 1300, height: 900 });
  mayBeAway = true;
  say("it fits on a telephone");

  // The daemon goes and comes back: the page says how old it is, and goes on by itself.
  await page.getByRole("alert").getByText("does not answer").waitFor();
  assert.equal(await page.locator("main").evaluate((main) => getComputedStyle(main).filter), "grayscale(1)");
  say("the daemon is away");
  await page.getByRole("alert").getByText("does not answer").waitFor({ state: "detached" });
  await page.goto(`${HOME}#/services`);
  await row.waitFor();
  await page.goto(`${HOME}#/server/10.90.0.12%3A80`);
  await page.getByRole("region", { name: "Before the last restart" }).getByText("is down").first().waitFor();
  await page.goto(`${HOME}#/services`);
  say("the daemon is back");

  // 200 services have lost a server, and the last one in the file has lost all.
  const alerts = page.getByRole("region", { name: "Alerts" });
  await alerts.getByText(/1 of 2 servers is down.*\(and (199|200) more like it\)/).waitFor();
  const worst = alerts.locator(".warning").first();
  await worst.getByText("10.90.0.100:1200/tcp is down").waitFor();
  await worst.getByText(/critical · service_down · for \d/).waitFor();
  await worst.getByText("Fix: ").waitFor();
  assert.equal(await worst.getByRole("link").getAttribute("href"), "#/service/10.90.0.100%3A1200%2Ftcp");
  await barrierFree(page, "an outage");
  say("the dead service comes first");

  // Ten thousand services: only what is seen is in the document, and a filter finds the last.
  // While it takes them over, the daemon may have no time for an answer.
  await page.getByText(/^10,001 |^10,000 /).first().waitFor();
  mayBeAway = false;
  assert.ok((await page.getByRole("row").count()) < 100);
  await page.evaluate(() => scrollTo(0, document.documentElement.scrollHeight));
  await page.waitForFunction(() => Number(document.querySelector(".body .row")?.getAttribute("aria-rowindex")) > 9000);
  assert.ok((await page.getByRole("row").count()) < 100);
  await page.getByRole("searchbox").fill("10.91.39.15:80");
  await page.getByText("1 of 10,001 services").waitFor();
  await page.keyboard.press("Escape");
  await page.keyboard.press("1");
  await page.getByText("other services").waitFor();
  assert.deepEqual(errors, []);
  say("ten thousand services are a list");
});
