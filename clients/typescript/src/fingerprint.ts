import { createHash } from 'node:crypto';
import { closeSync, openSync, readSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { ConfigError, describe } from './errors.js';
import { machineId } from './machine.js';

/** Hashed in place of the version of a vendor's library. It never changes, because customers have allowed the fingerprints made with it. */
const NO_VENDOR_VERSION = '0.1.0';

/** Returns the application's file and the values of X-App-Fingerprint and X-App-Binary. */
export function identify(application: string | undefined, libVersion: string | undefined): { file: string; fingerprint: string; binary: string } {
  let file = application || mainFile();
  let content: Buffer;
  try {
    file = realpathSync(file);
    content = contentHash(file);
  } catch (cause) {
    if (application) throw new ConfigError(`application: ${describe(cause)}`, { cause });
    // Whether a program that cannot read itself gets a seat is for the tenant to decide.
    return { file, fingerprint: '', binary: '' };
  }
  const all = createHash('sha256');
  for (const part of [content, file, machineId(), libVersion || NO_VENDOR_VERSION]) all.update(`${Buffer.byteLength(part)}:`).update(part);
  return { file, fingerprint: `sha256:${all.digest('hex')}`, binary: `sha256:${content.toString('hex')}` };
}

/** Returns the main script, or Node's executable where there is none: in a REPL, or with --eval. */
function mainFile(): string {
  const script = process.argv[1];
  const evaluates = process.execArgv.some((flag) => /^(-e|-p|-pe|--eval|--print)(=|$)/.test(flag));
  if (!script || evaluates || !path.isAbsolute(script)) return process.execPath;
  try {
    return createRequire(script).resolve(script); // `node app` and `node .` name the file only in part
  } catch {
    return process.execPath;
  }
}

function contentHash(file: string): Buffer {
  const hash = createHash('sha256');
  const buffer = Buffer.allocUnsafe(256 << 10);
  const fd = openSync(file, 'r');
  try {
    for (let size; (size = readSync(fd, buffer)) > 0; ) hash.update(buffer.subarray(0, size));
  } finally {
    closeSync(fd);
  }
  return hash.digest();
}
