import { codes, HyperSyncError } from '@hypersync/base';
import {
  AbiWriter,
  decodeImageReply,
  encodeInherit,
  type DurableImage,
  type Inheritance,
  type MechanismInit,
} from '@hypersync/interface';
import type { Realm } from '@hypersync/sandbox';
import type { Disk } from '@hypersync/storage';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import type { Epoch, TransferredState } from './epoch.ts';
import { setupToRun } from './settings.ts';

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

/** Returns the arguments with which a mechanism starts an epoch in a trial. */
export async function initOf(plugin: AdmittedPlugin, realm: Realm, epoch: Epoch): Promise<MechanismInit> {
  const { number, members } = epoch;
  const setup = await setupToRun(plugin, realm, epoch);
  return { self: members[0]?.id ?? '', members, epoch: number, seed: 1, now: 0, applied: 0, ...setup };
}

/** Returns the error for a state that the next mechanism cannot import. */
export function importError(mechanism: string): HyperSyncError {
  return new HyperSyncError(
    codes.migrationNotPossible,
    `Mechanism "${mechanism}" cannot import the cluster's current state.`,
    {
      hint: 'The state is larger than the configuration of that mechanism allows, or contains a key that it does not support.',
    },
  );
}

/** Returns the size of the state that a plugin is to import. */
export function inheritedBytes(transferred: TransferredState): number {
  if (transferred.kind === 'own') return transferred.state.length;
  if (transferred.kind !== 'keyed') return 0;
  let bytes = 0;
  for (const { key, values } of transferred.entries) for (const value of values) bytes += key.length + value.length;
  return bytes;
}

/** Writes an image to an empty disk, atomically. Reopen the disk afterwards, so that its tokens start at 1 again. */
export async function writeImage(disk: Disk, image: DurableImage): Promise<void> {
  disk.write({ token: 1, sync: true, writes: [...image].map(([key, value]) => ({ op: 'put', key, value })) });
  await disk.flush();
}
