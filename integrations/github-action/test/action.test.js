// Runs the scripts that action.yml names as GitHub's runner does, against a real cluster.

import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, afterEach, before, test } from "node:test";

import { parse } from "yaml";

import { Cluster, program, start, until } from "./cluster.js";

const root = join(import.meta.dirname, "..");
const action = parse(readFileSync(join(root, "action.yml"), "utf8"));
const cluster = new Cluster();
const noLeases = async () => (await cluster.leases()).length === 0;

before(() => cluster.start());
afterEach(async () => assert.deepEqual(await cluster.leases(), []));
after(() => cluster.remove());

class Job {
  /** @param {Record<string, string>} [inputs] */
  constructor(inputs) {
    const { tenant_url, api_key, product_id } = cluster.demo;
    /** @type {Record<string, string>} */
    const given = { "server-url": tenant_url, "api-key": api_key, product: product_id, program, ...inputs };
    this.temp = mkdtempSync(join(cluster.folder, "job "));
    /** @type {Record<string, string>} */
    this.env = { PATH: process.env.PATH ?? "", HOME: this.temp, RUNNER_TEMP: this.temp };
    for (const [name, input] of Object.entries(action.inputs)) {
      const preset = (input.default ?? "").replace("${{ github.repository }}", "acme/door");
      this.env[`INPUT_${name.toUpperCase()}`] = given[name] ?? preset;
    }
    for (const file of ["GITHUB_STATE", "GITHUB_OUTPUT"]) writeFileSync((this.env[file] = join(this.temp, file)), "");
  }

  /** @param {"GITHUB_STATE" | "GITHUB_OUTPUT"} file */
  saved(file) {
    const lines = readFileSync(this.env[file], "utf8").matchAll(/^(.+?)=(.*)$/gm);
    return Object.fromEntries([...lines].map(([, name, value]) => [name, value]));
  }

  main() {
    return start(process.execPath, [join(root, action.runs.main)], { env: this.env, cwd: this.temp });
  }

  async granted() {
    const main = this.main();
    assert.equal(await main.code, 0, main.log);
    return main.log;
  }

  async waiting() {
    const main = this.main();
    await until("the step says that it waits", () => /^::notice::.*no seat/m.test(main.log));
    return main;
  }

  async post() {
    const state = Object.entries(this.saved("GITHUB_STATE")).map(([name, value]) => [`STATE_${name}`, value]);
    const env = { ...this.env, ...Object.fromEntries(state) };
    const post = start(process.execPath, [join(root, action.runs.post)], { env });
    assert.equal(await post.code, 0, post.log);
    assert.ok(!readdirSync(this.temp).some((name) => name.startsWith("cloudlicenses-")));
    return post.log;
  }

  /** Whether `run` has ended. */
  ended() {
    return existsSync(join(this.saved("GITHUB_STATE").folder, "ended"));
  }
}

test("the seat outlives the step, and the post step of every job returns it", async () => {
  const job = new Job({ count: "2" });
  const log = await job.granted();
  const [lease] = await cluster.leases();
  assert.deepEqual(
    [lease.lease_id, lease.user, lease.count],
    [job.saved("GITHUB_OUTPUT")["lease-id"], "github:acme/door", 2],
  );
  assert.equal(log, `::add-mask::${cluster.demo.api_key}\nHolding ${lease.lease_id} until the job ends.\n`);
  assert.equal(action.runs["post-if"], "always()");
  assert.equal(await job.post(), `Returned ${lease.lease_id}.\n`);
});

test("a job that takes no overage waits for a committed seat", async () => {
  const others = await cluster.checkout(5);
  const job = new Job({ overage: "false" });
  const main = await job.waiting();
  await cluster.giveBack(others);
  assert.equal(await main.code, 0, main.log);
  assert.equal((await cluster.leases()).length, 1);
  assert.match(await job.post(), /^Returned/);
});

test("the wait has a limit", async () => {
  const others = await cluster.checkout(20);
  const job = new Job({ wait: "1s" });
  const main = job.main();
  assert.equal(await main.code, 1);
  assert.match(main.log, /^::error::.*no seat came free in time/m);
  assert.equal(await job.post(), "");
  await cluster.giveBack(others);
});

// The runner sends these to the step's process alone, one after the other.
for (const signal of /** @type {const} */ (["SIGINT", "SIGKILL"])) {
  test(`a job that is canceled by ${signal} stops waiting`, async () => {
    const others = await cluster.checkout(20);
    const job = new Job();
    const main = await job.waiting();
    main.child.kill(signal);
    assert.notEqual(await main.code, 0);
    assert.equal(job.ended(), signal === "SIGINT");
    const began = Date.now();
    await job.post();
    assert.ok(Date.now() - began < 30_000, "the post step gave up on the keeper");
    await cluster.giveBack(others);
  });
}

test("the seat comes back if the runner dies", async () => {
  const job = new Job();
  const script = '"$0" "$1" && echo granted && exec sleep 300';
  const runner = start("bash", ["-c", script, process.execPath, join(root, action.runs.main)], { env: job.env });
  await until("the step ends", () => runner.log.includes("granted"));
  assert.equal((await cluster.leases()).length, 1);
  runner.child.kill("SIGKILL");
  await until("the seat is back", noLeases);
});

test("the seat comes back if the runner empties its folder", async () => {
  const job = new Job();
  await job.granted();
  rmSync(job.temp, { recursive: true });
  await until("the seat is back", noLeases);
});

test("inputs stay text", async () => {
  const user = `-x "$(touch made)"; 'a' \`touch made\``;
  const job = new Job({ user });
  await job.granted();
  assert.equal((await cluster.leases())[0].user, user);
  await job.post();
  assert.ok(!existsSync(join(job.temp, "made")));
});

test("bad inputs fail the step with one line that names them", async () => {
  const wrongKey = "clsk_mercedes_wrong";
  for (const [name, value, error] of [
    ["api-key", "", "api-key is empty"],
    ["api-key", wrongKey, "the API key is not valid"],
    ["overage", "no", "neither true nor false"],
    ["wait", "soon", "--wait"],
    ["product", "cad\n::warning::100%", "cad%0A::warning::100%25"],
    ["program", "/missing/cloudlicenses", "install cloudlicenses"],
  ]) {
    const job = new Job({ [name]: value });
    const main = job.main();
    assert.equal(await main.code, 1, name);
    const said = main.log.replace(/^::add-mask::.*\n/, "");
    assert.match(said, /^::error::.*\n$/);
    assert.ok(said.includes(error) && !said.includes(wrongKey) && !said.includes(cluster.demo.api_key), said);
    assert.equal(await job.post(), "");
  }
});
