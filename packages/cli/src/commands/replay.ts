import { closeSync, openSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { cannotWrite, codes, ERRORS, LIMITS, readUserFile } from '@hypersync/base';
import { asOwnerOf } from '@hypersync/base/foreign-folder';
import { isSystemCallError } from '@hypersync/base/system-error';
import {
  packRecord,
  recordInFolder,
  replayNode,
  summarizeRecord,
  unpackRecord,
  type Decided,
  type EpochRecord,
  type ReplayedCall,
} from '@hypersync/host';
import { absolute, integerFlag, usageError, type Context } from '../context.ts';
import { withInstallation } from '../installation.ts';
import { plain } from '../report.ts';
import { resolveDataDir, type DataDirFlags } from './audit/flags.ts';

export interface ReplayFlags extends DataDirFlags {
  readonly epoch?: string;
  /** The number of the mechanism's run. */
  readonly incarnation?: string;
  readonly generation?: string;
  readonly save?: string;
}

/**
 * Replays recorded calls against the installed plugin and prints the execution trace. Fails if a result differs from
 * the recording, violates the plugin interface, or contradicts a decision of another replayed node.
 */
export async function replay(context: Context, flags: ReplayFlags, named: readonly string[]): Promise<number> {
  const { report, environment } = context;
  const sources = (named.length === 0 ? [undefined] : named).map((name) => resolveDataDir(context, flags, name));
  if (flags.save !== undefined) return save(context, flags, sources, absolute(environment, flags.save));
  const which =
    flags.incarnation === undefined ? {} : { incarnation: integerFlag(flags.incarnation, '--incarnation', NUMBERS) };
  return withInstallation(context, flags.generation, async (host) => {
    const counts = { same: 0, different: 0, unchecked: 0 };
    const decided: Decided = new Map();
    let broken = 0;
    for (const source of sources) {
      const record = await recordAt(source, flags);
      const summary = await summarizeRecord(record);
      const run = which.incarnation ?? summary.incarnations.at(-1);
      report.note(plain(`${source} contains ${contents(summary)}. Replaying run ${run}:`));
      for await (const call of replayNode(host, record, { decided, ...which })) {
        environment.interrupted.throwIfAborted();
        counts[call.verdict]++;
        broken += call.broken.length;
        report.item({ schemaVersion: 1, kind: 'replayed', source, ...call }, replayedText(context, call));
      }
    }
    const { same, different, unchecked } = counts;
    report.note(`${same} results match the recording, ${different} differ, and ${unchecked} could not be compared.`);
    if (same + different + broken === 0)
      throw usageError('The recording has no result that could be compared.', 'Choose another run with --incarnation.');
    report.note(broken === 0 ? 'No guarantee was violated.' : `Guarantee violations: ${broken}.`);
    // Mechanisms are deterministic, so a different result is a bug in the plugin.
    return different === 0 && broken === 0 ? 0 : ERRORS[codes.pluginViolatedInterface].exit;
  });
}

const NUMBERS = { most: 1e9 };

/** Loads a recording from a data directory or a saved file. */
async function recordAt(source: string, { epoch }: ReplayFlags): Promise<EpochRecord> {
  if (isFolder(source))
    return recordInFolder(source, epoch === undefined ? undefined : integerFlag(epoch, '--epoch', NUMBERS));
  const bytes = readUserFile(source, LIMITS.savedRecordBytes);
  if (epoch !== undefined)
    throw usageError(`--epoch applies only to a data directory; ${source} is a file with a single epoch.`);
  return unpackRecord(source, bytes);
}

/** Returns false on an I/O error, because the caller then reads the path as a file, which reports the error. */
function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (thrown) {
    if (isSystemCallError(thrown)) return false;
    throw thrown;
  }
}

/** Saves a recording as one file. Needs no installation, and works whether or not the node is running. */
async function save(context: Context, flags: ReplayFlags, sources: readonly string[], file: string): Promise<number> {
  const [source = ''] = sources;
  if (sources.length > 1 || flags.incarnation !== undefined)
    throw usageError(
      '--save writes all runs of one epoch of one node, so it takes one source and no --incarnation.',
      'Save one file per node. hypersync replay accepts several files.',
    );
  const bytes = await asOwnerOf(source, async () => packRecord(await recordAt(source, flags)));
  const summary = await summarizeRecord(unpackRecord(source, bytes));
  writePrivately(file, bytes);
  context.report.result(
    { schemaVersion: 1, kind: 'saved-record', file, bytes: bytes.length, ...summary },
    plain(
      `${file} contains ${contents(summary)} (${bytes.length} bytes).\nIt is NOT redacted and includes keys and values of the cluster. Protect it like the data directory.`,
    ),
  );
  return 0;
}

/** Creates a file that only its owner can read. Never overwrites a file or leaves a partial one. */
function writePrivately(file: string, bytes: Uint8Array): void {
  let descriptor: number | null = null;
  try {
    descriptor = openSync(file, 'wx', 0o600);
    writeFileSync(descriptor, bytes);
  } catch (cause) {
    if (descriptor !== null) rmSync(file, { force: true });
    throw cannotWrite(file, cause, 'Choose a new file name in a writable directory with enough free space.');
  } finally {
    if (descriptor !== null) closeSync(descriptor);
  }
}

function contents({ plugin, version, incarnations: runs }: Awaited<ReturnType<typeof summarizeRecord>>): string {
  const which = runs.length === 1 ? `run ${runs[0]}` : `runs ${runs[0]} to ${runs.at(-1)}`;
  return `the recorded calls to ${plugin} ${version}, ${which}`;
}

function replayedText({ report: { style } }: Context, { now, verdict, story, broken }: ReplayedCall): string {
  const time = style.dim(`${(now / 1e6).toFixed(6)} s`);
  const marks = verdict === 'different' ? ['the result differs from the recording', ...broken] : broken;
  return [...marks.map((mark) => style.red(plain(mark))), ...story.map((line) => `${time} ${plain(line)}`)]
    .map((line) => `${line}\n`)
    .join('');
}
