/** @file Downloads a snapshot into `<file>.partial`, and renames that when it is complete and verified. */
import { createHash } from 'node:crypto';
import { open, rename, rm, stat, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';
import { cannotWrite, codes, errorFrom, HyperSyncError, systemClock, type ErrorCode } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import type { Context } from '../context.ts';
import type { Remote } from '../remote/remote.ts';
import { keysText, linesIn, progressOf } from './file.ts';
import { fileInput } from './input.ts';
import { judgeReplacement, requireOrdinaryFile, requireSnapshotOrNothing } from './replace.ts';
import { SavingReader, type SavedSnapshot } from './saving-reader.ts';

const WRITE_BYTES = 1024 * 1024;
/** An older partial file is discarded, so that a scheduled backup does not complete that of the day before. */
const RESUMABLE_MS = 60 * 60 * 1000;

/** Errors after which the partial file is of no use: the node cannot continue it, or it does not verify. */
const UNRESUMABLE: ReadonlySet<ErrorCode> = new Set([
  codes.revisionCompacted,
  codes.futureRevision,
  codes.unsupportedOperation,
  codes.invalidRequest,
  codes.snapshotCorrupt,
  codes.malformedJson,
]);

export interface SaveFlags {
  /** Saves one member's copy instead of the cluster's state. */
  readonly local?: boolean;
  readonly force?: boolean;
}

/** Requests a new snapshot. */
export function requestSnapshot(remote: Remote, { local = false }: SaveFlags): AsyncIterable<string> {
  return remote.lines('getSnapshot', { query: local ? { local } : {} });
}

/** Saves a snapshot. It continues the partial file of an interrupted run if the cluster still has its revision. */
export async function saveSnapshot(
  context: Context,
  remote: Remote,
  file: string,
  flags: SaveFlags = {},
): Promise<SavedSnapshot> {
  const partial = `${file}.partial`;
  const { force = false } = flags;
  const kind = await requireOrdinaryFile(file);
  if (!force) requireSnapshotOrNothing(file, kind);
  await requireOrdinaryFile(partial);
  const resumed = flags.local === true ? null : await resume(context, remote, partial);
  const summary = resumed ?? (await start(context, remote, partial, flags));
  try {
    if (!force && (await judgeReplacement(context, file, summary)) === 'unproven') await keepCopy(context, file);
  } catch (thrown) {
    await writing(partial, () => rm(partial, { force: true }));
    throw thrown;
  }
  await writing(file, () => rename(partial, file));
  await writing(file, () => flush(dirname(file)));
  return summary;
}

async function keepCopy({ report, environment }: Context, file: string): Promise<void> {
  const copy = `${file}.before-${environment.clock.now()}`;
  await writing(copy, () => rename(file, copy));
  report.note(
    `The earlier ${file} does not name its cluster, so it is kept as ${copy}. Delete it if it is not needed.`,
  );
}

/** Writes the lines of a snapshot from `source` to a new private file, and checks them on the way. */
export function downloadSnapshot(
  context: Context,
  source: string,
  lines: AsyncIterable<string>,
  file: string,
): Promise<SavedSnapshot> {
  return append(context, { partial: file, length: 0, reader: new SavingReader(source) }, lines);
}

async function start(context: Context, remote: Remote, partial: string, flags: SaveFlags): Promise<SavedSnapshot> {
  const reader = new SavingReader(remote.address);
  try {
    // A new file gets the private mode, whatever that of an old one was.
    await writing(partial, () => rm(partial, { force: true }));
    return await append(context, { partial, length: 0, reader }, requestSnapshot(remote, flags));
  } catch (thrown) {
    const isResumable =
      flags.local !== true && reader.head?.revision !== undefined && !UNRESUMABLE.has(errorFrom(thrown).code);
    if (isResumable) context.report.note(`${partial} is kept. Run the same command within an hour to continue it.`);
    // A failure to remove the file is ignored, because the download's error is the one to report.
    else await rm(partial, { force: true }).catch(fallbackIf(isSystemCallError, undefined));
    // The status line has been sent by then, so a node can report its own error only by breaking off.
    if (reader.head !== null && errorFrom(thrown).code === codes.connectionLost)
      context.report.note('A node also breaks a backup off when it finds damaged data; hypersync status shows that.');
    throw thrown;
  }
}

/** Returns null if there is no partial file that can be completed. */
async function resume(context: Context, remote: Remote, partial: string): Promise<SavedSnapshot | null> {
  // If `stat` fails for any reason, the download starts again, and its first write reports any error.
  const found = await stat(partial).catch(() => null);
  if (found?.isFile() !== true || systemClock.now() - found.mtimeMs > RESUMABLE_MS) return null;
  const reader = new SavingReader(partial);
  const entryDigest = createHash('sha256');
  let length = 0;
  try {
    for await (const line of linesIn(context, await fileInput(partial))) {
      const end = length + Buffer.byteLength(line) + 1;
      // The last line may be incomplete, and a trailer comes again.
      if (end > found.size || isTrailer(line)) break;
      if (reader.read(line) !== null) entryDigest.update(`${line}\n`);
      length = end;
    }
    const { revision, hold, at, localMember } = reader.head ?? {};
    if (revision === undefined || localMember !== undefined) return null;
    context.report.note(`Continuing the backup of ${at}, after ${keysText(reader.entries)}.`);
    const query = { revision, skip: reader.entries, hold };
    const lines = continuation(remote.lines('getSnapshot', { query }), reader, entryDigest);
    return await append(context, { partial, length, reader }, lines);
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    if (!UNRESUMABLE.has(code)) throw thrown;
    context.report.note(`${partial} cannot be continued, so the backup starts again. ${message}`);
    return null;
  }
}

const isTrailer = (line: string): boolean => line.startsWith('{"entries":');

/**
 * Yields the remaining lines of the file. The node's trailer covers the entries only. It proves that the earlier ones
 * are intact and from the same cluster, and is then replaced by the trailer of the file.
 */
async function* continuation(
  lines: AsyncIterable<string>,
  reader: SavingReader,
  entryDigest: ReturnType<typeof createHash>,
): AsyncGenerator<string> {
  const trailerOf = (sha256: string): string => JSON.stringify({ entries: reader.entries, sha256 });
  for await (const line of lines) {
    if (line === '') continue;
    if (!isTrailer(line)) {
      entryDigest.update(`${line}\n`);
      yield line;
    } else if (line === trailerOf(entryDigest.copy().digest('hex'))) yield trailerOf(reader.sha256);
    else throw new HyperSyncError(codes.snapshotCorrupt, 'Its entries differ from those of the cluster.');
  }
}

/** The first `length` bytes of a partial file, which `reader` has read. */
interface Download {
  readonly partial: string;
  readonly length: number;
  readonly reader: SavingReader;
}

async function append(
  context: Context,
  { partial, length, reader }: Download,
  lines: AsyncIterable<string>,
): Promise<SavedSnapshot> {
  await using out: FileHandle = await writing(partial, () => open(partial, 'a', 0o600));
  await writing(partial, () => out.truncate(length));
  const progress = progressOf(context, 'Saved', () => reader.head);
  let buffered = '';
  const writeBuffered = async (): Promise<void> => {
    const text = buffered;
    buffered = '';
    await writing(partial, () => out.appendFile(text));
  };
  try {
    for await (const line of lines) {
      reader.read(line);
      buffered += `${line}\n`;
      if (buffered.length >= WRITE_BYTES) await writeBuffered();
      progress(reader.entries);
    }
  } finally {
    await writeBuffered();
  }
  await writing(partial, () => out.sync());
  return reader.summary(context);
}

function writing<T>(file: string, operation: () => Promise<T>): Promise<T> {
  return operation().catch((cause: unknown) => {
    throw cannotWrite(file, cause, 'Choose a file in an existing, writable directory with enough free space.');
  });
}
