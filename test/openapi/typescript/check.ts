// The life of a lease, with the types of openapi-typescript and openapi-fetch.
import assert from 'node:assert/strict';
import { lookup } from 'node:dns';
import createClient from 'openapi-fetch';
import { Agent, setGlobalDispatcher } from 'undici';
import type { components, paths } from './schema.js';

function demo(name: string): string {
  const value = process.env[`DEMO_${name}`];
  assert(value, `DEMO_${name} is not set`);
  return value;
}

setGlobalDispatcher(new Agent({ connect: { lookup: (_, options, done) => lookup('127.0.0.1', options, done) } }));
const api = createClient<paths>({ baseUrl: demo('TENANT_URL'), headers: { Authorization: `Bearer ${demo('API_KEY')}` } });
const wanted: components['schemas']['Checkout'] = { product_id: demo('PRODUCT_ID'), user: 'typescript' };

const { data: grant, error } = await api.POST('/api/v1/licenses/checkout', { body: wanted });
assert(grant, error?.detail);
assert('lease_id' in grant); // a ticket comes only with wait_seconds
assert.deepEqual([grant.license_id, grant.type, grant.count, grant.heartbeat_seconds], [demo('LICENSE_ID'), 'commit', 1, 100]);
const body = { lease_id: grant.lease_id };

const { data: beat } = await api.POST('/api/v1/licenses/heartbeat', { body });
assert(beat && Date.parse(beat.expires_at) >= Date.parse(grant.expires_at));

const { data: licenses } = await api.GET('/api/v1/licenses', { params: { query: { consistency: 'linearizable' } } });
const license = licenses?.items.find((item) => item.license_id === grant.license_id);
assert.deepEqual([license?.status, license?.total_licenses, license?.in_use], ['provisioned', 20, 1]);

const { data: leases } = await api.GET('/api/v1/leases', { params: { query: { consistency: 'linearizable' } } });
assert.deepEqual(leases?.items.map((item) => [item.lease_id, item.user]), [[grant.lease_id, 'typescript']]);
assert.equal(leases?.next_cursor, null);

const { data: returned } = await api.POST('/api/v1/licenses/return', { body });
assert.deepEqual([returned?.lease_id, returned?.reason], [grant.lease_id, 'returned']);

const { error: refusal } = await api.POST('/api/v1/licenses/checkout', { body: { ...wanted, count: 6, allow_overage: false } });
assert.deepEqual([refusal?.status, refusal?.code, refusal?.retryable], [409, 'overage_declined', false]);
