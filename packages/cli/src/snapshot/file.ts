import { codes, HyperSyncError } from '@hypersync/base';
import { SnapshotReader, type SnapshotEntry, type SnapshotHead } from '@hypersync/host';
import type { Context } from '../context.ts';
import { linesOf } from '../remote/read-stream.ts';
import { plain } from '../report.ts';
import { notASnapshot, readFailure, type SnapshotInput } from './input.ts';

/** What a complete snapshot file contains. */
export interface SnapshotSummary {
  readonly head: SnapshotHead;
  readonly entries: number;
  readonly sha256: string;
}

/** What a subcommand has done with a file. */
export interface SnapshotResult extends SnapshotSummary {
  /** Continues a sentence that starts with the file's name. */
  readonly outcome: string;
  /** Further fields of the JSON result. */
  readonly fields?: object;
  /** Why the result is only partial. It is printed after the result, and decides the exit code. */
  readonly shortfall?: HyperSyncError | undefined;
}

/** Yields the lines of a file until the process is interrupted. */
export async function* linesIn(context: Context, input: SnapshotInput): AsyncGenerator<string> {
  try {
    for await (const line of linesOf(input.chunks(), input.name)) {
      context.environment.interrupted.throwIfAborted();
      yield line;
    }
  } catch (cause) {
    throw readFailure(context, input.name, cause);
  }
}

/**
 * Reads a whole snapshot file, and passes each entry to `inspect`.
 * @throws HS-2029 if it is damaged.
 */
export async function verifyFile(
  context: Context,
  input: SnapshotInput,
  inspect: (entry: SnapshotEntry) => void = () => {},
): Promise<SnapshotSummary> {
  const reader = new SnapshotReader(input.name);
  const progress = progressOf(context, 'Verified', () => reader.head);
  try {
    for await (const line of linesIn(context, input)) {
      const entry = reader.read(line);
      if (entry !== null) inspect(entry);
      progress(reader.entries);
    }
    return summaryOf(reader);
  } catch (thrown) {
    if (reader.head === null) refuseOtherKinds(input);
    throw thrown;
  }
}

/** @throws HS-2029 if a file is not even a damaged snapshot. */
function refuseOtherKinds({ name, kind }: SnapshotInput): void {
  if (kind === 'key-backup')
    throw new HyperSyncError(codes.snapshotCorrupt, `${name} is a backup of the data keys, and not a snapshot.`, {
      hint: 'Pass it to hypersync personal-data keys restore. This command takes a file from hypersync snapshot save.',
    });
  if (kind === 'other') throw notASnapshot(name);
}

/**
 * Yields the entries of a file that has been verified.
 * @throws HS-2029, at the latest after the last entry, if the file has changed since.
 */
export async function* entriesIn(
  context: Context,
  input: SnapshotInput,
  verified: SnapshotSummary,
): AsyncGenerator<SnapshotEntry> {
  const reader = new SnapshotReader(input.name);
  const progress = progressOf(context, 'Sent', () => verified.head, verified.entries);
  for await (const line of linesIn(context, input)) {
    const entry = reader.read(line);
    if (entry !== null) yield entry;
    progress(reader.entries);
  }
  if (summaryOf(reader).sha256 !== verified.sha256)
    throw new HyperSyncError(codes.snapshotCorrupt, `The snapshot ${input.name} was replaced while it was being read.`);
}

/** Returns the summary of a snapshot that the reader has read to its end. */
export function summaryOf(reader: SnapshotReader): SnapshotSummary {
  return { head: reader.end(), entries: reader.entries, sha256: reader.sha256 };
}

/** Returns the owner of each saved lease that has one, by lease ID. */
export function leaseOwnersIn({ leaseOwners = {} }: SnapshotHead): ReadonlyMap<number, string> {
  const owners = new Map<number, string>();
  for (const [owner, ids] of Object.entries(leaseOwners)) for (const id of ids) owners.set(id, owner);
  return owners;
}

/** Formats a number of keys, such as `1 key` or `2 keys`. */
export const keysText = (count: number): string => (count === 1 ? '1 key' : `${count} keys`);

/** Describes what a file holds, such as `2 keys`. */
export function contentText({ application, isInitial }: SnapshotHead, entries: number): string {
  if (application === undefined) return keysText(entries);
  const { name = 'an application', version } = application;
  return `the ${isInitial === true ? 'initial ' : ''}state of ${plain(name)} at version ${version}`;
}

const PROGRESS_MS = 5000;

/** Returns a function to call with the number of keys done so far. It prints that number every few seconds. */
export function progressOf(
  { report }: Context,
  verb: string,
  head: () => SnapshotHead | null = () => null,
  total?: number,
): (done: number) => void {
  let dueAt = performance.now() + PROGRESS_MS;
  return (done) => {
    if (performance.now() < dueAt) return;
    dueAt = performance.now() + PROGRESS_MS;
    const all = head()?.application === undefined ? keysText(total ?? done) : `${total ?? done} chunks`;
    report.note(total === undefined ? `${verb} ${all}.` : `${verb} ${done} of ${all}.`);
  };
}
