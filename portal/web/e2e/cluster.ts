import { spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

/** What `dev --ready-file` writes (contract, "Command line"). */
export interface Ready {
  domain: string;
  nodes: { id: string; http: string; admin: string }[];
  admin_token: string;
  mail_dir: string;
  dns_addr: string;
  demo: {
    vendor_id: string;
    vendor_api_key: string;
    vendor_email: string;
    vendor_password: string;
    tenant_id: string;
    tenant_url: string;
    admin_email: string;
    admin_password: string;
    license_id: string;
    product_id: string;
    api_key: string;
  };
}

export interface Reply {
  status: number;
  headers: Record<string, string | string[] | undefined>;
  body: string;
  /** The body as JSON. */
  json: <T>() => T;
}

interface Ask {
  token?: string;
  body?: unknown;
  accept?: string;
  headers?: Readonly<Record<string, string>>;
}

/** How long a step may take, in milliseconds, unless its speed is what is tested. */
export const stepTimeout = 90_000;
/** The live demo first computes 90 days of history. This ends a start that hangs before its hook's limit does, to show the log. */
const startTimeout = 280_000;

/** Waits until a condition holds; the error says what was waited for. */
export async function until<T>(what: string, look: () => Promise<T | undefined> | T | undefined, millis = stepTimeout): Promise<T> {
  const end = Date.now() + millis;
  while (Date.now() < end) {
    const found = await look();
    if (found !== undefined && found !== false) return found;
    await new Promise((r) => setTimeout(r, 50));
  }
  throw new Error(`waited ${millis} ms in vain: ${what}`);
}

function free(port: number): Promise<boolean> {
  return new Promise((done) => {
    const server = createServer();
    server.once('error', () => done(false));
    server.listen(port, '127.0.0.1', () => server.close(() => done(true)));
  });
}

const blockPorts = 12;
const workers = 16;

/**
 * The first of 12 free ports in a row, below those that the system gives to
 * connections. Test files that run at the same time never get the same ones.
 */
export async function freePorts(): Promise<number> {
  const worker = Number(process.env.VITEST_POOL_ID ?? 0) % workers;
  for (let tries = 0; tries < 50; tries++) {
    const block = Math.floor(Math.random() * 40) * workers + worker;
    const port = 21_000 + block * blockPorts;
    const all = await Promise.all(Array.from({ length: blockPorts }, (_, i) => free(port + i)));
    if (all.every(Boolean)) return port;
  }
  throw new Error('no free ports');
}

export const binary = resolve(import.meta.dirname, '../../../bin/cloudlicenses');

/** How a process has ended; undefined while it runs. */
function ending(child: ChildProcess): string | undefined {
  return child.signalCode ?? (child.exitCode === null ? undefined : `exit code ${child.exitCode}`);
}

/** A real three-node cluster with the demo's data, in one process. */
export class Cluster {
  readonly ready: Ready;
  readonly port: number;
  /** The standard output of `dev`. */
  printed = '';
  private readonly process: ChildProcess;
  private readonly folder: string;
  private stopping = false;

  private constructor(ready: Ready, port: number, process: ChildProcess, folder: string) {
    this.ready = ready;
    this.port = port;
    this.process = process;
    this.folder = folder;
  }

  /** `at` is the time on the cluster's clock. `live` starts the demo of `make run`. */
  static async start({ at, data, live = false }: { at?: Date; data?: string; live?: boolean } = {}): Promise<Cluster> {
    if (!existsSync(binary)) throw new Error(`${binary} is missing: run make build`);
    const folder = data ?? await mkdtemp(join(tmpdir(), 'cloudlicenses-e2e-'));
    const file = join(folder, 'ready.json');
    const port = await freePorts();
    const args = ['dev', '--data-dir', join(folder, 'data'), '--http', `127.0.0.1:${port}`, '--ready-file', file];
    if (at !== undefined) args.push(`--clock-offset=${at.getTime() - Date.now()}ms`);
    if (live) args.push('--live-demo');
    const child = spawn(binary, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    let log = '';
    child.stderr.on('data', (chunk: Buffer) => {
      log = (log + chunk.toString()).slice(-4_000);
    });
    try {
      const ready = await until('dev to be ready', async () => {
        if (ending(child) !== undefined) throw new Error(`dev ended with ${ending(child)}`);
        return existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as Ready) : undefined;
      }, startTimeout);
      const cluster = new Cluster(ready, port, child, folder);
      child.stdout.on('data', (chunk: Buffer) => {
        cluster.printed += chunk.toString();
      });
      child.once('close', (code) => {
        if (!cluster.stopping || code !== 0) process.stderr.write(`dev on port ${port} ended with ${ending(child)}: ${log}
`);
      });
      return cluster;
    } catch (error) {
      child.kill('SIGKILL');
      throw new Error(`dev did not start: ${log}`, { cause: error });
    }
  }

  /** The URL of a site as a browser has it; '' is the platform's own host. */
  url(host: string, path = '/'): string {
    const name = host === '' ? this.ready.domain : `${host}.${this.ready.domain}`;
    return `http://${name}:${this.port}${path}`;
  }

  /**
   * Asks the API of a host, without a browser and without its name service. As clients
   * do, it repeats a request that met an election, with the same Idempotency-Key.
   */
  ask(host: string, method: string, path: string, { token, body, accept = 'application/json', headers = {} }: Ask = {}): Promise<Reply> {
    const all = method === 'POST' ? { 'Idempotency-Key': randomUUID(), ...headers } : headers;
    return until(`an answer to ${method} ${path}`, async () => {
      const reply = await send(`http://127.0.0.1:${this.port}${path}`, method, new URL(this.url(host)).host, token, body, accept, all);
      return reply.status === 503 ? undefined : reply;
    });
  }

  /** Asks an admin address as the operator. */
  admin(method: string, path: string, body?: unknown): Promise<Reply> {
    const base = this.ready.nodes[0]?.admin ?? '';
    return send(base + path, method, new URL(base).host, this.ready.admin_token, body, 'application/json');
  }

  /** Stops the process in its tracks: connections stay, and nothing answers. */
  freeze(): void {
    this.process.kill('SIGSTOP');
  }

  thaw(): void {
    this.process.kill('SIGCONT');
  }

  /** Stops the cluster, and starts it again with its data at a later time. */
  async later(at: Date): Promise<Cluster> {
    await this.end();
    await rm(join(this.folder, 'ready.json'), { force: true });
    return Cluster.start({ at, data: this.folder });
  }

  async stop(): Promise<void> {
    await this.end();
    await rm(this.folder, { recursive: true, force: true });
  }

  private async end(): Promise<void> {
    if (ending(this.process) === undefined) {
      this.stopping = true;
      this.thaw();
      const ended = new Promise((done) => this.process.once('exit', done));
      this.process.kill('SIGTERM');
      const timer = setTimeout(() => this.process.kill('SIGKILL'), 10_000);
      await ended;
      clearTimeout(timer);
    }
  }
}

export function send(url: string, method: string, host: string, token: string | undefined, body: unknown, accept: string, more: Readonly<Record<string, string>> = {}): Promise<Reply> {
  const headers: Record<string, string> = { ...more, Host: host, Accept: accept };
  if (token !== undefined) headers['Authorization'] = `Bearer ${token}`;
  const text = body === undefined ? undefined : JSON.stringify(body);
  if (text !== undefined) headers['Content-Type'] = 'application/json';
  return new Promise((done, failed) => {
    const r = request(url, { method, headers }, (response) => {
      const chunks: Buffer[] = [];
      response.on('data', (c: Buffer) => chunks.push(c));
      response.on('end', () => {
        const got = Buffer.concat(chunks).toString('utf8');
        done({ status: response.statusCode ?? 0, headers: response.headers, body: got, json: <T>() => JSON.parse(got) as T });
      });
      response.on('error', failed);
    });
    r.on('error', failed);
    r.end(text);
  });
}
