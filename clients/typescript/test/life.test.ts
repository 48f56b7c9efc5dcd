// The times of docs/reference/lease-life.md, on a virtual clock and without a network.

import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { LeaseLapsedError, LicenseClient, type Lease } from '../src/index.js';
import { Transport } from '../src/transport.js';
import type { Json } from '../src/wire.js';

const HOUR = 3600;
const NIGHT = 8 * HOUR;
const TTL = 300;
const STEP_MS = 100;
const user = 'alice';

let monotonic = performance.now();
let wall = Date.now();
performance.now = () => monotonic;
Date.now = () => wall;

/** A client with its clocks and its server. Times are in seconds. */
class Laptop {
  readonly client: LicenseClient;
  online = true;
  /** Is the reply to all requests. */
  problem: Json | undefined;
  /** While it is set, requests wait in it for their replies. */
  held: (() => void)[] | undefined;
  requests = 0;
  readonly #t: TestContext;
  #leases = 0;
  #expiresAt = 0;

  constructor(t: TestContext, grace: number) {
    this.#t = t;
    t.mock.timers.enable({ apis: ['setTimeout'] });
    Transport.prototype.exchange = async (call, _, limit) => {
      this.requests++;
      if (!this.online) throw new Error('no network');
      const reply = this.problem ?? this.#answer(call.path);
      if (this.held) await limit.wait(new Promise<void>((resolve) => this.held?.push(resolve)));
      if (limit.ended) throw limit.reason;
      return { status: Number(reply.status ?? 200), headers: { 'retry-after': '3600' }, body: JSON.stringify(reply) };
    };
    this.client = new LicenseClient({ serverUrl: 'http://a.localhost', apiKey: 'k', productId: 'p', leaseDir: false, graceMs: grace * 1000 });
  }

  #answer(path: string): Json {
    if (path.endsWith('checkout')) this.#leases++;
    else if (wall > this.#expiresAt) return { status: 410, code: 'lease_expired' };
    this.#expiresAt = wall + TTL * 1000;
    return { lease_id: `lease-${this.#leases}`, issued_at: new Date(wall), expires_at: new Date(this.#expiresAt), heartbeat_seconds: TTL / 3 };
  }

  /** Only a suspended machine's monotonic clock stands still. */
  pass(seconds: number, how = 'running'): void {
    wall += seconds * 1000;
    if (how === 'suspended') return;
    monotonic += seconds * 1000;
    this.#t.mock.timers.tick(seconds * 1000);
  }

  async run(seconds: number): Promise<void> {
    for (let ms = 0; ms < seconds * 1000; ms += STEP_MS) {
      await new Promise(setImmediate);
      this.pass(STEP_MS / 1000);
    }
  }

  /** Takes the network away, and expects the lapse within a span of time. */
  async lapses(lease: Lease, from: number, to = from + 2): Promise<void> {
    this.online = false;
    await this.run(from);
    assert.equal(lease.signal.aborted, false);
    await this.run(to - from);
    assert.ok(lease.signal.reason instanceof LeaseLapsedError);
  }
}

function story(name: string, grace: number, play: (laptop: Laptop, lease: Lease) => Promise<void>): void {
  test(name, async (t) => {
    const laptop = new Laptop(t, grace);
    await play(laptop, await laptop.client.checkout({ user }));
    Object.assign(laptop, { online: true, held: undefined, problem: { status: 410, code: 'lease_released' } });
    await laptop.client.close();
  });
}

for (const how of ['suspended', 'stopped']) {
  story(`${how} for a night, a lease waits for the network, for two minutes`, 0, async (laptop, lease) => {
    for (const [seconds, id] of [[12, 'lease-2'], [100, 'lease-3']] as const) {
      laptop.online = false;
      laptop.pass(NIGHT, how);
      await laptop.run(seconds);
      laptop.online = true;
      await laptop.run(130);
      assert.deepEqual([lease.id, lease.signal.aborted], [id, false]);
    }
    laptop.online = false;
    laptop.pass(NIGHT, how);
    await laptop.lapses(lease, 119);
  });

  story(`${how} again and again, a program gains no time awake`, 120, async (laptop, lease) => {
    laptop.online = false;
    for (let i = 0; i < 4; i++) {
      await laptop.run(100);
      laptop.pass(NIGHT, how);
    }
    await laptop.lapses(lease, 15, 20);
  });

  story(`${how} during a heartbeat, a program sends the next at once`, HOUR, async (laptop, lease) => {
    laptop.held = [];
    await laptop.run(101);
    laptop.held = undefined;
    laptop.pass(NIGHT, how);
    await laptop.run(1);
    assert.equal(lease.id, 'lease-2');
  });
}

story('a heartbeat that is answered after a sleep confirms from when it was sent', 0, async (laptop, lease) => {
  laptop.held = [];
  await laptop.run(101);
  laptop.pass(NIGHT, 'suspended');
  for (const answer of laptop.held) answer();
  await laptop.lapses(lease, 119);
});

story('so does a checkout', HOUR, async (laptop) => {
  laptop.held = [];
  const checkout = laptop.client.checkout({ user });
  await laptop.run(1);
  laptop.pass(NIGHT, 'suspended');
  for (const answer of laptop.held) answer();
  await laptop.lapses(await checkout, 119);
});

story('an event loop that is blocked during each heartbeat keeps its lease', 0, async (laptop, lease) => {
  laptop.held = [];
  for (let i = 0; i < 2 * TTL; i++) {
    laptop.pass(4);
    for (const answer of laptop.held.splice(0, i % 2)) answer();
    await laptop.run(0.1);
  }
  assert.equal(lease.signal.aborted, false);
});

story('an ended license is asked for four times in an interval, and has no grace period', HOUR, async (laptop, lease) => {
  laptop.problem = { status: 403, code: 'license_not_active' };
  await laptop.run(101);
  laptop.requests = 0;
  await laptop.run(101);
  assert.equal(laptop.requests, 4);
  await laptop.lapses(lease, 97);
  assert.equal(lease.refusal?.name, 'LicenseNotActiveError');
});

story('a replacement waits as asked for up to half its time, and a rate limit is no refusal', 0, async (laptop, lease) => {
  laptop.problem = { status: 410, code: 'lease_expired' };
  laptop.held = [];
  await laptop.run(101);
  laptop.problem = { status: 429, code: 'rate_limited' };
  laptop.requests = 0;
  for (const answer of laptop.held.splice(0)) answer();
  laptop.held = undefined;
  await laptop.run(95);
  assert.deepEqual([laptop.requests, lease.refusal], [1, undefined]);
  laptop.problem = undefined;
  await laptop.run(10);
  assert.equal(lease.id, 'lease-2');
});

story("a server's fault is no refusal, and is tried again within the grace period whatever it asks", HOUR, async (laptop, lease) => {
  laptop.problem = { status: 500, code: 'internal' };
  await laptop.run(2 * TTL);
  assert.equal(lease.refusal, undefined);
  laptop.problem = undefined;
  await laptop.run(HOUR / 2 - TTL);
  assert.equal(lease.id, 'lease-2');
});
