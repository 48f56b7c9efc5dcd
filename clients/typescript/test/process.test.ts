import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, realpathSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { LeaseFile, noted } from '../src/leasefile.js';
import { readSettings } from '../src/settings.js';
import { folder, never, Server } from './server.js';

const library = fileURLToPath(new URL('../src/index.js', import.meta.url));
const user = 'alice';

/** Starts a CommonJS program that checks a seat out, prints its application's file, and goes on until its input ends. */
async function start(t: TestContext, server: Server, leaseDir: string, last = '') {
  const options = { serverUrl: server.url, apiKey: 'clsk_test', productId: 'p', leaseDir };
  const script = path.join(folder(t), 'app.js');
  const source = `
    const client = new (require(${JSON.stringify(library)}).LicenseClient)(${JSON.stringify(options)});
    client.checkout({ user: 'child' }).then(() => {
      console.log(client.application);
      process.stdin.resume().on('end', () => { ${last} });
    });`;
  writeFileSync(script, source);
  symlinkSync(script, `${script}-link.js`);
  const child = spawn(process.execPath, [`${script}-link`], { stdio: ['pipe', 'pipe', 'inherit'] });
  t.after(() => child.kill('SIGKILL'));
  const exit = once(child, 'exit');
  assert.equal(String(await once(child.stdout, 'data')).trim(), realpathSync(script));
  return { child, exit };
}

test('the end of a program returns its seats and leaves no file', async (t) => {
  const server = await Server.start(t);
  const dir = folder(t);
  const { child, exit } = await start(t, server, dir);
  child.stdin.end();
  assert.deepEqual(await exit, [0, null]);
  assert.deepEqual([server.live.size, readdirSync(dir)], [0, []]);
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

test('a stopped process keeps its seats and one that has exited loses them, in a folder too long for a socket', async (t) => {
  const server = await Server.start(t);
  const leaseDir = path.join(folder(t), 'long'.repeat(40));
  const { child, exit } = await start(t, server, leaseDir, 'process.exit()');
  child.kill('SIGSTOP');
  await (await server.client({ leaseDir }).checkout({ user })).return();
  assert.deepEqual([...server.live], ['lease-1']);
  child.kill('SIGCONT');
  child.stdin.end();
  await exit;
  await (await server.client({ leaseDir }).checkout({ user })).return();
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

test('the file stays small while leases come and go', (t) => {
  const leaseDir = folder(t);
  const file = new LeaseFile(readSettings({ serverUrl: 'http://a.localhost', apiKey: 'k', leaseDir }, {}));
  file.add('first');
  for (let i = 0; i < 500; i++) {
    file.add(String(i).repeat(100));
    file.remove(String(i).repeat(100));
  }
  file.add('last');
  const text = readFileSync(path.join(leaseDir, readdirSync(leaseDir).find((name) => name.endsWith('.nodejs')) ?? ''), 'utf8');
  assert.ok(text.length <= 64 << 10);
  assert.deepEqual(noted(`${text}+cut-sho`), ['first', 'last']);
  file.remove('first');
  file.remove('last');
  assert.deepEqual(readdirSync(leaseDir), []);
});

test('a lease folder that cannot be made costs no seat', async (t) => {
  const server = await Server.start(t);
  const lease = await server.client({ leaseDir: path.join(library, 'below-a-file') }).checkout({ user });
  assert.equal(lease.id, 'lease-1');
});
