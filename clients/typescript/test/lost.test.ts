// The files of lost leases, and the checkouts that continue them.

import assert from 'node:assert/strict';
import { readdirSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { LeaseLapsedError } from '../src/index.js';
import { kindOf, LostFiles } from '../src/lostfiles.js';
import { checkoutCall } from '../src/wire.js';
import { folder, Server, until } from './server.js';

const user = 'alice';
const ONE = kindOf(checkoutCall({ user }, 'p'));
const TWO = kindOf(checkoutCall({ user, count: 2 }, 'p'));

async function otherClient(dir: string): Promise<LostFiles> {
  const files = new LostFiles(dir, 'p-');
  await Promise.all(readdirSync(dir).map((name) => files.learn(path.join(dir, name))));
  return files;
}

test('the kind is that of the other libraries', () => {
  assert.equal(kindOf(checkoutCall({ user: 'Zoë', count: 2 }, 'cad')), '9e3f5d04fc61ab4c-2');
});

for (const way of ['lease', 'scope', 'id'] as const) {
  test(`a lapsed lease has its file when the program is told, is returned as crashed by its ${way}, and is continued`, async (t) => {
    const server = await Server.start(t);
    const leaseDir = folder(t);
    const client = server.client({ leaseDir });
    server.ttlMs = 1000;
    server.before = (op) => (op === 'heartbeat' ? 'cut' : undefined);
    const lease = await client.checkout({ user });
    let files: string[] = [];
    lease.signal.addEventListener('abort', () => (files = readdirSync(leaseDir)));
    await until(() => lease.signal.aborted);
    assert.ok(lease.signal.reason instanceof LeaseLapsedError);
    assert.deepEqual(files.map((name) => name.slice(17)), [`nodejs-${ONE}-lease-1.lost`]);
    await { lease: () => lease.return(), scope: () => lease[Symbol.asyncDispose](), id: () => client.returnLicense(lease.id) }[way]();
    assert.deepEqual(server.all('return').map((seen) => seen.crashed), [true]);
    server.ttlMs = 300_000;
    await (await client.checkout({ user })).return();
    assert.deepEqual([server.continued(), readdirSync(leaseDir)], [['lease-1'], []]);
  });
}

test('a retry under the key of an error uses up the file', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  const client = server.client({ leaseDir });
  server.ttlMs = 1000;
  server.before = (op) => (op === 'heartbeat' ? 'cut' : undefined);
  const lease = await client.checkout({ user });
  await until(() => lease.signal.aborted);
  server.ttlMs = 300_000;
  await (await client.checkout({ user, idempotencyKey: 'job-1' })).return();
  assert.equal(readdirSync(leaseDir).length, 1);
  await (await client.checkout({ user, idempotencyKey: 'replaces:lease-1:0:first' })).return();
  assert.deepEqual([server.continued(), readdirSync(leaseDir)], [['lease-1'], []]);
});

test('claims at the same time get the count first, and then the newest', async (t) => {
  const dir = folder(t);
  for (const [age, name] of [`${TWO}-two`, `${ONE}-new`, `${ONE}-old`].entries()) {
    const file = path.join(dir, `p-nodejs-${name}.lost`);
    writeFileSync(file, '');
    utimesSync(file, 0, Date.now() / 1000 - 60 * age);
  }
  const files = await otherClient(dir);
  const claims = await Promise.all([1, 2, 3, 4].map(() => files.claim(ONE)));
  assert.deepEqual(claims.map((claim) => claim?.id), ['new', 'old', 'two', undefined]);
  await Promise.all(claims.map(async (claim) => claim?.release(true)));
  assert.deepEqual(readdirSync(dir), []);
});

test('a claim excludes other clients until it has failed', async (t) => {
  const dir = folder(t);
  new LostFiles(dir, 'p-').add('lease-1', ONE);
  const clients = await Promise.all([1, 2, 3, 4].map(() => otherClient(dir)));
  const claimAll = async () => (await Promise.all(clients.map((files) => files.claim(ONE)))).filter(Boolean);
  const first = await claimAll();
  await first[0]?.release(false);
  const second = await claimAll();
  await second[0]?.release(true);
  assert.deepEqual([first.length, second.length, await claimAll(), readdirSync(dir)], [1, 1, [], []]);
});

test('odd names make no file, and of other libraries only old files are deleted', async (t) => {
  const dir = folder(t);
  for (const id of ['a.b', 'a'.repeat(65), '']) new LostFiles(dir, 'p-').add(id, ONE);
  new LostFiles(dir, 'p-').add('a', 'x-1');
  const kept = [`p-${ONE}-a.lost`, `p-java-${ONE}-a.lost`, `q-nodejs-${ONE}-a.lost`];
  for (const name of [...kept, 'q-old.lost']) writeFileSync(path.join(dir, name), '');
  utimesSync(path.join(dir, 'q-old.lost'), 0, Date.now() / 1000 - 25 * 3600);
  assert.equal(await (await otherClient(dir)).claim(ONE), undefined);
  assert.deepEqual(readdirSync(dir).toSorted(), kept);
});
