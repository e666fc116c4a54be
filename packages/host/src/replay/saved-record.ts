import { basename } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { BorderReader, BorderWriter } from '@hypersync/interface';
import { partOf, partsIn, type EpochRecord } from './record-files.ts';
import { decodeChunks, encodeChunk } from './record-format.ts';

/**
 * The record of one epoch on one node as one file, in chunks as a record's own: a head that lists the parts, then each part as
 * it was. It names its plugin by digest and never holds it: code comes only through an installation that verified it.
 */
const TITLE = 'hypersync saved record';
const FORMAT = 1;

/** Of a node that runs, too: what its ring forgets meanwhile is missing, as it would be a moment later. */
export async function packRecord({ files, directory }: EpochRecord): Promise<Uint8Array> {
  const taken = [];
  for (const part of await partsIn(files, directory)) {
    const bytes = await files.read(part.path).catch(unlessGone);
    if (bytes !== null && bytes.length > 0) taken.push({ ...part, chunk: encodeChunk(bytes) });
  }
  const head = new BorderWriter(Number.MAX_SAFE_INTEGER, 256);
  head.text(TITLE);
  head.uint(FORMAT);
  for (const { incarnation, part } of taken) {
    head.uint(incarnation);
    head.uint(part);
  }
  return Buffer.concat([encodeChunk(head.written()), ...taken.map(({ chunk }) => chunk)]);
}

function unlessGone(thrown: unknown): null {
  if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw thrown;
}

/** The record in such a file; `file` is its name in messages. Throws HS-2028 for another kind of file, and one that is not whole. */
export function unpackRecord(file: string, bytes: Uint8Array): EpochRecord {
  const rest = decodeChunks(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  const paths = listedIn(rest.next().value ?? new Uint8Array(), file);
  if (paths === null)
    throw new HyperSyncError(codes.nothingToReplay, `${file} is no saved record of this version.`, {
      hint: 'hypersync replay --save FILE makes one, on the host of the node.',
    });
  // Eight zeros are a chunk: only as many are looked at as the head lists.
  const chunks = [...rest.take(paths.length)];
  if (chunks.length < paths.length)
    throw new HyperSyncError(
      codes.nothingToReplay,
      `${file} is cut or damaged: ${chunks.length} of ${paths.length} parts are whole.`,
      {
        hint: 'Copy it again.',
      },
    );
  const parts = new Map(paths.map((path, i) => [path, chunks[i]!]));
  const names = [...parts.keys()].map((path) => basename(path));
  return { directory: file, files: { list: async () => names, read: async (path) => parts.get(path)! } };
}

function listedIn(head: Uint8Array, file: string): readonly string[] | null {
  const reader = new BorderReader(head, false);
  const paths: string[] = [];
  try {
    if (reader.text() !== TITLE || reader.uint() !== FORMAT) return null;
    while (!reader.atEnd && paths.length < LIMITS.recordParts)
      paths.push(partOf(file, reader.uint(), reader.uint()).path);
    reader.end();
    return paths;
  } catch {
    return null;
  }
}
