import { closeSync, openSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { cannotWrite, codes, ERRORS, LIMITS } from '@hypersync/base';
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
import { absolute, whole, wrongUsage, type Context } from '../context.ts';
import { readBytes } from '../files.ts';
import { withInstallation } from '../installation.ts';
import { plain } from '../report.ts';
import { folderOf, type RecordFlags } from './records.ts';

export interface ReplayFlags extends RecordFlags {
  readonly epoch?: string;
  readonly incarnation?: string;
  readonly generation?: string;
  readonly save?: string;
}

/**
 * Asks the installed plugin again what nodes asked it, and tells the story. Fails where an answer is another one, breaks a promise of the interface, or
 * contradicts what another of these nodes decided.
 */
export async function replay(context: Context, flags: ReplayFlags, named: readonly string[]): Promise<number> {
  const { report, environment } = context;
  const sources = (named.length === 0 ? [undefined] : named).map((name) => folderOf(context, flags, name));
  if (flags.save !== undefined) return save(context, flags, sources, absolute(environment, flags.save));
  const which =
    flags.incarnation === undefined ? {} : { incarnation: whole(flags.incarnation, '--incarnation', NUMBERS) };
  return withInstallation(context, flags.generation, async (host) => {
    const counts = { same: 0, different: 0, unchecked: 0 };
    const decided: Decided = new Map();
    let broken = 0;
    for (const source of sources) {
      const record = await recordAt(source, flags);
      const summary = await summarizeRecord(record);
      const told = which.incarnation ?? summary.incarnations.at(-1);
      report.note(plain(`${source} holds ${contents(summary)}. This is incarnation ${told}:`));
      for await (const call of replayNode(host, record, { decided, ...which })) {
        if (environment.interrupted.aborted) break;
        counts[call.verdict]++;
        broken += call.broken.length;
        report.item({ schemaVersion: 1, kind: 'replayed', source, ...call }, replayedText(context, call));
      }
    }
    const { same, different, unchecked } = counts;
    report.note(`${same} answers are the same, ${different} differ, ${unchecked} could not be compared.`);
    report.note(broken === 0 ? 'No promise is broken.' : `Promises are broken: ${broken}.`);
    // The same questions have one answer, or the plugin has a bug.
    return different === 0 && broken === 0 ? 0 : ERRORS[codes.pluginViolatedInterface].exit;
  });
}

const NUMBERS = { most: 1e9 };

/** Of a data folder, or of a file that was saved. */
async function recordAt(source: string, { epoch }: ReplayFlags): Promise<EpochRecord> {
  if (isFolder(source))
    return recordInFolder(source, epoch === undefined ? undefined : whole(epoch, '--epoch', NUMBERS));
  const bytes = readBytes(source, LIMITS.savedRecordBytes);
  if (epoch !== undefined) throw wrongUsage(`${source} holds one epoch: --epoch is for a data folder.`);
  return unpackRecord(source, bytes);
}

/** Why something cannot be looked at, `readBytes` says. */
function isFolder(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch {
    return false;
  }
}

/** Needs no installation, and no node that runs or is stopped. */
async function save(context: Context, flags: ReplayFlags, sources: readonly string[], file: string): Promise<number> {
  const [source = ''] = sources;
  if (sources.length > 1 || flags.incarnation !== undefined)
    throw wrongUsage(
      '--save takes all that one node recorded in one epoch.',
      'Save a file for each node; replay takes several.',
    );
  const bytes = await packRecord(await recordAt(source, flags));
  const summary = await summarizeRecord(unpackRecord(source, bytes));
  writePrivately(file, bytes);
  context.report.result(
    { schemaVersion: 1, kind: 'saved-record', file, bytes: bytes.length, ...summary },
    plain(`${file} holds ${contents(summary)}, in ${bytes.length} bytes.
It is NOT redacted: keys and values of the cluster are in it. Give it only to whom you would give the data folder.`),
  );
  return 0;
}

/** Never over another file, and no part of it stays. */
function writePrivately(file: string, bytes: Uint8Array): void {
  let descriptor: number | null = null;
  try {
    descriptor = openSync(file, 'wx', 0o600);
    writeFileSync(descriptor, bytes);
  } catch (cause) {
    if (descriptor !== null) rmSync(file, { force: true });
    throw cannotWrite(file, cause, 'Name a new file in a folder that may be written to and has room.');
  } finally {
    if (descriptor !== null) closeSync(descriptor);
  }
}

function contents({ plugin, version, incarnations }: Awaited<ReturnType<typeof summarizeRecord>>): string {
  const which =
    incarnations.length === 1
      ? `incarnation ${incarnations[0]}`
      : `incarnations ${incarnations[0]} to ${incarnations.at(-1)}`;
  return `what ${plugin} ${version} was asked, ${which}`;
}

function replayedText({ report: { style } }: Context, { now, verdict, story, broken }: ReplayedCall): string {
  const time = style.dim(`${(now / 1e6).toFixed(6)} s`);
  const marks = verdict === 'different' ? ['answered differently', ...broken] : broken;
  return [...marks.map((mark) => style.red(plain(mark))), ...story.map((line) => `${time} ${plain(line)}`)]
    .map((line) => `${line}\n`)
    .join('');
}
