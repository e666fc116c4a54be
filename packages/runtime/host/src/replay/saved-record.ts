import { basename } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import { partOf, partsIn, type EpochRecord } from './record-files.ts';
import { decodeChunks, encodeChunk } from './record-format.ts';

/**
 * The magic string of a saved recording, which packs one node's recording of one epoch into a single file.
 *
 * The file uses the chunk framing of record-format.ts. The first chunk holds this string, the format version, and the
 * run and part number of each file. Each later chunk holds one file unchanged. The plugin is identified by its
 * digest and never included, because code may only come from a verified installation.
 */
const TITLE = 'hypersync saved record';
const FORMAT = 1;

/** Packs a recording into one file. The node may be running; files that it evicts meanwhile are left out. */
export async function packRecord({ files, directory }: EpochRecord): Promise<Uint8Array> {
  const taken = [];
  for (const part of await partsIn(files, directory)) {
    const bytes = await files.read(part.path).catch(unlessGone);
    if (bytes !== null && bytes.length > 0) taken.push({ ...part, chunk: encodeChunk(bytes) });
  }
  const head = new AbiWriter(Number.MAX_SAFE_INTEGER, 256);
  head.text(TITLE);
  head.uint(FORMAT);
  for (const { run, part } of taken) {
    head.uint(run);
    head.uint(part);
  }
  return Buffer.concat([encodeChunk(head.written()), ...taken.map(({ chunk }) => chunk)]);
}

function unlessGone(thrown: unknown): null {
  if ((thrown as NodeJS.ErrnoException).code === 'ENOENT') return null;
  throw thrown;
}

/**
 * Opens a recording packed by `packRecord`.
 *
 * @param file The file's name, for error messages.
 * @throws HS-2028 if the file has another format or is incomplete.
 */
export function unpackRecord(file: string, bytes: Uint8Array): EpochRecord {
  const rest = decodeChunks(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
  const paths = listedIn(rest.next().value ?? new Uint8Array(), file);
  if (paths === null)
    throw new HyperSyncError(codes.nothingToReplay, `${file} is not a saved recording in a supported format.`, {
      hint: 'Run "hypersync replay --save FILE" on the machine of the node to create one.',
    });
  // Eight zero bytes are a valid empty chunk, so read only as many chunks as the header lists.
  const chunks = [...rest.take(paths.length)];
  if (chunks.length < paths.length)
    throw new HyperSyncError(
      codes.nothingToReplay,
      `${file} is truncated or corrupt: only ${chunks.length} of ${paths.length} parts are intact.`,
      {
        hint: 'Copy the file again.',
      },
    );
  const parts = new Map(paths.map((path, i) => [path, chunks[i]!]));
  const names = [...parts.keys()].map((path) => basename(path));
  return { directory: file, files: { list: async () => names, read: async (path) => parts.get(path)! } };
}

/** Returns the paths of the parts that a record's head lists, or null if the head is damaged or of another format. */
function listedIn(head: Uint8Array, file: string): readonly string[] | null {
  const reader = new AbiReader(head, false);
  const paths: string[] = [];
  try {
    if (reader.text() !== TITLE || reader.uint() !== FORMAT) return null;
    while (!reader.atEnd && paths.length < LIMITS.recordParts)
      paths.push(partOf(file, reader.uint(), reader.uint()).path);
    reader.end();
    return paths;
  } catch (thrown) {
    if (thrown instanceof RangeError) return null;
    throw thrown;
  }
}
