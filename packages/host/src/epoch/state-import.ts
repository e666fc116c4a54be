import { codes, HyperSyncError } from '@hypersync/base';
import {
  BorderWriter,
  decodeImageReply,
  encodeInherit,
  type Descriptor,
  type DurableImage,
  type Inheritance,
  type MechanismInit,
} from '@hypersync/interface';
import type { Realm } from '../sandbox/plugin-worker.ts';

/** Whether the mechanism itself keeps what was written; else the application does, or there is only a point. */
export function holdsState({ guarantee }: Descriptor): boolean {
  return guarantee !== 'total-order' && guarantee !== 'approximate';
}

/** The durable image with which a member begins an epoch; null where the mechanism cannot take that over. */
export async function imageFrom(
  realm: Realm,
  inheritance: Inheritance,
  init: MechanismInit,
): Promise<DurableImage | null> {
  const writer = new BorderWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
  encodeInherit(writer, { inheritance, init });
  return decodeImageReply(await realm.call('inherit', writer.written()));
}

export function tooMuchFor(mechanism: string): HyperSyncError {
  return new HyperSyncError(codes.migrationNotPossible, `${mechanism} cannot take over what the cluster holds.`, {
    hint: 'There is more of it than its configuration allows, or a key that it does not have.',
  });
}
