import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { HyperSyncError } from '@hypersync/base';
import type { Host } from '../host.ts';
import type { RealmRecorder } from '../node/epoch-member.ts';
import type { Decided } from './promises.ts';
import { readRecord } from './read-record.ts';
import { nodeRecordFiles } from './record-files.ts';
import { recordRealm } from './recorder.ts';
import { replayRecord, type ReplayedCall } from './replay.ts';

/** Beside the epoch's other files, and kept one epoch longer than they are. */
const recordOf = (dataDir: string, epoch: number): string => join(dataDir, 'epochs', String(epoch), 'record');

/** What a node with this data folder keeps of the questions to its mechanism. */
export function recorderIn(dataDir: string): RealmRecorder {
  return (realm, plugin, epoch) => recordRealm(realm, plugin, { directory: recordOf(dataDir, epoch) });
}

/**
 * What a node recorded, asked again of the installed plugin, which must be the very one. `epoch`: default the newest that has a
 * record. Throws HS-2028 where there is none, HS-2012 for a plugin that is not installed.
 */
export async function* replayNode(options: {
  readonly host: Host;
  readonly dataDir: string;
  readonly epoch?: number;
  readonly incarnation?: number;
  /** See `ReplayOptions`. */
  readonly decided?: Decided;
}): AsyncGenerator<ReplayedCall> {
  const { host, dataDir, incarnation, decided } = options;
  const epochs = options.epoch === undefined ? await epochsIn(dataDir) : [options.epoch];
  const directory = await firstRecord(dataDir, epochs);
  const { head } = await readRecord(nodeRecordFiles, directory, incarnation ?? null);
  const { module } = host.plugin(head.plugin);
  const which = { ...(incarnation !== undefined && { incarnation }), ...(decided && { decided }) };
  yield* replayRecord({ directory, module, parts: host.parts, ...which });
}

/** The newest first. */
async function epochsIn(dataDir: string): Promise<readonly number[]> {
  return (await namesIn(join(dataDir, 'epochs'))).map(Number).sort((a, b) => b - a);
}

async function firstRecord(dataDir: string, epochs: readonly number[]): Promise<string> {
  for (const epoch of epochs) if ((await namesIn(recordOf(dataDir, epoch))).length > 0) return recordOf(dataDir, epoch);
  throw new HyperSyncError(
    'HS-2028',
    `${dataDir} holds no record of ${epochs.length === 1 ? `epoch ${epochs[0]}` : 'any epoch'}.`,
  );
}

const namesIn = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
