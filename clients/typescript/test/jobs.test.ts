// What jobs and attributes mean beyond the scenarios that all clients share.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigError, type FurtherProduct } from '../src/index.js';
import { Root } from '../src/root.js';
import { attributed, checkoutCall, heartbeatCall, refusalOf, renewalCall, type Grant, type Json } from '../src/wire.js';
import { folder, Server, Signer } from './server.js';

const [server, agent] = [new Signer(), new Signer()];
const root = new Root(server.published.x, 'v');
const call = root.challenge(checkoutCall({ user: 'a', with: [{ productId: 'hpc', count: 8 }], idempotencyKey: 'key' }, 'p'));
const cores = { jti: 'lease-2', vnd: 'v', prd: 'hpc', cnt: 8, atr: { gpu: 'no' } };
const job = { jti: 'lease-1', vnd: 'v', prd: 'p', cnt: 1, iat: 0, exp: 300, nonce: call.nonce, atr: { edition: 'basic' }, with: [cores] };
const reply = { lease_id: 'lease-1', expires_at: '2030-01-01T00:05:00Z', with: [{ lease_id: 'lease-2', product_id: 'hpc', count: 8, attributes: { gpu: 'yes' } }] };
const otherJobs = [[{ ...cores, jti: 'lease-3' }], [{ ...cores, prd: 'gpu' }], [{ ...cores, cnt: 9 }], [cores, cores]];

function checkGrant(further: Json[]) {
  const token = server.sign({ ...job, idk: 'key', with: further });
  const grant = call.parse({ ...reply, product_id: 'p', count: 1, issued_at: '2030-01-01T00:00:00Z', heartbeat_seconds: 9, token });
  assert.ok(grant);
  return root.checkGrant(call, grant, '');
}

function checkBeat(token: string): Grant {
  const { grant, time, tenant } = checkGrant([cores]);
  return root.checkBeat(call, grant, token, time, tenant).grant;
}

const byAgent = (claims: Json, certificate: Json = job) => agent.sign(claims, { crt: [server.sign({ ...certificate, agt: agent.published.x })] });
const attributesOf = (grant: Grant) => [grant, ...grant.with].map(({ attributes }) => attributes);

test('attributes are those of the latest token', () => {
  assert.deepEqual(attributesOf(checkGrant([cores]).grant), [job.atr, cores.atr]);
  assert.deepEqual(attributesOf(checkBeat(server.sign({ ...job, atr: undefined, with: [{ ...cores, atr: { a: 'b' } }] }))), [{}, { a: 'b' }]);
});

test('a grant or heartbeat of another job does not count', () => {
  for (const further of [...otherJobs, [], [{ ...cores, vnd: 'x' }], [{ ...cores, ver: '1' }]]) assert.throws(() => checkGrant(further), /further products/);
  for (const further of [...otherJobs, []]) assert.throws(() => checkBeat(server.sign({ ...job, with: further })), /another lease/);
  assert.throws(() => checkBeat(server.sign({ ...job, iss: 'https://other.example' })), /another tenant/);
});

test('an agent only repeats its certificate', () => {
  assert.deepEqual(attributesOf(checkBeat(byAgent(job))), [job.atr, cores.atr]);
  assert.equal(root.certify(byAgent({ ...job, atr: {} }, { ...job, atr: undefined })).until, 300);
  const changed = [...otherJobs, [{ ...cores, atr: { gpu: 'yes' } }], [{ ...cores, atr: undefined }]].map((further) => byAgent({ ...job, with: further }));
  for (const token of [...changed, byAgent({ ...job, atr: undefined }), byAgent(job, { ...job, brw: true })]) assert.throws(() => root.certify(token), /beyond/);
});

test('a heartbeat updates the further leases, a replacement asks for them, and a refusal names one', () => {
  const beat = heartbeatCall('lease-1', false, false).parse(reply);
  assert.ok(beat);
  assert.deepEqual(attributesOf(attributed(checkGrant([cores]).grant, beat.attributes)), [{}, { gpu: 'yes' }]);
  assert.deepEqual(JSON.parse(renewalCall(call, { id: 'lease-1', productId: 'p' }, true).body).with, [{ product_id: 'hpc', count: 8 }]);
  assert.equal(refusalOf(409, { code: 'license_unavailable', product_id: 'hpc' }, 0).productId, 'hpc');
});

test('further products are checked, and cannot be borrowed', async (t) => {
  const client = (await Server.start(t)).client({ leaseDir: folder(t) });
  for (const bad of ['hpc', ['hpc'], [null], [{ product_id: 'hpc' }], [{ productId: 'hpc', count: NaN }]]) {
    await assert.rejects(client.checkout({ user: 'a', with: bad as FurtherProduct[] }), ConfigError);
  }
  const options = { user: 'a', durationMs: 60_000, with: [{ productId: 'hpc' }] };
  await assert.rejects(client.borrow(options), /cannot be borrowed/);
});
