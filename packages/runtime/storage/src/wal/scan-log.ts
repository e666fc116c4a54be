import { join } from 'node:path';
import { SECTOR } from '../record.ts';
import { FileDamage, RecordScanner } from '../record-scanner.ts';
import { fileName, readHead, type FileHead } from './log-format.ts';

/** A checkpoint of a write-ahead log. */
export interface Image {
  readonly number: number;
  /** The sequence number of the last log record before the segment of the same number. */
  readonly after: number;
  /** The size of its file. */
  readonly bytes: number;
}

/** What the directory of an open log holds at one moment. */
export interface LogExtent {
  readonly image: Image | null;
  /** The number of the segment that is being written. */
  readonly segment: number;
  /** The sequence number of the last record. */
  readonly sequence: number;
}

/**
 * Checks that recovery would find everything in `extent`. Later records are ignored.
 *
 * @throws FileDamage
 */
export async function* scanLog(directory: string, { image, segment, sequence }: LogExtent): AsyncGenerator<number> {
  if (image !== null) yield* scanImage(directory, image);
  let last = image?.after ?? 0;
  for (let number = image?.number ?? 1; number <= segment; number++) {
    await using file = await RecordScanner.open(join(directory, fileName({ kind: 'log', number })));
    const { salt } = yield* scanHead(file, { kind: 'log', number });
    const end = number === segment ? Number.POSITIVE_INFINITY : file.size;
    while (last < sequence && file.offset < end) yield* file.next(++last, salt);
  }
}

/**
 * Checks a preallocated segment.
 *
 * @throws FileDamage
 */
export async function* scanSpare(directory: string, number: number): AsyncGenerator<number> {
  await using file = await RecordScanner.open(join(directory, fileName({ kind: 'log', number })));
  yield* scanHead(file, { kind: 'log', number });
}

async function* scanImage(directory: string, { number, bytes }: Image): AsyncGenerator<number> {
  await using file = await RecordScanner.open(join(directory, fileName({ kind: 'image', number })));
  const { salt } = yield* scanHead(file, { kind: 'image', number });
  if (file.size !== bytes) throw new FileDamage(file.path, `it has ${file.size} bytes instead of ${bytes}`);
  for (let sequence = 1; file.offset < bytes; sequence++) yield* file.next(sequence, salt);
}

async function* scanHead(
  file: RecordScanner,
  name: Pick<FileHead, 'kind' | 'number'>,
): AsyncGenerator<number, FileHead> {
  const { head } = readHead(yield* file.peek());
  if (head?.kind !== name.kind || head.number !== name.number) throw new FileDamage(file.path, 'its header is invalid');
  if (file.size < Math.max(SECTOR, head.prepared)) throw new FileDamage(file.path, 'it is truncated');
  yield* file.next(0, 0);
  return head;
}
