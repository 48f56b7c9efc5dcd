// Waits that end early or badly, and idle leases. The conformance suite has the rest.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError, LicenseUnavailableError, UnfinishedError, type Ticket } from '../src/index.js';
import { leap, Server, until } from './server.js';

const user = 'alice';
const waitMs = 600_000;

/** Holds the answers to an operation back until the result is called. */
function hold(server: Server, held: string): () => void {
  let release!: () => void;
  const released = new Promise<void>((resolve) => (release = resolve));
  server.after = (op) => (op === held ? released : undefined);
  return release;
}

test('the callback is told place and estimate, and may end the wait', async (t) => {
  const server = await Server.start(t);
  const told: Ticket[] = [];
  const onWait = (ticket: Ticket) => {
    told.push(ticket);
    throw new RangeError('too far back');
  };
  server.place = 3;
  await assert.rejects(server.client().checkout({ user, waitMs: Infinity, onWait }), RangeError);
  assert.deepEqual(told, [{ id: 'ticket-1', place: 3, estimatedWaitMs: 840_000 }]);
  assert.deepEqual(server.paths, ['checkout', 'ticket-1']);
});

test('what an aborted wait gets afterwards is given up', async (t) => {
  for (const place of [2, 0]) {
    const server = await Server.start(t);
    const abort = new AbortController();
    const release = hold(server, 'checkout');
    server.place = place;
    const waiting = server.client().checkout({ user, waitMs, signal: abort.signal });
    await until(() => server.seen.length > 0);
    abort.abort('enough');
    release();
    await assert.rejects(waiting, { name: 'UnfinishedError', cause: 'enough', unknown: false });
    assert.deepEqual(server.paths, ['checkout', place ? 'ticket-1' : 'return']);
  }
});

test('closing leaves the queue while a request is held', async (t) => {
  const server = await Server.start(t);
  const client = server.client();
  let release: (() => void) | undefined;
  server.place = 1;
  const ended = assert.rejects(client.checkout({ user, waitMs, onWait: () => (release ??= hold(server, 'checkout')) }), UnfinishedError);
  await until(() => server.all('checkout').length === 2);
  const closed = client.close();
  await until(() => server.paths.includes('ticket-1'));
  release?.();
  await Promise.all([ended, closed]);
  assert.deepEqual(server.all('checkout').map((seen) => seen.wait_seconds), [1, 5]);
});

test('time asleep counts as waited', async (t) => {
  const server = await Server.start(t);
  server.place = 4;
  const waiting = server.client().checkout({ user, waitMs, onWait: () => leap(waitMs) });
  await assert.rejects(waiting, (error) => error instanceof LicenseUnavailableError && error.message.includes('place 4'));
  assert.deepEqual(server.paths, ['checkout', 'ticket-1']);
});

test('a wait that ends in doubt has the key to ask again', async (t) => {
  const server = await Server.start(t);
  server.before = () => 'cut';
  const waiting = server.client().checkout({ user, waitMs: 50, idempotencyKey: 'k' });
  await assert.rejects(waiting, { name: 'UnfinishedError', unknown: true, idempotencyKey: 'k' });
});

test('bad options of a wait are refused before anything is sent', async (t) => {
  const server = await Server.start(t);
  for (const bad of [{ waitMs: -1 }, { waitMs: NaN }, { fallbacks: 'cam' as never }]) {
    await assert.rejects(server.client().checkout({ user, ...bad }), ConfigError);
  }
  assert.deepEqual(server.paths, []);
});

test('a change of idleness follows a slow heartbeat, and passes to the next lease', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client({ graceMs: 3600_000 }).checkout({ user });
  const beats = () => server.all('heartbeat').map((seen) => `${seen.lease_id} ${seen.idle}`);
  const release = hold(server, 'heartbeat');
  lease.setIdle();
  await until(() => beats().length > 0);
  lease.setIdle(false);
  release();
  await until(() => beats().includes('lease-1 undefined'));
  server.live.clear();
  lease.setIdle();
  await until(() => beats().includes('lease-2 true'));
  assert.equal(lease.idle, true);
});
