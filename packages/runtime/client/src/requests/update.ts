import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { abortable } from '../abort.ts';
import { invalidArgument } from '../arguments/complaints.ts';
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
    if (Array.isArray(value) && values.some((one) => value.includes(one)))
      throw invalidArgument(
        'The function of update has returned an array of the Value objects that it received.',
        'Decode them, as in ([value]) => [...(value?.json() ?? []), item].',
      );
    if (position.class === 'causal') {
      const answer = await dispatcher.write({ key, value: bytesOf(value), seen: position }, options);
      return { success: true, value, position: answer.position, certificate: answer.certificate, node: answer.node };
    }
    // A proposal would detach a lease, even one that was attached after the read. Only a transaction can keep it.
    const success =
      expected !== null && position.class === 'total-order'
        ? await putKeepingLease(client.kv, key, value, { ...options, expected })
        : null;
    if (success === true) return { success, value, position, certificate: new Uint8Array(), node };
    if (success === null) {
      const written = await client.propose(key, value, { ...options, expected });
      if (written.success) return written;
    }
  } while (performance.now() < deadline);
  const message = `The update of key "${key}" timed out because concurrent writes kept changing it.`;
  throw new HyperSyncError(codes.requestTimeout, message);
}

/** Returns whether the comparison held, or null if the cluster has no transactions, and so no leases either. */
async function putKeepingLease(
  kv: KeyValueStore,
  key: string,
  value: Writable,
  options: WriteOptions,
): Promise<boolean | null> {
  try {
    return (await kv.put(key, value, { ...options, lease: 'keep' })).success === true;
  } catch (error) {
    if (errorFrom(error).code === codes.unsupportedOperation) return null;
    throw error;
  }
}
