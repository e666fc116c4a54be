import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import type { RealmRecorder } from '../epoch/epoch-member.ts';
import type { Host } from '../plugins/host.ts';
import { readRecord } from './read-record.ts';
import { nodeRecordFiles, partsIn, type EpochRecord } from './record-files.ts';
import type { RecordHead } from './record-format.ts';
import { recordRealm } from './recorder.ts';
import { replayRecord, type ReplayedCall, type ReplayOptions } from './replay.ts';

/** Beside the epoch's other files, and kept one epoch longer than they are. */
const recordOf = (dataDir: string, epoch: number): string => join(dataDir, 'epochs', String(epoch), 'record');

/** What a node with this data folder keeps of the questions to its mechanism. */
export function recorderIn(dataDir: string): RealmRecorder {
  return (realm, plugin, epoch) => recordRealm(realm, plugin, { directory: recordOf(dataDir, epoch) });
}

/** In a data folder; `epoch`: default the newest that has one. Throws HS-2028 where there is none. */
export async function recordInFolder(dataDir: string, epoch?: number): Promise<EpochRecord> {
  const epochs = epoch === undefined ? await epochsIn(dataDir) : [epoch];
  return { files: nodeRecordFiles, directory: await firstRecord(dataDir, epochs) };
}

/** Which starts of the mechanism a record has, and the plugin of the last one. Throws HS-2028. */
export async function summarizeRecord({
  files,
  directory,
}: EpochRecord): Promise<RecordHead & { readonly incarnations: readonly number[] }> {
  const { head } = await readRecord(files, directory, null).catch((thrown: unknown) => {
    throw asMalformed(thrown, directory);
  });
  const incarnations = new Set((await partsIn(files, directory)).map(({ incarnation }) => incarnation));
  return { ...head, incarnations: [...incarnations] };
}

/**
 * What a node recorded, asked again of the installed plugin, which must be the very one. Throws HS-2028, HS-2012 for a plugin that is
 * not installed.
 */
export async function* replayNode(
  host: Host,
  record: EpochRecord,
  options: Pick<ReplayOptions, 'incarnation' | 'decided'> = {},
): AsyncGenerator<ReplayedCall> {
  try {
    const { head } = await readRecord(record.files, record.directory, options.incarnation ?? null);
    const { module } = host.plugin(head.plugin);
    yield* replayRecord({ ...record, ...options, module, parts: host.parts });
  } catch (thrown) {
    throw asMalformed(thrown, record.directory);
  }
}

/** A record may come from anybody, with checksums that fit. The border's decoders refuse with RangeError. */
function asMalformed(thrown: unknown, source: string): unknown {
  if (!(thrown instanceof RangeError)) return thrown;
  const options = { cause: thrown, hint: 'No node has written this: ask for the file again.' };
  return new HyperSyncError(codes.nothingToReplay, `${source} is malformed: ${thrown.message}.`, options);
}

/** The newest first. */
async function epochsIn(dataDir: string): Promise<readonly number[]> {
  return (await namesIn(join(dataDir, 'epochs'))).map(Number).sort((a, b) => b - a);
}

async function firstRecord(dataDir: string, epochs: readonly number[]): Promise<string> {
  for (const epoch of epochs) if ((await namesIn(recordOf(dataDir, epoch))).length > 0) return recordOf(dataDir, epoch);
  throw new HyperSyncError(
    codes.nothingToReplay,
    `${dataDir} holds no record of ${epochs.length === 1 ? `epoch ${epochs[0]}` : 'any epoch'}.`,
  );
}

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
