import assert from 'node:assert/strict';
import dns from 'node:dns';
import { EventEmitter } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';

function state() {
  // Whatever a library would patch or configure is a member of one of these.
  const shared = { globalThis, console, dns, http, https, net, tls, Object, Array, Error, Function, JSON, Map, Math, Promise, String, Symbol, EventEmitter };
  for (const [name, one] of Object.entries({ ...shared, Agent: http.Agent, Socket: net.Socket })) shared[`${name}.prototype`] = one.prototype ?? {};
  const members = Object.entries(shared).flatMap(([name, one]) =>
    Reflect.ownKeys(one).map((key) => {
      const { value, get } = Object.getOwnPropertyDescriptor(one, key);
      return [`${name}.${String(key)}`, value ?? get];
    }),
  );
  return new Map([
    ...members,
    ...process.eventNames().map((name) => [`listeners of ${String(name)}`, process.listenerCount(name)]),
    ...[http, https].flatMap(({ globalAgent: agent }) => [[agent.protocol, agent], [`${agent.protocol} options`, JSON.stringify([agent.options, agent.maxSockets])]]),
    ['defaults', [dns.getDefaultResultOrder(), net.getDefaultAutoSelectFamily(), net.getDefaultAutoSelectFamilyAttemptTimeout(), EventEmitter.defaultMaxListeners, process.getMaxListeners()].join()],
    ['CAs', tls.getCACertificates?.().join()],
    ['environment', JSON.stringify(process.env)],
  ]);
}

function changes() {
  const now = state();
  return [...new Set([...before.keys(), ...now.keys()])].filter((name) => !Object.is(before.get(name), now.get(name)));
}

async function rootKey() {
  const reply = await fetch(`${process.env.LICENSE_SERVER_URL}/.well-known/jwks.json`);
  return (await reply.json()).root_key;
}

const options = { productId: 'davinci-configurator-se', version: '8.2.0', vendorId: 'vector-de', rootKey: await rootKey() };
state(); // Node.js makes some globals when they are first read
const before = state();

const { LicenseClient } = await import('cloudlicenses');
assert.deepEqual(changes(), []);
const client = new LicenseClient(options);
await client.checkout({ user: 'ann' });
await rootKey();
assert.deepEqual(changes().sort(), ['beforeExit', 'exit', 'uncaughtExceptionMonitor'].map((name) => `listeners of ${name}`)); // they return the seats
await client.close();
assert.deepEqual(changes(), []);

const lease = await new LicenseClient(options).checkout({ user: 'bob' }); // left to those listeners
console.log('Unchanged after', lease.id);
