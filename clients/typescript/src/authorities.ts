// The CAs that a client trusts.

import { createHash } from 'node:crypto';
import tls from 'node:tls';
import { readText } from './config.js';
import { describe, quietly } from './errors.js';
import { registryListing } from './machine.js';

/** While a CA stays unknown, the system's are read no more often. */
const REREAD_MS = 60_000;
/** Those of Debian, Red Hat, SUSE, and Alpine and the BSDs. */
const BUNDLES = ['/etc/ssl/certs/ca-certificates.crt', '/etc/pki/tls/certs/ca-bundle.crt', '/etc/ssl/ca-bundle.pem', '/etc/ssl/cert.pem'];
/** Where Windows keeps what the machine's administrator, group policies, the domain and the user have installed. */
const WINDOWS_STORES = [
  'HKLM\\SOFTWARE\\Microsoft\\SystemCertificates',
  'HKLM\\SOFTWARE\\Policies\\Microsoft\\SystemCertificates',
  'HKLM\\SOFTWARE\\Microsoft\\EnterpriseCertificates',
  'HKCU\\SOFTWARE\\Microsoft\\SystemCertificates',
];
/** CERT_ENHKEY_USAGE_PROP_ID and CERT_CERT_PROP_ID of wincrypt.h. */
const PURPOSES = 9;
const CERTIFICATE = 32;
/** The object identifier 1.3.6.1.5.5.7.3.1 in DER. */
const SERVER_AUTHENTICATION = Buffer.from('06082b06010505070301', 'hex');

/** Node has this from 22.15 on. */
const { getCACertificates } = tls as { getCACertificates?: (type: 'default' | 'system') => string[] };

export interface ClientCertificate {
  cert: Buffer;
  key: Buffer;
}

/**
 * Those of `caFile` alone, or else Node's, those of SSL_CERT_FILE and the system's. The system's are slow to read,
 * so that waits until a certificate is of none of the others.
 */
export class Authorities {
  readonly #fixed: boolean;
  readonly #env: { SSL_CERT_FILE: string | undefined; NODE_EXTRA_CA_CERTS: string | undefined };
  /** Without any, Node takes its own. */
  #trusted: Buffer | string[] | undefined;
  #fileProblem = '';
  #readAt = -Infinity;
  #reading: Promise<void> | undefined;
  #context: { made: tls.SecureContext; client: ClientCertificate | undefined } | undefined;
  /** Changes when more may be trusted. */
  edition = 0;

  constructor(caFile: Buffer | undefined, { SSL_CERT_FILE, NODE_EXTRA_CA_CERTS }: NodeJS.ProcessEnv) {
    this.#fixed = caFile !== undefined;
    this.#trusted = caFile;
    this.#env = { SSL_CERT_FILE, NODE_EXTRA_CA_CERTS };
  }

  /** What to do about a certificate whose CA is unknown. */
  get advice(): string {
    const step = this.#fixed ? 'add its certificate to caFile, which replaces SSL_CERT_FILE' : 'set SSL_CERT_FILE to its certificate';
    return `if that is the cluster's own CA or a proxy's, ${step}${this.#fileProblem}`;
  }

  /** Those that are trusted so far, for another thread. */
  get all(): Buffer | string[] {
    return this.#trusted ?? this.#withoutSystem();
  }

  /** The last context is kept, since parsing all CAs blocks the event loop. */
  context(client: ClientCertificate | undefined): tls.SecureContext {
    if (this.#env.SSL_CERT_FILE) this.#trusted ??= this.#withoutSystem();
    const last = this.#context;
    const same = client && last?.client ? client.cert.equals(last.client.cert) && client.key.equals(last.client.key) : client === last?.client;
    if (last && same) return last.made;
    this.#context = { made: tls.createSecureContext({ ca: this.#trusted, ...client }), client };
    return this.#context.made;
  }

  /** Takes the system's CAs in. */
  async widen(): Promise<void> {
    if (!this.#fixed && performance.now() - this.#readAt > REREAD_MS) {
      this.#readAt = performance.now();
      this.#reading = this.#read();
    }
    await this.#reading;
  }

  async #read(): Promise<void> {
    this.#trusted = [...(await systemCertificates()), ...this.#withoutSystem()];
    this.#context = undefined;
    this.edition++;
  }

  /** A list of CAs replaces Node's own, so it has to repeat them. */
  #withoutSystem(): string[] {
    const { SSL_CERT_FILE: file, NODE_EXTRA_CA_CERTS: extra } = this.#env;
    const nodes = getCACertificates?.('default') ?? [...tls.rootCertificates, ...certificatesIfAny(extra)];
    // The variable may be meant for other programs, so its file matters only if a CA is missing.
    try {
      const more = file ? certificatesIn(file) : [];
      this.#fileProblem = file && more.length === 0 ? ` (${file} has no PEM certificate)` : '';
      return [...nodes, ...more];
    } catch (error) {
      this.#fileProblem = ` (${describe(error)})`;
      return nodes;
    }
  }
}

function certificatesIn(file: string): string[] {
  return readText(file).match(/-----BEGIN [A-Z ]*CERTIFICATE-----[^-]+-----END [A-Z ]*CERTIFICATE-----/g) ?? [];
}

function certificatesIfAny(file: string | undefined): string[] {
  let found: string[] = [];
  if (file) quietly(() => (found = certificatesIn(file)));
  return found;
}

async function systemCertificates(): Promise<string[]> {
  if (process.platform === 'darwin' && getCACertificates) return getCACertificates('system');
  if (process.platform !== 'win32') return [...new Set(BUNDLES.flatMap(certificatesIfAny))];
  return windowsCertificates(...(await Promise.all([storeListing('Root'), storeListing('Disallowed')])));
}

async function storeListing(store: string): Promise<string> {
  const listings = await Promise.all(WINDOWS_STORES.map((key) => registryListing(`${key}\\${store}\\Certificates`)));
  return listings.join('\n');
}

/** Returns the roots that may certify servers, in PEM. It takes listings of the registry, where a key is named by its certificate's SHA-1. */
export function windowsCertificates(roots: string, disallowed: string): string[] {
  const distrusted = new Set(disallowed.toLowerCase().match(/(?<=\\)[\da-f]{40}\b/g));
  return Array.from(roots.matchAll(/^ +Blob +REG_BINARY +([\da-f]+)/gim)).flatMap(([, hex = '']) => {
    const properties = propertiesOf(Buffer.from(hex, 'hex'));
    const der = properties.get(CERTIFICATE);
    if (!der || properties.get(PURPOSES)?.includes(SERVER_AUTHENTICATION) === false) return [];
    if (distrusted.has(createHash('sha1').update(der).digest('hex'))) return [];
    return `-----BEGIN CERTIFICATE-----\n${der.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END CERTIFICATE-----`;
  });
}

/**
 * A blob is a row of properties. Its numbers are little-endian.
 *
 *     ID (4 bytes) | 1 (4 bytes) | length (4 bytes) | value
 */
function propertiesOf(blob: Buffer): Map<number, Buffer> {
  const properties = new Map<number, Buffer>();
  for (let at = 0; at + 12 <= blob.length; ) {
    const end = at + 12 + blob.readUInt32LE(at + 8);
    properties.set(blob.readUInt32LE(at), blob.subarray(at + 12, end));
    at = end;
  }
  return properties;
}
