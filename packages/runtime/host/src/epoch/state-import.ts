import { codes, HyperSyncError } from '@hypersync/base';
import {
  AbiWriter,
  decodeImageReply,
  encodeInherit,
  type Descriptor,
  type DurableImage,
  type Inheritance,
  type MechanismInit,
} from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';

/**
 * Whether the mechanism stores the data itself. Under total order the application does, and approximate agreement has
 * only a point.
 */
export function storesOwnState({ guarantee }: Descriptor): boolean {
  return guarantee !== 'total-order' && guarantee !== 'approximate';
}

/**
 * Has the plugin convert transferred state into the disk contents with which a member starts an epoch. Returns null if
 * the plugin cannot import that state.
 */
export async function importState(
  realm: Realm,
  inheritance: Inheritance,
  init: MechanismInit,
): Promise<DurableImage | null> {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
  encodeInherit(writer, { inheritance, init });
  return decodeImageReply(await realm.call('inherit', writer.written()));
}

export function importError(mechanism: string): HyperSyncError {
  return new HyperSyncError(
    codes.migrationNotPossible,
    `Mechanism "${mechanism}" cannot import the cluster's current state.`,
    {
      hint: 'The state is larger than the configuration of that mechanism allows, or contains a key that it does not support.',
    },
  );
}
