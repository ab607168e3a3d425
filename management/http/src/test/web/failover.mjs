// At the backup of a pair: changes reach the master or drift from it, the line to the page breaks, the
// master dies meanwhile, and the page catches up.
import assert from "node:assert/strict";
import { connect, createServer } from "node:net";
import { barrierFree, HOME, person, say, signIn } from "./person.mjs";

const line = await cable();

await person(async (page) => {
  const directors = page.getByRole("region", { name: "Directors" }).getByRole("listitem");
  const here = directors.first();
  const other = directors.nth(1);
  await page.goto(line.home);
  await other.getByText("MASTER", { exact: true }).waitFor();
  await here.getByText("BACKUP", { exact: true }).waitFor();
  await other.getByText("in sync").waitFor();
  await other.getByText("no drift").waitFor();
  await page.getByRole("heading", { name: "Site north" }).waitFor();
  await barrierFree(page, "a pair");
  await signIn(page);

  // A shared change names the peer that has it; a local one is drift.
  assert.match(await setWeight(page, 3), /Also active on/);
  assert.match(await setWeight(page, 4, { local: true }), /this director only/);
  await page.goto(`${line.home}#/`);
  await other.getByText("drift in 1 service").click();
  await page.getByRole("region", { name: "Drift between directors" }).getByRole("row", { name: /weight 4 weight 3/ }).waitFor();
  await setWeight(page, 5);
  await page.goto(`${line.home}#/`);
  await page.getByText("No alerts.").waitFor();
  await page.goto(`${line.home}#/live`);
  await page.getByRole("region", { name: "The events" }).getByText("web").first().waitFor();

  line.cut();
  await page.getByRole("alert").getByText("does not answer").waitFor();
  await page.getByText("disconnected, retrying").waitFor();
  assert.equal(await page.getByText("No alerts.").count(), 0);
  say("the line is broken");
  while (!(await isMaster())) await new Promise((wake) => setTimeout(wake, 200));

  // What happened meanwhile is told, and the picture is the present one.
  line.mend();
  await page.getByRole("alert").getByText("does not answer").waitFor({ state: "detached" });
  await page.getByRole("region", { name: "The events" }).getByText(/web.* MASTER/).first().waitFor();
  await page.goto(`${line.home}#/`);
  await here.getByText("MASTER", { exact: true }).waitFor();
  await other.getByText("there is no known backup").waitFor();
  assert.equal(await page.getByText("Site unknown").count(), 0);
  await page.getByRole("region", { name: "Alerts" }).getByText("there is no known backup").waitFor();
  await page.getByRole("region", { name: "Virtual addresses" }).getByText("no backup").waitFor();
  assert.match(await setWeight(page, 6), /Done, with warnings.*10\.90\.0\.1\b/s);
  await page.goto(`${line.home}#/`);
  say("the other one is master");

  await other.getByText("MASTER", { exact: true }).waitFor();
  await here.getByText("BACKUP", { exact: true }).waitFor();
  say("all is as before");
});
line.cut();

/**
 * Sets the server's weight, and returns what the dialog says afterwards.
 * @param {import("playwright-core").Page} page
 * @param {number} weight
 */
async function setWeight(page, weight, { local = false } = {}) {
  const dialog = page.getByRole("dialog");
  await page.goto(`${line.home}#/server/10.90.0.11%3A80`);
  await page.getByRole("button", { name: "Weight" }).click();
  await dialog.getByRole("spinbutton").fill(String(weight));
  await dialog.getByRole("checkbox", { name: "On this director only" }).setChecked(local);
  await dialog.getByRole("button", { name: "Set the weight" }).click();
  await dialog.getByRole("heading", { name: /^Done/ }).waitFor();
  const text = await dialog.innerText();
  await page.keyboard.press("Escape");
  await page.getByText(`weight ${weight}`).first().waitFor();
  return text;
}

/** Asks the daemon itself, past the page. */
async function isMaster() {
  const { directors } = await (await fetch(`${HOME}api/v1/overview`)).json();
  return directors[0].instances[0].state === "MASTER";
}

/** A port that leads to the daemon's, until it is cut: then what is open breaks off. */
async function cable() {
  const ends = new Set();
  let broken = false;
  const server = createServer((near) => {
    if (broken) return near.destroy();
    const far = connect(Number(new URL(HOME).port), "127.0.0.1");
    for (const [one, other] of [
      [near, far],
      [far, near],
    ]) {
      ends.add(one);
      one.on("error", () => other.destroy());
      one.on("close", () => ends.delete(one) && other.destroy());
      one.pipe(other);
    }
  });
  await new Promise((listens) => server.listen(0, "127.0.0.1", listens));
  server.unref();
  return {
    home: `http://127.0.0.1:${server.address().port}/`,
    cut() {
      broken = true;
      for (const end of ends) end.destroy();
    },
    mend() {
      broken = false;
    },
  };
}
