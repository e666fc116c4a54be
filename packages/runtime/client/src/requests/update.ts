import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { abortable } from '../abort.ts';
import type { KeyValueStore } from '../key-value-store.ts';
import type { CommandOptions } from '../store-access.ts';
import { bytesOf, type Value, type Writable } from '../value.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Found, WriteOptions, Written } from './values.ts';

interface UpdateDeps {
  readonly client: {
    readonly kv: KeyValueStore;
    read(key: string, options: CommandOptions): Promise<Found>;
    propose<T extends Writable>(key: string, value: T, options: WriteOptions): Promise<Written<T>>;
  };
  readonly dispatcher: Dispatcher;
  /** For how long the update is repeated after concurrent writes, in ms. */
  readonly timeoutMs: number;
}

/** Implements `Client.update`. */
export async function update<T extends Writable>(
  { client, dispatcher, timeoutMs }: UpdateDeps,
  key: string,
  merge: (values: readonly Value[]) => T | PromiseLike<T>,
  options: CommandOptions,
): Promise<Written<T>> {
  const deadline = performance.now() + timeoutMs;
  do {
    const { values, position, node } = await client.read(key, options);
    // The bytes are copied, because `merge` may change them in place.
    const expected = values.length === 0 ? null : new Uint8Array(values.at(-1)!.bytes);
    const value = await abortable(Promise.resolve(merge(values)), options.signal);
    if (position.class === 'causal') {
      const answer = await dispatcher.write({ key, value: bytesOf(value), seen: position }, options);
      return { success: true, value, position: answer.position, certificate: answer.certificate, node: answer.node };
    }
    // Only a proposal has a position and a certificate of its own, and only a transaction can keep a lease.
    if (expected !== null && position.class === 'total-order' && (await hasLease(client.kv, key, options))) {
      const { success } = await client.kv.put(key, value, { ...options, expected, lease: 'keep' });
      if (success === true) return { success, value, position, certificate: new Uint8Array(), node };
    } else {
      const written = await client.propose(key, value, { ...options, expected });
      if (written.success) return written;
    }
  } while (performance.now() < deadline);
  const message = `The update of key "${key}" timed out because concurrent writes kept changing it.`;
  throw new HyperSyncError(codes.requestTimeout, message);
}

async function hasLease(kv: KeyValueStore, key: string, options: CommandOptions): Promise<boolean> {
  try {
    return (await kv.list(key, { ...options, keysOnly: true })).entries.some(({ lease }) => lease !== 0);
  } catch (error) {
    // A state machine or a node without ranges has no leases either.
    if (errorFrom(error).code === codes.unsupportedOperation) return false;
    throw error;
  }
}
