import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { realpathSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { machineId } from '../src/fingerprint.js';
import { ConfigError, type CheckoutOptions, type ClientOptions } from '../src/index.js';
import { readSettings } from '../src/settings.js';
import { checkoutCall } from '../src/wire.js';
import { folder, Server } from './server.js';

const env = { LICENSE_SERVER_URL: 'https://mercedes.localhost/', LICENSE_API_KEY: 'clsk_secret', HOME: '/home/a' };

test('the environment gives the defaults', () => {
  const settings = readSettings({}, { ...env, XDG_CACHE_HOME: '/cache' });
  assert.equal(settings.home.origin, 'https://mercedes.localhost');
  assert.equal(settings.headers.Authorization, 'Bearer clsk_secret');
  assert.equal(settings.leaseDir, '/cache/cloudlicenses/leases');
  assert.equal(readSettings({}, env).leaseDir, '/home/a/.cache/cloudlicenses/leases');
});

test('bad settings name their cause, and never the key', () => {
  const notPem = process.argv[1];
  const cases: [ClientOptions, RegExp][] = [
    [{ serverUrl: '' }, /LICENSE_SERVER_URL.* not set/],
    [{ apiKey: '' }, /LICENSE_API_KEY.* not set/],
    [{ serverUrl: 'clsk_secret' }, /must start with https:/],
    [{ serverUrl: 'https://' }, /not a URL/],
    [{ serverUrl: 'https://a.localhost/api/v1' }, /nothing else/],
    [{ serverUrl: 'https://me:clsk_secret@a.localhost' }, /nothing else/],
    [{ apiKey: 'clsk_secret\n' }, /apiKey.*white space/],
    [{ hostname: 'a\r\nb' }, /hostname.*control/],
    [{ endpoints: ['http://b.localhost'] }, /endpoints\[0\].*https:/],
    [{ graceMs: -1 }, /graceMs/],
    [{ timeoutMs: Infinity }, /timeoutMs/],
    [{ attemptTimeoutMs: 0 }, /attemptTimeoutMs/],
    [{ caFile: 'missing.pem' }, /caFile.*ENOENT/],
    [{ caFile: notPem }, /caFile.*no PEM/],
    [{ clientCert: notPem }, /together/],
    [{ clientCert: notPem, clientKey: notPem }, /clientCert.*no PEM/],
    [{ application: 'missing.js' }, /application.*ENOENT/],
  ];
  for (const [options, cause] of cases) {
    const check = (error: unknown) => error instanceof ConfigError && cause.test(error.message) && !inspect(error).includes('secret');
    assert.throws(() => readSettings(options, env), check, String(cause));
  }
});

test('a checkout that cannot be encoded fails before it is sent', () => {
  const cases: Partial<CheckoutOptions>[] = [{ count: NaN }, { ttlSeconds: 60.5 }, { metadata: { n: 1n } }, { idempotencyKey: 'a\nb' }];
  for (const options of cases) assert.throws(() => checkoutCall({ user: 'a', ...options }, 'p'), ConfigError);
  assert.throws(() => checkoutCall({ user: 'a' }, undefined), /productId/);
});

test('a request has the fingerprint, and the hostname in UTF-8', async (t) => {
  const server = await Server.start(t);
  const application = path.join(realpathSync(folder(t)), 'prüfer.js');
  writeFileSync(application, 'abc');
  await server.client({ application, hostname: 'MÜLLER-PC 東京', libVersion: '1.2.3', userAgent: 'davinci/8' }).checkout({ user: 'Jörg' });
  const content = 'ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad';
  const rest = `${application.length + 1}:${application}${machineId().length}:${machineId()}5:1.2.3`;
  const { headers } = server;
  assert.equal(headers['x-app-binary'], `sha256:${content}`);
  assert.equal(headers['x-app-fingerprint'], `sha256:${createHash('sha256').update('32:').update(content, 'hex').update(rest).digest('hex')}`);
  assert.equal(Buffer.from(String(headers['x-hostname']), 'latin1').toString(), 'MÜLLER-PC 東京');
  assert.equal(headers['user-agent'], 'davinci/8 cloudlicenses-typescript/0.1.0');
  assert.equal(server.seen[0]?.user, 'Jörg');
});
