import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { decodeInit, type Descriptor } from '@hypersync/interface';
import { limitsForState } from '@hypersync/sandbox';
import { storageError } from '@hypersync/storage';
import type { RealmRecorder } from '../member/epoch-member.ts';
import type { Host } from '../plugins/host.ts';
import { kindOf } from '../epoch-kinds/kind-of.ts';
import { readRecord, type RecordedCall } from './read-record.ts';
import { nodeRecordFiles, partsIn, type EpochRecord } from './record-files.ts';
import { CREATE_CALL, type RecordHead } from './record-format.ts';
import { recordRealm } from './recorder.ts';
import { replayRecord, type ReplayedCall, type ReplayOptions } from './replay.ts';

/** Returns the directory of an epoch's recording, which outlives the epoch's other files by one epoch. */
const recordOf = (dataDir: string, epoch: number): string => join(dataDir, 'epochs', String(epoch), 'record');

/** Returns a recorder that writes into this data directory. */
export function recorderIn(dataDir: string): RealmRecorder {
  return (realm, plugin, epoch) => recordRealm(realm, plugin, { directory: recordOf(dataDir, epoch) });
}

/**
 * Finds an epoch's recording in a data directory, by default the newest.
 *
 * @throws HS-2028 if there is none.
 */
export async function recordInFolder(dataDir: string, epoch?: number): Promise<EpochRecord> {
  const epochs = epoch === undefined ? await epochsIn(dataDir) : [epoch];
  return { files: nodeRecordFiles, directory: await firstRecord(dataDir, epochs) };
}

/**
 * Lists the runs of the mechanism in a recording, under the released name `incarnations`, and identifies the plugin of
 * the last one.
 *
 * @throws HS-2028 if the recording is missing or malformed.
 */
export async function summarizeRecord({
  files,
  directory,
}: EpochRecord): Promise<RecordHead & { readonly incarnations: readonly number[] }> {
  const { head } = await readRecord(files, directory, null).catch((thrown: unknown) => {
    throw asMalformed(thrown, directory);
  });
  const runs = new Set((await partsIn(files, directory)).map(({ run }) => run));
  return { ...head, incarnations: [...runs] };
}

/**
 * Replays a node's recording against the installed plugin, which must be byte-identical to the recorded one.
 *
 * @throws HS-2028 if the recording is missing, malformed or of a different plugin.
 * @throws HS-2012 if the plugin is not installed.
 */
export async function* replayNode(
  host: Host,
  record: EpochRecord,
  options: Pick<ReplayOptions, 'incarnation' | 'decided'> = {},
): AsyncGenerator<ReplayedCall> {
  try {
    const { head, calls } = await readRecord(record.files, record.directory, options.incarnation ?? null);
    const { module, descriptor, assertLoadable } = host.plugin(head.plugin);
    await assertLoadable?.();
    const limits = limitsForState(await recordedCapacity(descriptor, calls));
    yield* replayRecord({ ...record, ...options, module, limits, parts: host.parts });
  } catch (thrown) {
    throw asMalformed(thrown, record.directory);
  }
}

/** Returns the bytes of state for which the recorded sandbox had room, or 0 if the `create` call is missing. */
async function recordedCapacity(descriptor: Descriptor, calls: AsyncIterable<RecordedCall>): Promise<number> {
  for await (const { call, request } of calls)
    return call === CREATE_CALL ? kindOf(descriptor).capacity(descriptor, decodeInit(request).init, request.length) : 0;
  return 0;
}

/**
 * Converts a decoder's RangeError into HS-2028. A recording from an untrusted source can be malformed although its
 * checksums are valid.
 */
function asMalformed(thrown: unknown, source: string): unknown {
  if (!(thrown instanceof RangeError)) return thrown;
  const options = { cause: thrown, hint: 'A node did not write this recording. Ask for a new copy.' };
  return new HyperSyncError(codes.nothingToReplay, `${source} is malformed: ${thrown.message}.`, options);
}

/** Lists the epochs in a data directory, newest first. */
async function epochsIn(dataDir: string): Promise<readonly number[]> {
  return (await namesIn(join(dataDir, 'epochs'))).map(Number).sort((a, b) => b - a);
}

async function firstRecord(dataDir: string, epochs: readonly number[]): Promise<string> {
  for (const epoch of epochs) if ((await namesIn(recordOf(dataDir, epoch))).length > 0) return recordOf(dataDir, epoch);
  throw new HyperSyncError(
    codes.nothingToReplay,
    `The data directory ${dataDir} contains no recording of ${epochs.length === 1 ? `epoch ${epochs[0]}` : 'any epoch'}.`,
  );
}

/** Lists a folder, which is empty if it does not exist. */
async function namesIn(folder: string): Promise<readonly string[]> {
  try {
    return await readdir(folder);
  } catch (thrown) {
    const { code } = thrown as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return [];
    throw storageError(thrown, `Cannot read ${folder}`);
  }
}
