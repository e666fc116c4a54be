import { codes, HyperSyncError } from '@hypersync/base';
import { partsIn, type RecordPart, type RecordReader } from './record-files.ts';
import { decodeChunks, decodeRecordHead, readEntries, type RecordEntry, type RecordHead } from './record-format.ts';

/** A recorded call. A gap in the call numbers means that calls were evicted or were not recorded. */
export interface RecordedCall {
  readonly call: number;
  readonly request: Uint8Array;
  /** The call's result; null if the process or the node stopped first. */
  readonly end: Exclude<RecordEntry, { readonly t: 'asked' }> | null;
}

/**
 * Reads the header and the calls of one run, or of the newest if `run` is null.
 *
 * @throws HS-2028 if there is no such recording.
 */
export async function readRecord(
  files: RecordReader,
  directory: string,
  run: number | null,
): Promise<{ readonly head: RecordHead; readonly calls: AsyncGenerator<RecordedCall> }> {
  const all = await partsIn(files, directory);
  const wanted = run ?? all.at(-1)?.run;
  const parts = all.filter((part) => part.run === wanted);
  const [first] = parts;
  if (first === undefined) {
    const there = new Set(all.map((part) => part.run));
    const what = there.size === 0 ? '' : ` of run ${run} (available: ${[...there].join(', ')})`;
    throw new HyperSyncError(codes.nothingToReplay, `${directory} contains no recording${what}.`, {
      details: { directory },
    });
  }
  const { head } = await readPart(files, first);
  return { head, calls: callsIn(files, parts) };
}

async function* callsIn(files: RecordReader, parts: readonly RecordPart[]): AsyncGenerator<RecordedCall> {
  let asked: Extract<RecordEntry, { t: 'asked' }> | null = null;
  for (const part of parts) {
    const { entries } = await readPart(files, part);
    for (const entry of entries) {
      if (entry.t === 'asked') {
        if (asked !== null) yield { ...asked, end: null };
        asked = entry;
      } else if (asked?.call === entry.call) {
        yield { ...asked, end: entry };
        asked = null;
      }
    }
  }
  if (asked !== null) yield { ...asked, end: null };
}

async function readPart(
  files: RecordReader,
  { path }: RecordPart,
): Promise<{ readonly head: RecordHead; readonly entries: Iterable<RecordEntry> }> {
  const bytes = await files.read(path);
  const chunks = decodeChunks(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  const head = decodeRecordHead(chunks.next().value);
  if (head !== null) return { head, entries: chunks.flatMap(readEntries) };
  throw new HyperSyncError(codes.nothingToReplay, `${path} is not a recording in a supported format.`, {
    details: { path },
  });
}
