import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { ConfigError, UnfinishedError } from '../src/index.js';
import { clock } from '../src/time.js';
import { leap, never, Server, until } from './server.js';

const HOUR = 3600_000;
const user = 'alice';

test('the clock counts a leap forward as sleep, and ignores one backward', () => {
  const start = clock.now();
  leap(HOUR);
  assert.ok(clock.now() - start > HOUR - 100);
  const before = clock.now();
  leap(-HOUR / 2);
  const passed = clock.now() - before;
  assert.ok(passed >= 0 && passed < 60_000);
});

test('a heartbeat follows a short sleep, and saves a lease that the server still has after a long one', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client().checkout({ user });
  for (const ms of [5000, HOUR]) {
    const before = lease.expiresAt;
    leap(ms);
    await until(() => lease.expiresAt > before);
  }
  assert.equal(lease.signal.aborted, false);
});

test('a lease that expired during sleep is checked out again', async (t) => {
  const server = await Server.start(t);
  const client = server.client();
  const lease = await client.checkout({ user });
  server.live.clear();
  leap(HOUR);
  await until(() => lease.id === 'lease-2');
  assert.equal(lease.signal.aborted, false);
  await client.returnLicense('lease-1');
  assert.equal(server.live.size, 0, 'the first ID still names the lease');
});

test('a return that races with the new checkout returns the new seat', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client({ graceMs: HOUR }).checkout({ user });
  server.live.clear();
  server.after = (op) => (op === 'checkout' ? never : undefined);
  leap(HOUR);
  await until(() => server.live.has('lease-2'));
  server.after = () => undefined;
  await lease.return();
  assert.equal(server.live.size, 0);
  assert.equal(new Set(server.all('checkout').map((seen) => seen.idempotency_key)).size, 2);
});

test('a return that races with a declined replacement buys no overage', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client({ graceMs: HOUR }).checkout({ user });
  server.live.clear();
  server.before = (op) => (op === 'checkout' ? { status: 409, code: 'overage_declined' } : undefined);
  server.after = (op) => (op === 'checkout' ? never : undefined);
  leap(HOUR);
  await until(() => server.paths.length === 3);
  const key = server.headers['idempotency-key'];
  server.after = () => undefined;
  await lease.return();
  assert.deepEqual(server.paths, ['checkout', 'heartbeat', 'checkout', 'checkout']);
  assert.equal(server.headers['idempotency-key'], key);
});

test('with a root key, the tries at a replacement have one key and one nonce', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client({ graceMs: HOUR, rootKey: server.signer.published.x, vendorId: 'v' }).checkout({ user });
  server.live.clear();
  server.after = (op) => (op === 'checkout' && server.all(op).length === 2 ? Promise.reject(new Error('cut')) : undefined);
  leap(HOUR);
  await until(() => lease.id === 'lease-2');
  const distinct = (member: string) => new Set(server.all('checkout').map((seen) => seen[member])).size;
  assert.deepEqual([distinct('idempotency_key'), distinct('nonce')], [2, 2]);
});

test('a grant that is replayed to the same client is kept once', async (t) => {
  const server = await Server.start(t);
  const client = server.client({ graceMs: HOUR });
  const first = await client.checkout({ user, idempotencyKey: 'k' });
  const second = await client.checkout({ user, idempotencyKey: 'k' });
  assert.deepEqual([first.replayed, second.replayed], [false, true]);
  server.live.clear();
  leap(HOUR);
  await until(() => first.id !== 'lease-1' && second.id !== 'lease-1');
  assert.deepEqual([...server.live], ['lease-2']);
});

test('the end of a scope returns the seat, and does not throw if the lease has ended', async (t) => {
  const server = await Server.start(t);
  const client = server.client();
  {
    await using lease = await client.checkout({ user });
    assert.match(inspect(lease), /lease-1/);
    assert.doesNotMatch(inspect([client, lease], { depth: 9, showHidden: true }), /clsk_/);
  }
  assert.equal(server.live.size, 0);
  {
    await using lease = await client.checkout({ user });
    server.live.delete(lease.id);
  }
  assert.equal(server.all('return').length, 2);
});

test('a canceled checkout says what is unknown, and its seat gets no heartbeats', async (t) => {
  const server = await Server.start(t);
  const client = server.client();
  const cancel = new AbortController();
  server.after = () => (cancel.abort('enough'), never);
  const error: unknown = await client.checkout({ user, signal: cancel.signal }).catch((thrown: unknown) => thrown);
  assert.ok(error instanceof UnfinishedError);
  assert.deepEqual([error.unknown, error.cause, error.idempotencyKey], [true, 'enough', server.seen[0]?.idempotency_key]);
  await assert.rejects(client.checkout({ user, signal: cancel.signal }), { unknown: false, attempts: 0 });

  server.after = () => undefined;
  const other = await client.checkout({ user });
  leap(HOUR);
  await until(() => server.all('heartbeat').length > 0);
  assert.deepEqual(server.all('heartbeat').map((seen) => seen.lease_id), [other.id]);
});

test('closing returns all seats, also that of a checkout on its way', async (t) => {
  const server = await Server.start(t);
  const client = server.client();
  await client.checkout({ user });
  server.after = () => void client.close();
  await assert.rejects(client.checkout({ user }), ConfigError);
  await client.close();
  assert.deepEqual([server.all('checkout').length, server.live.size], [2, 0]);
  await assert.rejects(client.checkout({ user }), /closed/);
});

test('the checkouts, heartbeats and returns of many leases take few requests', async (t) => {
  const server = await Server.start(t);
  const client = server.client();
  const warnings: Error[] = [];
  process.on('warning', (warning) => warnings.push(warning));
  const { signal } = new AbortController();
  const leases = await Promise.all(Array.from({ length: 1500 }, (_, i) => client.checkout({ user: `u${i}`, signal })));
  assert.ok(leases.every((lease, i) => lease.user === `u${i}`));
  leap(HOUR);
  await until(() => server.all('heartbeat').length >= 1500);
  await Promise.all(leases.map((lease) => lease.return()));
  assert.equal(server.live.size, 0);
  assert.ok(server.paths.length < 100, `${server.paths.length} requests`);
  assert.deepEqual(warnings, []);
});

test('a checkout stays unknown if an earlier attempt of its batch went unanswered', async (t) => {
  const server = await Server.start(t);
  server.leader = server.url.replace('mercedes', 'leader');
  const client = server.client();
  await client.checkout({ user });
  const busy = { status: 429, code: 'rate_limited', retryable: true, retry_after_seconds: 600 };
  server.before = (op) => (op === 'batch' && server.live.size === 4 ? { results: [busy, busy] } : undefined);
  server.after = (op) => (op === 'batch' && server.paths.length === 3 ? never : undefined);
  const unknown = { name: 'UnfinishedError', unknown: true };
  await Promise.all([client.checkout({ user }), assert.rejects(client.checkout({ user }), unknown), assert.rejects(client.checkout({ user }), unknown)]);
});

test('the calls of a batch that is refused go on by themselves, more than may be on their way at once', async (t) => {
  const server = await Server.start(t);
  server.before = (op) => (op === 'batch' ? { status: 403, code: 'missing_scope' } : undefined);
  const client = server.client();
  await Promise.all(Array.from({ length: 300 }, () => client.checkout({ user })));
  assert.equal(server.live.size, 300);
  await client.close();
  assert.equal(server.paths.filter((op) => op === 'batch').length, 1);
});
