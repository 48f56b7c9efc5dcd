import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, realpathSync, renameSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import path from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import type { ClientOptions } from '../src/index.js';
import { LeaseFile, noted } from '../src/leasefile.js';
import { readSettings } from '../src/settings.js';
import { folder, never, Server } from './server.js';

const library = fileURLToPath(new URL('../src/index.js', import.meta.url));
const user = 'alice';

/** Starts a CommonJS program that checks a seat out, prints its application's file, and goes on until its input ends. */
async function start(t: TestContext, server: Server, leaseDir: string, last = '', more: ClientOptions = {}) {
  const options = { serverUrl: server.url, apiKey: 'clsk_test', productId: 'p', leaseDir, ...more };
  const script = path.join(folder(t), 'app.js');
  const source = `
    const client = new (require(${JSON.stringify(library)}).LicenseClient)(${JSON.stringify(options)});
    client.checkout({ user: 'child' }).then(() => {
      console.log(client.application);
      process.stdin.resume().on('end', () => { ${last} });
    });`;
  writeFileSync(script, source);
  symlinkSync(script, `${script}-link.js`);
  const child = spawn(process.execPath, [`${script}-link`]);
  t.after(() => child.kill('SIGKILL'));
  const exit = once(child, 'exit');
  assert.equal(String(await once(child.stdout, 'data')).trim(), realpathSync(script));
  return { child, exit, errors: readAll(child.stderr) };
}

const bug = "throw new Error('bug')";
const own = { returnAtExit: false };
const ends: { last: string; status: number; crashed?: true; reported?: true; options?: ClientOptions }[] = [
  { last: '', status: 0 },
  { last: 'process.exit(1)', status: 1 },
  { last: bug, status: 1, crashed: true, reported: true },
  { last: "Promise.reject(new Error('bug'))", status: 1, crashed: true, reported: true },
  { last: `process.on('uncaughtException', () => setImmediate(process.exit, 4)); ${bug}`, status: 4 },
  { last: `process.on('uncaughtException', () => process.exit(4)); ${bug}`, status: 4, crashed: true },
  { last: 'client.close(); process.exit()', status: 0, options: own },
  { last: `process.on('exit', () => client.close()); ${bug}`, status: 1, crashed: true, reported: true, options: own },
  { last: `process.on('uncaughtException', () => client.close()); ${bug}`, status: 0, crashed: true, options: own },
];

for (const { last, status, crashed, reported, options } of ends) {
  test(`a program that ends with {${last}} returns its seats${crashed ? ' as crashed' : ''}, and leaves no file`, async (t) => {
    const server = await Server.start(t);
    const dir = folder(t);
    const { child, exit, errors } = await start(t, server, dir, last, options);
    child.stdin.end();
    assert.deepEqual(await exit, [status, null]);
    assert.match(await errors, reported ? /^\S+app\.js:\d+\n.*\n *\^\n\nError: bug\n/ : /^$/);
    assert.deepEqual(server.all('return').map((seen) => seen.crashed), [crashed]);
    assert.deepEqual([server.live.size, readdirSync(dir)], [0, []]);
  });
}

test('an exit returns several seats in a batch, or one by one if that is refused', async (t) => {
  for (const refused of [false, true]) {
    const server = await Server.start(t);
    server.before = (op) => (refused && op === 'batch' ? { status: 403, code: 'missing_scope' } : undefined);
    const { child, exit } = await start(t, server, folder(t), "client.checkout({ user: 'more' }).then(() => process.exit())");
    child.stdin.end();
    await exit;
    assert.deepEqual([...new Set(server.paths.slice(2))], refused ? ['batch', 'return'] : ['batch']);
    assert.equal(server.live.size, 0);
  }
});

test('an exit goes on to the next node beside one that hangs', async (t) => {
  const [silent, other] = await Promise.all([Server.start(t), Server.start(t)]);
  const { child, exit } = await start(t, silent, folder(t), 'process.exit()', { endpoints: [other.url] });
  silent.after = () => never;
  child.stdin.end();
  await exit;
  assert.equal(other.all('return').length, 1);
});

test('an exit gives up on a server that hangs, and keeps the file for the next start', async (t) => {
  const server = await Server.start(t);
  const dir = folder(t);
  const { child, exit } = await start(t, server, dir, 'process.exit(3)');
  server.after = () => never;
  child.stdin.end();
  assert.deepEqual(await exit, [3, null]);
  assert.ok(readdirSync(dir).some((name) => name.endsWith('.nodejs')));
});

test('a heartbeat that hangs does not keep a program alive, and the next start returns what it could not', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  const { child, exit } = await start(t, server, leaseDir, 'const now = Date.now; Date.now = () => now() + 5000; setTimeout(() => {}, 1000)');
  server.before = (op) => (op === 'return' ? 'cut' : undefined);
  server.after = (op) => (op === 'heartbeat' ? never : undefined);
  child.stdin.end();
  assert.deepEqual(await exit, [0, null]);
  assert.equal(server.all('heartbeat').length, 1);
  server.before = () => undefined;
  await server.client({ leaseDir }).checkout({ user });
  assert.deepEqual([...server.live], ['lease-2']);
});

test('a stopped process keeps its seats and one that has died loses them, in a folder too long for a socket', async (t) => {
  const server = await Server.start(t);
  const leaseDir = path.join(folder(t), 'long'.repeat(40));
  const { child, exit } = await start(t, server, leaseDir, 'process.kill(process.pid, 9)');
  child.kill('SIGSTOP');
  await (await server.client({ leaseDir }).checkout({ user })).return();
  assert.deepEqual([...server.live], ['lease-1']);
  child.kill('SIGCONT');
  child.stdin.end();
  await exit;
  await (await server.client({ leaseDir }).checkout({ user: 'child' })).return();
  assert.deepEqual(server.all('return').filter((seen) => seen.crashed).map((seen) => seen.lease_id), ['lease-1']);
  assert.deepEqual(readdirSync(leaseDir), []);
});

test('a file of another key or another machine is left alone', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  const { child, exit } = await start(t, server, leaseDir);
  child.kill('SIGKILL');
  await exit;
  const file = readdirSync(leaseDir).find((name) => name.endsWith('.nodejs')) ?? '';
  await server.client({ leaseDir, apiKey: 'clsk_other' }).checkout({ user });
  renameSync(path.join(leaseDir, file), path.join(leaseDir, file.replace(/-[\da-f]{12}-/, '-000000000000-')));
  await server.client({ leaseDir }).checkout({ user });
  assert.equal(server.live.size, 3);
  assert.deepEqual(server.all('return'), []);
});

test('starts at the same time continue each lease of the dead once, also one that a dead process had claimed', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  const dead = await Promise.all([1, 2, 3].map(() => start(t, server, leaseDir)));
  const claimer = await start(t, server, leaseDir, `new client.constructor({ serverUrl: client.serverUrl, apiKey: 'clsk_test', productId: 'p', leaseDir: ${JSON.stringify(leaseDir)} }).checkout({ user: 'child' })`);
  await Promise.all(dead.map(({ child, exit }) => (child.kill('SIGKILL'), exit)));
  server.before = (op) => (op === 'checkout' ? (claimer.child.kill('SIGKILL'), 'cut') : undefined);
  claimer.child.stdin.end();
  await claimer.exit;
  assert.equal(readdirSync(leaseDir).filter((name) => name.endsWith('.lost.lock')).length, 1);
  server.before = () => undefined;
  const leases = await Promise.all([1, 2, 3, 4, 5].map(() => server.client({ leaseDir }).checkout({ user: 'child' })));
  assert.deepEqual(server.continued().toSorted(), ['lease-1', 'lease-2', 'lease-3', 'lease-4']);
  await Promise.all(leases.map((lease) => lease.return()));
  assert.deepEqual(readdirSync(leaseDir), []);
});

test('the leases of an earlier boot are continued, but not on a disk that may be shared', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  const { child, exit } = await start(t, server, leaseDir);
  child.kill('SIGKILL');
  await exit;
  for (const name of readdirSync(leaseDir)) {
    utimesSync(path.join(leaseDir, name), new Date(), name.endsWith('.sock') ? 0 : new Date());
    renameSync(path.join(leaseDir, name), path.join(leaseDir, name.replace(/-[\da-f]{12}-/, '-000000000000-')));
  }
  const [NFS, EXT4] = [0x6969, 0xef53];
  let type = NFS;
  t.mock.method(fs, 'statfs', async () => ({ type }));
  syncBuiltinESMExports();
  await server.client({ leaseDir }).checkout({ user: 'child' });
  assert.deepEqual(server.continued(), []);
  type = EXT4;
  await server.client({ leaseDir }).checkout({ user: 'child' });
  assert.deepEqual(server.continued(), ['lease-1']);
});

test('a living process keeps its seats, though it seems to be of an earlier boot', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  await start(t, server, leaseDir);
  for (const name of readdirSync(leaseDir)) {
    if (name.endsWith('.sock')) utimesSync(path.join(leaseDir, name), 0, 0);
    renameSync(path.join(leaseDir, name), path.join(leaseDir, name.replace(/-[\da-f]{12}-/, '-000000000000-')));
  }
  t.mock.method(fs, 'statfs', async () => ({ type: 0xef53 }));
  syncBuiltinESMExports();
  await server.client({ leaseDir }).checkout({ user: 'child' });
  assert.deepEqual([server.all('return'), server.continued()], [[], []]);
});

test('the seats of the dead are returned, though the disk is full', async (t) => {
  const server = await Server.start(t);
  const leaseDir = folder(t);
  const { child, exit } = await start(t, server, leaseDir);
  child.kill('SIGKILL');
  await exit;
  const full = t.mock.method(fs, 'mkdir', () => Promise.reject(new Error('ENOSPC')));
  syncBuiltinESMExports();
  t.after(() => (full.mock.restore(), syncBuiltinESMExports()));
  await server.client({ leaseDir }).checkout({ user: 'child' });
  assert.deepEqual(server.all('return').map((seen) => seen.lease_id), ['lease-1']);
});

test('the file stays small while leases come and go', (t) => {
  const leaseDir = folder(t);
  const file = new LeaseFile(readSettings({ serverUrl: 'http://a.localhost', apiKey: 'k', leaseDir }, {}));
  file.add('first', 'a-1');
  for (let i = 0; i < 500; i++) {
    file.add(String(i).repeat(100), 'b-1');
    file.remove(String(i).repeat(100));
  }
  file.add('last', 'c-2');
  const text = readFileSync(path.join(leaseDir, readdirSync(leaseDir).find((name) => name.endsWith('.nodejs')) ?? ''), 'utf8');
  assert.ok(text.length <= 64 << 10);
  assert.deepEqual([...noted(`${text}+old\n+cut-sho`)], [['first', 'a-1'], ['last', 'c-2'], ['old', '']]);
  file.remove('first');
  file.remove('last');
  assert.deepEqual(readdirSync(leaseDir), []);
});

test('a lease folder that cannot be made costs no seat', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client({ leaseDir: path.join(library, 'below-a-file') }).checkout({ user });
  assert.equal(lease.id, 'lease-1');
});
