import { lookup, type LookupAddress } from 'node:dns';
import type net from 'node:net';
import { isLoopbackName } from './address.js';

const MOST_FAILED = 64;
const LOOPBACK: LookupAddress[] = [
  { address: '127.0.0.1', family: 4 },
  { address: '::1', family: 6 },
];

/** Looks a name up for each connection, and puts the addresses last that have failed. */
export class Resolver {
  /** Addresses with their ports, the latest last. */
  #failed: string[] = [];

  failed(address: string, port: number): void {
    const latest = `${address} ${port}`;
    this.#failed = [...this.#failed.filter((one) => one !== latest), latest].slice(-MOST_FAILED);
  }

  /** For a connection with `autoSelectFamily`, which takes all addresses. */
  lookup(port: number): net.LookupFunction {
    const rank = ({ address }: LookupAddress) => this.#failed.indexOf(`${address} ${port}`);
    return (host, options, callback) => {
      const answer = (error: Error | null, found: LookupAddress[] = []) => callback(error, found.toSorted((a, b) => rank(a) - rank(b)));
      if (isLoopbackName(host)) process.nextTick(answer, null, LOOPBACK);
      else lookup(host, { ...options, all: true }, answer);
    };
  }
}
