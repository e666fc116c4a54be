/** @file Keeps a merging restore from disturbing the locks and registrations of running clients. */
import { createHash } from 'node:crypto';
import { codes, errorFrom } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import { isContender } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { concurrently } from './concurrently.ts';
import { keysText } from './file.ts';

/** Keys are held as Latin-1 text, which has one character for each byte. */
const toText = (key: Uint8Array): string => Buffer.from(key).toString('latin1');
const toBytes = (key: string): Uint8Array => Buffer.from(key, 'latin1');

/** The keys of a file that a restore leaves out. */
export class OmittedKeys {
  readonly #keys: ReadonlySet<string>;

  constructor(keys: readonly string[] = []) {
    this.#keys = new Set(keys.toSorted());
  }

  has(key: Uint8Array): boolean {
    return this.#keys.size > 0 && this.#keys.has(toText(key));
  }

  /** Returns the digest that identifies an upload, which must not continue one that left out other keys. */
  uploadDigest(fileDigest: string): string {
    if (this.#keys.size === 0) return fileDigest;
    const hash = createHash('sha256').update(fileDigest);
    for (const key of this.#keys) hash.update(`${key.length} ${key}`);
    return hash.digest('hex');
  }
}

/** The keys of a file that have a lease. */
export class LeasedKeys {
  /** Those of the form `<name>/<lease ID in hex>`, by the prefix of their lock. */
  readonly #contenders = new Map<string, string[]>();
  readonly #others: string[] = [];

  /** @param lease The ID by which the key's client knows the lease. */
  add(bytes: Uint8Array, lease: number | bigint): void {
    const key = toText(bytes);
    const suffix = lease.toString(16);
    if (!key.endsWith(`/${suffix}`)) {
      this.#others.push(key);
      return;
    }
    const prefix = key.slice(0, -suffix.length);
    const queue = this.#contenders.get(prefix) ?? [];
    queue.push(key);
    this.#contenders.set(prefix, queue);
  }

  /** Returns those that have a lease in the cluster too, and the contenders for each lock that has live ones. */
  async findInUse({ report }: Context, client: Client): Promise<OmittedKeys> {
    const isEmpty = this.#others.length === 0 && this.#contenders.size === 0;
    if (isEmpty || !(await mayHaveLeases(client))) return new OmittedKeys();
    const inUse: string[] = [];
    await concurrently(this.#others, async (key) => {
      if (await isLeased(client, key).catch(falseIfForbidden)) inUse.push(key);
    });
    await concurrently(this.#contenders, async ([prefix, keys]) => {
      if (await hasContenders(client, prefix).catch(falseIfForbidden)) for (const key of keys) inUse.push(key);
    });
    if (inUse.length > 0)
      report.note(`The merge leaves out ${keysText(inUse.length)} of locks and leases that are in use.`);
    return new OmittedKeys(inUse);
  }
}

async function mayHaveLeases(client: Client): Promise<boolean> {
  try {
    return (await client.leases.list()).length > 0;
  } catch (thrown) {
    const { code } = errorFrom(thrown);
    if (code === codes.unsupportedOperation) return false;
    if (code === codes.clientForbidden) return true;
    throw thrown;
  }
}

async function isLeased(client: Client, key: string): Promise<boolean> {
  const { entries } = await client.execute({ type: 'range', key: toBytes(key), keysOnly: true });
  return entries.some(({ lease }) => lease !== 0);
}

async function hasContenders(client: Client, prefix: string): Promise<boolean> {
  for await (const { entries } of client.kv.pages({ prefix: toBytes(prefix) }, { keysOnly: true }))
    for (const { key, lease } of entries) if (isContender(key.bytes.subarray(prefix.length), lease)) return true;
  return false;
}

/** A restore does not need the right to read keys. */
function falseIfForbidden(thrown: unknown): false {
  if (errorFrom(thrown).code !== codes.clientForbidden) throw thrown;
  return false;
}
