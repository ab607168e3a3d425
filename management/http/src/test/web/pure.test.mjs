// The page's logic, without a browser: node --test management/http/src/test/web/pure.test.mjs
import assert from "node:assert/strict";
import { test } from "node:test";
import { ofReload } from "../../main/web/pure/answers.js";
import { outcomes, reasons, served } from "../../main/web/pure/clients.js";
import { census } from "../../main/web/pure/census.js";
import { curve, marks } from "../../main/web/pure/curve.js";
import { hostAndPort, searchOf } from "../../main/web/pure/filter.js";
import { changed, whole } from "../../main/web/pure/news.js";
import { filtered, sorted } from "../../main/web/pure/order.js";
import { bySite, scopeOf } from "../../main/web/pure/peers.js";
import { periodOf, ticksOf, titleOf } from "../../main/web/pure/period.js";
import { ofDirector, picture } from "../../main/web/pure/picture.js";
import { link, read } from "../../main/web/pure/place.js";
import { pause, rate, rates } from "../../main/web/pure/rates.js";
import { firstServers, ofReal, serverNote } from "../../main/web/pure/servers.js";
import { ofServer, ofService } from "../../main/web/pure/states.js";
import { messages } from "../../main/web/pure/stream.js";
import { strip } from "../../main/web/pure/strip.js";
import { summands } from "../../main/web/pure/terms.js";
import { totals } from "../../main/web/pure/totals.js";
import { lineOf, linkOf, toneOf, troubles } from "../../main/web/pure/trouble.js";
import { windowOf } from "../../main/web/pure/window.js";
import * as words from "../../main/web/pure/words.js";

const service = (name, more = {}) => ({
  name,
  vip: name.split(":")[0],
  port: 80,
  protocol: "tcp",
  scheduler: "wlc",
  mode: "DR",
  state: "up",
  unchecked: false,
  serving: "master",
  servers_up: 2,
  servers: 2,
  draining: 0,
  active: 0,
  connections: 0,
  in_packets: 0,
  in_bytes: 0,
  since: null,
  ...more,
});

const instance = (vrid, state, addresses, more = {}) => ({
  name: null,
  vrid,
  state,
  priority: 100,
  addresses,
  since: null,
  cause: null,
  ...more,
});

const director = (name, instances, more = {}) => ({
  name,
  address: name === "lb1" ? null : "192.0.2.3",
  here: name === "lb1",
  answers: true,
  reason: null,
  instances,
  ...more,
});

const peer = (more = {}) => ({
  name: "lb2",
  version: "1",
  site: null,
  sync: "in_sync",
  text: "in sync",
  services: "same",
  drifted: 0,
  problem_groups: [],
  trouble_count: 0,
  backup_of: ["web"],
  ...more,
});

const group = (severity, summary, count = 1) => ({ problem: { severity, summary }, count });

const DOWN = director("lb2", [], { answers: false, state: peer({ sync: "down" }) });

const overview = (directors, services = []) => ({ directors, services });

test("numbers are short, and unknown ones are not zero", () => {
  const expected = [
    [0, "0"],
    [0.04, "<0.1"],
    [0.5, "0.5"],
    [3.25, "3.3"],
    [42.4, "42"],
    [999.7, "1.0 k"],
    [1234, "1.2 k"],
    [81_200, "81 k"],
    [999_960, "1.0 M"],
    [null, "–"],
  ];
  for (const [n, text] of expected) assert.equal(words.short(n), text);
});

test("times say two units at most", () => {
  const expected = [
    [0, "0 s"],
    [59, "59 s"],
    [101, "1 min 41 s"],
    [600, "10 min"],
    [7500, "2 h 5 min"],
    [90_000, "1 d 1 h"],
    [86_400 * 12, "12 d"],
  ];
  for (const [seconds, text] of expected) assert.equal(words.lasting(seconds), text);
});

test("a name is quoted for the shell", () => {
  assert.equal(words.quoted("it's"), `'it'\\''s'`);
});

test("a rate needs two answers of one daemon", () => {
  const reading = (n) => ({ connections: n, in_packets: 10 * n, in_bytes: 100 * n });
  assert.deepEqual(rate(reading(10), reading(30), 2), { connections: 10, packets: 100, bytes: 1000, drops: 0 });
  assert.equal(rate({ ...reading(10), dropped: 4 }, { ...reading(30), dropped: 10 }, 2)?.drops, 3);
  assert.equal(rate(undefined, reading(30), 2), null);
  assert.equal(rate(reading(30), reading(10), 2), null);
  const of = (n) => [{ name: "a", ...reading(n) }];
  assert.equal(rates(null, { at: 0, things: of(1) }, (one) => one.name).size, 0);
  const second = rates({ at: 0, things: of(1) }, { at: 500, things: of(2) }, (one) => one.name);
  assert.equal(second.get("a").connections, 2);
});

test("a page left open takes less than a hundredth of the daemon's time", () => {
  assert.equal(pause(3), 2000);
  assert.equal(pause(20), 3000);
});

test("slow answers never leave old news standing", () => {
  assert.equal(pause(600), 5000);
});

test("what is not checked is never up", () => {
  assert.deepEqual(ofService(service("a:80", { unchecked: true })), { word: "not checked", tone: "off" });
  assert.equal(ofService(service("a:80", { unchecked: true, state: "down" })).tone, "bad");
  assert.equal(ofServer("going_down").word, "going down");
  assert.deepEqual(ofServer("of_a_later_version"), { word: "of a later version", tone: "warn" });
});

test("services come by what is wrong, then by load, then by name", () => {
  const all = [
    service("quiet:80"),
    service("busy:80"),
    service("unchecked:80", { unchecked: true }),
    service("degraded:80", { state: "degraded" }),
    service("down:80", { state: "down" }),
    service("also quiet:80"),
  ];
  const load = new Map([["busy:80", { connections: 1, packets: 5000, bytes: 1 }]]);
  assert.deepEqual(
    sorted(all, load).map((one) => one.name.split(":")[0]),
    ["down", "degraded", "busy", "also quiet", "quiet", "unchecked"],
  );
});

test("a filter's words must all be there", () => {
  const all = [service("192.0.2.10:80/tcp"), service("192.0.2.11:80/tcp", { state: "below_quorum" })];
  const names = (filter) => filtered(all, filter).map((one) => one.vip);
  assert.deepEqual(names(""), ["192.0.2.10", "192.0.2.11"]);
  assert.deepEqual(names("WLC below quorum"), ["192.0.2.11"]);
  assert.deepEqual(names(":80 -quorum"), ["192.0.2.10"]);
  assert.deepEqual(names("nothing"), []);
  assert.equal(filtered(all, "nothing", new Set(["192.0.2.10:80/tcp"])).length, 1);
});

test("a filter finds a service by what its row and its page show", () => {
  const all = [service("192.0.2.10:80/tcp", { service_name: "shop", draining: 1, serving: "standby" }), service("192.0.2.11:80/tcp")];
  for (const text of ["shop (192.0.2.10:80/tcp)", "drained", "maintenance", "not served here"]) assert.deepEqual(filtered(all, text), [all[0]], text);
});

test("addresses lead to the director that is master", () => {
  const here = director("lb1", [
    instance(51, "MASTER", ["192.0.2.10"], { name: "web" }),
    instance(52, "BACKUP", ["192.0.2.12"], { name: "mail" }),
  ]);
  const there = director("lb2", [
    instance(51, "BACKUP", ["192.0.2.10"]),
    instance(52, "MASTER", ["192.0.2.12"]),
  ]);
  const { entries, pools } = picture(
    overview([here, there], [service("192.0.2.10:80"), service("192.0.2.12:25"), service("198.51.100.1:80")]),
    new Map(),
  );
  assert.deepEqual(
    entries.map((one) => [one.name, one.masters, one.problem]),
    [
      ["web", [0], ""],
      ["mail", [1], ""],
      ["No VRRP", [0], ""],
    ],
  );
  assert.deepEqual(Object.fromEntries(pools.map((pool) => [pool.id, pool.from])), {
    "192.0.2.10:80": [0],
    "192.0.2.12:25": [1],
    "198.51.100.1:80": [0],
  });
});

test("no client comes for an address that is withdrawn", () => {
  const services = [{ ...service("198.51.100.1:80"), serving: "withdrawn" }];
  const [entry] = picture(overview([director("lb1", [])], services), new Map()).entries;
  assert.deepEqual([entry.masters, entry.problem], [[], "withdrawn"]);
});

test("two masters are a fault, and none is", () => {
  const of = (a, b) =>
    picture(
      overview([
        director("lb1", [instance(51, a, ["192.0.2.10"], { name: "web", master: null })]),
        director("lb2", [instance(51, b, ["192.0.2.10"])]),
      ]),
      new Map(),
    ).entries[0];
  assert.equal(of("MASTER", "MASTER").problem, "2 masters at once");
  assert.equal(of("FAULT", "FAULT").problem, "no master");
  assert.equal(of("BACKUP", "BACKUP").tone, "bad");
});

test("each site of a cluster elects its own master of the same address", () => {
  const at = (name, election, state) => director(name, [instance(51, state, ["192.0.2.10"])], { election });
  const of = (...directors) => picture(overview(directors, [service("192.0.2.10:80")]), new Map());
  const dark = director("lb4", [], { election: "west", answers: false, away_since: "2026-12-22T12:00:00Z" });
  const { entries, pools } = of(at("lb1", "north", "MASTER"), at("lb2", "south", "MASTER"), at("lb3", "south", "BACKUP"), dark);
  assert.deepEqual(
    entries.map(({ site, masters, problem, services }) => [site, masters, problem, services]),
    [
      ["north", [0], "", 1],
      ["south", [1], "", 0],
    ],
  );
  assert.deepEqual(pools[0].from, [0]);
  assert.equal(of(at("lb1", "north", "MASTER"), at("lb2", "north", "MASTER")).entries[0].problem, "2 masters at once");
});

test("a master that only its adverts tell of is there", () => {
  const backup = instance(51, "BACKUP", ["192.0.2.10"], { name: "web", master: "192.0.2.3" });
  const alone = picture(overview([director("lb1", [backup])]), new Map());
  assert.deepEqual(alone.entries[0].masters, [1]);
  assert.equal(alone.directors[1].address, "192.0.2.3");
  const silent = director(null, [], { address: "192.0.2.3", answers: false, reason: "no connection" });
  const known = picture(overview([director("lb1", [backup]), silent]), new Map());
  assert.equal(known.directors.length, 2);
  assert.equal(known.directors[1].instances[0].state, "MASTER");
});

test("many services are a few by name and the rest as one", () => {
  const services = Array.from({ length: 10_000 }, (_, i) =>
    service(`10.0.${i >> 8}.${i & 255}:80`, i === 7777 ? { state: "down", servers_up: 0 } : {}),
  );
  const { pools } = picture(overview([director("lb1", [])], services), new Map());
  assert.equal(pools.length, 7);
  assert.equal(pools[0].word, "down");
  assert.equal(pools.at(-1).count, 9994);
  assert.equal(pools.at(-1).tone, "ok");
});

test("a day is cut into its states, and what nobody knows stays open", () => {
  const now = Date.parse("2026-12-22T12:00:00Z");
  const hours = (n) => now - n * 3600_000;
  const iso = (n) => new Date(hours(n)).toISOString();
  const day = { from: hours(24), to: now };
  const pieces = strip(
    [
      { at: iso(1), state: "up" },
      { at: iso(2), state: "down" },
      { at: iso(30), state: "up" },
    ],
    { state: "up", since: iso(1) },
    day,
  );
  assert.deepEqual(pieces, [
    { from: hours(24), to: hours(2), state: "up" },
    { from: hours(2), to: hours(1), state: "down" },
    { from: hours(1), to: now, state: "up" },
  ]);
  assert.deepEqual(strip([], { state: "up", since: iso(3) }, day)[0], { from: hours(24), to: hours(3), state: "" });
  assert.deepEqual(strip([], { state: "up", since: iso(40) }, day), [{ from: hours(24), to: now, state: "up" }]);
});

test("only rows that are seen are in the document", () => {
  const list = { count: 10_000, row: 40, spare: 5, taller: [] };
  assert.deepEqual(windowOf({ ...list, from: 0, to: 800 }), { first: 0, last: 26, above: 0, below: 398_960 });
  const { first, last, above, below } = windowOf({
    ...list,
    from: 4000,
    to: 4800,
    taller: [{ place: 10, height: 400 }],
  });
  assert.deepEqual([first, last], [85, 116]);
  assert.equal(above, 85 * 40 + 400);
  assert.equal(above + (last - first) * 40 + below, 10_000 * 40 + 400);
});

test("a place survives the address bar", () => {
  const there = link("service", "[2001:db8::1]:80/tcp", { filter: "a b&c", open: "" });
  assert.deepEqual(read(there), {
    view: "service",
    name: "[2001:db8::1]:80/tcp",
    query: { filter: "a b&c" },
  });
  assert.equal(read("#/nowhere").view, "cluster");
  assert.equal(read("#/service/%").name, "%");
});

test("changes are told in a few sentences", () => {
  const before = overview([director("lb1", [instance(51, "BACKUP", [], { name: "web" })])], [service("a:80")]);
  const now = overview(
    [director("lb1", [instance(51, "MASTER", [], { name: "web" })])],
    [service("a:80", { state: "degraded", servers_up: 1 })],
  );
  assert.deepEqual(changed(before, now), [
    "web is MASTER, and was BACKUP",
    "a:80 is degraded: 1 of 2 servers up",
  ]);
  assert.deepEqual(changed(now, now), []);
});

test("a stream's messages may come in pieces", () => {
  const whole = "id: 7\nevent: real_down\ndata: {\"a\":1}\n\n: still here\n\nid: 8\ndata: x";
  const first = messages(whole);
  assert.deepEqual(first.messages, [{ id: "7", event: "real_down", data: '{"a":1}' }]);
  assert.deepEqual(messages(`${first.rest}\ndata: y\n\n`).messages, [{ id: "8", event: "message", data: "x\ny" }]);
});

test("a priority is a sum", () => {
  const trackers = [
    { kind: "script", name: "chk", term: -20, evidence: "exit 1" },
    { kind: "script", name: "idle", term: 0, evidence: "exit 0" },
    { kind: "interface", name: "eth1", term: 5, evidence: "" },
  ];
  assert.deepEqual(summands({ priority: 150, trackers }), [
    { value: "150", text: "base", evidence: "" },
    { value: "−20", text: "script chk", evidence: "exit 1" },
    { value: "+5", text: "interface eth1", evidence: "" },
  ]);
});

test("connections are counted by client, server and state", () => {
  const one = (client, server, state) => ({ client, server, state });
  const { clients, states } = census([one("b", "s", "X"), one("a", "s", "X"), one("b", "s", "Y")]);
  assert.deepEqual(clients, [
    { name: "b", n: 2 },
    { name: "a", n: 1 },
  ]);
  assert.equal(states[0].name, "X");
});

test("a chart's line fills its width, and its marks are round", () => {
  assert.equal(curve([0, 10, 20], 20), "M0 100L1 50L2 0");
  assert.deepEqual(marks(1), [0, 0.5, 1]);
  assert.deepEqual(marks(4200), [0, 2000, 4000]);
  assert.deepEqual(marks(9999), [0, 5000]);
});

test("a young daemon's strip covers its own lifetime, and an old one's a day", () => {
  const now = Date.parse("2026-12-22T12:03:20Z");
  const changes = [
    { at: "2026-12-22T12:00:20Z", state: "up" },
    { at: "2026-12-22T12:02:20Z", state: "down" },
  ];
  const young = periodOf([null, ...changes.map((one) => one.at)], now);
  assert.equal(titleOf(young), "Last 3 min");
  assert.deepEqual(
    strip(changes, { state: "down", since: changes[1].at }, young).map(({ from, to, state }) => [state, to - from]),
    [
      ["up", 120_000],
      ["down", 60_000],
    ],
  );
  assert.deepEqual(
    ticksOf(young).ticks.map(({ at }) => new Date(at).toISOString().slice(11, 19)),
    ["12:01:00", "12:02:00", "12:03:00"],
  );
  assert.equal(titleOf(periodOf(["2026-12-01T00:00:00Z"], now)), "Last 24 hours");
});

test("every time axis has from one to five labels", () => {
  for (let seconds = 10; seconds < 90_000; seconds = Math.ceil(seconds * 1.07)) {
    const to = Date.parse("2026-12-22T12:03:20Z") + seconds * 777;
    const { length } = ticksOf(periodOf([new Date(to - seconds * 1000).toISOString()], to)).ticks;
    assert.ok(length >= 1 && length <= 5, `${length} labels for ${seconds} s`);
  }
});

test("an answer with changes alone completes the one before", () => {
  const before = { ...overview([], [service("a:80"), service("b:80")]), edition: 7 };
  const next = { ...overview([], [service("b:80", { state: "down" })]), edition: 8, since: 7 };
  assert.deepEqual(
    whole(before, next).services.map((one) => [one.name, one.state]),
    [
      ["a:80", "up"],
      ["b:80", "down"],
    ],
  );
  assert.equal(whole(before, { ...next, since: null }).services.length, 1);
  assert.equal(whole(null, next).services.length, 1);
});

test("a dead service comes before 200 minor problems, whatever their texts say", () => {
  const groups = [group("notice", "all is down"), group("warning", "web is down", 199), group("critical", "shop")];
  const all = troubles({ problem_groups: groups, directors: [] });
  assert.deepEqual(all.map(lineOf), ["shop", "web is down (and 198 more like it)", "all is down"]);
  assert.deepEqual(all.map(toneOf), ["bad", "warn", "off"]);
});

test("an alert links its subject, if this director has it", () => {
  const id = "192.0.2.10:80/tcp";
  const now = { services: [service(id)], directors: [director("lb1", [{ name: "web" }])] };
  assert.equal(linkOf({ kind: "service", id }, now), `#/service/${encodeURIComponent(id)}`);
  assert.equal(linkOf({ kind: "instance", id: "web" }, now), "#/instance/web");
  assert.equal(linkOf({ kind: "service", id: "web" }, now), "");
  assert.equal(linkOf({ kind: "script", id: "web" }, now), "");
});

test("there is an alert while a peer is down or has one, and a critical one comes first", () => {
  const alerts = (other, ...own) =>
    troubles({ directors: [director("lb1", []), other], problem_groups: own }).map((one) => [one.peer, lineOf(one)]);
  const having = (...groups) => director("lb2", [], { state: peer({ problem_groups: groups }) });
  const fault = group("warning", "web is FAULT");
  assert.deepEqual(alerts(having()), []);
  assert.deepEqual(alerts(DOWN), [["", "lb2 does not answer"]]);
  assert.deepEqual(alerts(having(fault)), [["lb2", "web is FAULT"]]);
  assert.deepEqual(alerts(having(group("critical", "shop is down"), fault), fault), [["lb2", "shop is down"], ["", "web is FAULT"]]);
});

test("a problem that several directors share is one alert", () => {
  const alerts = (own, ...others) =>
    troubles({
      directors: [director("lb1", []), ...others.map((one, i) => director(`lb${i + 2}`, [], { state: peer({ problem_groups: [one] }) }))],
      problem_groups: own,
    }).map((one) => [one.peer, toneOf(one)]);
  const [warning, critical] = [group("warning", "shop"), group("critical", "shop")];
  assert.deepEqual(alerts([], warning, warning), [["lb2, lb3", "warn"]]);
  assert.deepEqual(alerts([critical], critical, critical), [["", "bad"]]);
  assert.deepEqual(alerts([warning], warning, critical), [["lb3", "bad"], ["", "warn"]]);
});

test("an address without a backup is not healthy", () => {
  const here = director("lb1", [instance(51, "MASTER", ["192.0.2.10"], { name: "web" })]);
  const problem = (...others) => picture(overview([here, ...others]), new Map()).entries[0].problem;
  const other = (state) => director("lb2", [instance(51, state, ["192.0.2.10"])], { state: peer() });
  assert.equal(problem(), "");
  assert.equal(problem(other("BACKUP")), "");
  assert.equal(problem(other("BACKUP"), DOWN), "");
  assert.equal(problem({ ...other("BACKUP"), state: peer({ backup_of: [] }) }), "no backup");
  assert.equal(problem(other("FAULT")), "no backup");
  assert.equal(problem(DOWN), "no backup");
});

test("a peer's card has the color of its sync state, drift and alerts", () => {
  const tone = (more) => ofDirector(director("lb2", [], { state: peer(more) }));
  assert.equal(tone({}), "ok");
  assert.equal(tone({ sync: "one_way" }), "warn");
  assert.equal(tone({ services: "different", drifted: 1 }), "warn");
  assert.equal(tone({ problem_groups: [group("notice", "x")] }), "ok");
  assert.equal(tone({ problem_groups: [group("warning", "x")] }), "warn");
  assert.equal(tone({ problem_groups: [group("critical", "x")] }), "bad");
  assert.equal(ofDirector(DOWN), "bad");
});

test("directors are grouped by site, and each site has its state and its servers", () => {
  const at = (address) => ({ ...DOWN, address });
  const directors = [director("lb1", []), at("10.2.0.11"), at("10.3.0.11"), at("10.9.0.11")];
  const line = (name, state, up, servers, ...all) => ({ name, state, servers_up: up, servers, directors: all });
  const site = {
    name: "north",
    state: "up",
    addresses: [{ address: "192.0.2.10", healthy: false, reason: "no quorum" }],
    sites: [
      line("north", "serving", 2, 2, { address: null, here: true }),
      line("south", "borrowing", 0, 1, { address: "10.2.0.11", here: false }),
      line("east", "unreachable", null, null, { address: "10.3.0.11", here: false }),
      line("west", "drained", null, null),
    ],
  };
  assert.deepEqual(
    bySite(directors, site).map(({ name, label, servers, members }) => [name, label?.word, servers, members]),
    [
      ["north", "degraded", "2 of 2 servers up", [0]],
      ["south", "borrowing", "0 of 1 server up", [1]],
      ["east", "unreachable", "", [2]],
      ["west", "drained", "", []],
      [null, undefined, "", [3]],
    ],
  );
  assert.deepEqual(bySite(directors, null), [{ name: null, label: null, servers: "", faults: [], members: [0, 1, 2, 3] }]);
});

test("every headline figure has a label and a unit, and counts what is wrong", () => {
  const services = [
    service("a:80", { state: "down", servers_up: 0 }),
    service("b:80", { servers_up: 1, draining: 1, active: 7 }),
  ];
  const figures = totals({ name: "lb1", directors: [director("lb1", []), DOWN], services }, new Map());
  assert.deepEqual(
    figures.map(({ label, value, unit, note, tone }) => [`${label}: ${value} ${unit}`, note, tone]),
    [
      ["Directors: 1 of 2 up", "1 not answering", "bad"],
      ["Services: 1 of 2 up", "1 down", "bad"],
      ["Servers: 1 of 4 in rotation", "2 unavailable, 1 taken out", "warn"],
      ["Connections: 7 open", "on lb1", null],
      ["Clients served: 0 per second", "0/s failed, on all directors", null],
      ["Traffic from clients: – bit/s", "", null],
    ],
  );
});

test("client rates are those of the whole cluster, also on a backup, and say what is unknown", () => {
  const recent = { denied: 1, limit: 0, no_server: 0, refused: 44, unanswered: 0, other: 0 };
  const clients = { served_per_second: 1, failed_per_second: 9, unverified_per_second: 0, recent };
  const services = [service("a:80", { serving: "standby", clients })];
  const overview = { name: "lb2", directors: [director("lb2", [])], services, rates_lack: ["lb3 is not connected"] };
  assert.deepEqual(
    totals(overview, new Map()).find((one) => one.label === "Clients served"),
    { label: "Clients served", value: "1", unit: "per second", note: "9/s failed, without 1 director", tone: "warn" },
  );
  assert.equal(outcomes(clients), "1/s served, 9/s failed");
  assert.equal(reasons(clients), "refused by the server; denied by allow, deny or a block");
  const direct = { served_per_second: 0, failed_per_second: 0, unverified_per_second: 20 };
  assert.equal(outcomes(direct), "20/s forwarded (outcome not visible), 0/s failed");
  assert.equal(served([clients, direct, null]), "21?");
});

test("draining, drained and maintenance are told apart, whatever the checks say", () => {
  const shown = (state, drain, connections) => {
    const real = { state, drain: { state: drain, connections } };
    return `${ofReal(real).word}: ${serverNote(real)}`;
  };
  assert.equal(shown("draining", "draining", 12), "draining: 12 connections left");
  assert.equal(shown("down", "draining", 1), "draining: 1 connection left, check fails");
  assert.equal(shown("draining", "drained", 0), "drained: no connections left");
  assert.equal(shown("maintenance", "maintenance", 0), "maintenance: no connections left");
});

test("a paused server is shown with the reason, although its checks have it up", () => {
  const real = { state: "up", paused: "connection refused" };
  assert.deepEqual(ofReal(real), { word: "paused", tone: "warn" });
  assert.equal(serverNote(real), "connection refused");
  assert.deepEqual(firstServers([{ state: "up" }, real], 1), [real]);
});

test("healthy servers are the first to be left out, and the order stays", () => {
  const reals = [{ state: "up" }, { state: "draining", drain: { state: "drained" } }, { state: "up" }, { state: "down" }];
  assert.deepEqual(
    firstServers(reals, 3).map((one) => reals.indexOf(one)),
    [0, 1, 3],
  );
});

test("before a change, the operator learns which directors it will reach", () => {
  const here = director("lb1", []);
  const scope = (shared, local, ...others) => scopeOf({ directors: [here, ...others], shares_changes: shared }, local).join(" ");
  const there = director("lb2", [], { state: peer() });
  assert.equal(scope(false, false), "");
  assert.match(scope(false, false, there), /this director only: repeat it on lb2/);
  assert.match(scope(true, true, there), /this director only, and not to lb2/);
  assert.equal(scope(true, false, there), "This change is shared with the other directors.");
  assert.match(scope(true, false, DOWN), /lb2 does not answer, and will get the change when it returns/);
});

test("a trace takes an endpoint as the tables show it", () => {
  for (const [text, host, port] of [
    ["web1 (192.0.2.21:80)", "192.0.2.21", "80"],
    ["192.0.2.10:80 tcp", "192.0.2.10", "80"],
    ["[2001:db8::1]:443/udp", "2001:db8::1", "443"],
    ["2001:db8::80", "2001:db8::80", ""],
    ["192.0.2.0/24", "192.0.2.0/24", ""],
  ]) {
    assert.deepEqual(hostAndPort(text), { host, port });
  }
  assert.equal(searchOf("-web-1 up -db"), "web-1 up db");
});

test("the answer to a rollback begins with what is active, and the new errors", () => {
  const answer = { result: "in_force", changes: ["x"], file_faults: [], new_errors: ["wieght is unknown"], active: "ID 3 stays active" };
  assert.deepEqual(ofReload(answer), [{ main: "Now: ID 3 stays active." }, { warning: "New error: wieght is unknown" }, "x"]);
  assert.deepEqual(ofReload({ ...answer, result: "possible" })[0], { main: "Afterwards: ID 3 stays active." });
});
