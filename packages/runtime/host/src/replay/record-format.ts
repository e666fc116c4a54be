import { crc32 } from 'node:zlib';
import { AbiReader, AbiWriter } from '@hypersync/interface';

/**
 * The header of a recording file, which identifies the plugin.
 *
 * A file is a sequence of chunks. The first holds the header, and each later one holds whole entries. An incomplete or
 * corrupt chunk ends the file, because the process may have stopped while writing it.
 *
 * ```text
 * chunk   content length (uint32 LE), CRC-32 of the content (uint32 LE), content
 * header  "hypersync record", format version, plugin ID, plugin version, module digest
 * entry   0, call number, request bytes
 *         1, call number, reply length, CRC-32 of the reply
 *         2, call number, error code
 * ```
 *
 * Headers and entries use the interface's binary codec.
 */
export interface RecordHead {
  readonly plugin: string;
  readonly version: string;
  /** SHA-512 of the plugin module, in hex. */
  readonly module: string;
}

/** The number of a run's first call, which is `create`. All later calls are `step`. */
export const CREATE_CALL = 0;

/** A `create` or `step` call, or its result. */
export type RecordEntry =
  | { readonly t: 'asked'; readonly call: number; readonly request: Uint8Array }
  /** Only a reply's length and checksum are stored, because a replay reproduces the reply. */
  | { readonly t: 'answered'; readonly call: number; readonly length: number; readonly checksum: number }
  | { readonly t: 'failed'; readonly call: number; readonly code: string };

const FORMAT = 1;
const CHUNK_HEADER = 8;
const ENTRY_TAGS = { asked: 0, answered: 1, failed: 2 } as const;

/** Encodes the header as the first chunk of a file. */
export function encodeRecordHead(head: RecordHead): Buffer {
  const writer = new AbiWriter(4096, 256);
  writer.text('hypersync record');
  writer.uint(FORMAT);
  for (const text of [head.plugin, head.version, head.module]) writer.text(text);
  return encodeChunk(writer.written());
}

/** Decodes the header. Returns null if it is missing or has another format. */
export function decodeRecordHead(content: Uint8Array | undefined): RecordHead | null {
  if (content === undefined) return null;
  const reader = new AbiReader(content, false);
  if (reader.text() !== 'hypersync record' || reader.uint() !== FORMAT) return null;
  return { plugin: reader.text(), version: reader.text(), module: reader.text() };
}

/** Frames content with its length and checksum. */
export function encodeChunk(content: Uint8Array): Buffer {
  const chunk = Buffer.allocUnsafe(CHUNK_HEADER + content.length);
  chunk.writeUInt32LE(content.length, 0);
  chunk.writeUInt32LE(crc32(content), 4);
  chunk.set(content, CHUNK_HEADER);
  return chunk;
}

/** Yields the content of each chunk, up to the first chunk that is incomplete or corrupt. */
export function* decodeChunks(file: Buffer): Generator<Uint8Array, undefined> {
  for (let at = 0; at + CHUNK_HEADER <= file.length;) {
    const end = at + CHUNK_HEADER + file.readUInt32LE(at);
    const content = file.subarray(at + CHUNK_HEADER, end);
    if (end > file.length || crc32(content) !== file.readUInt32LE(at + 4)) return;
    yield content;
    at = end;
  }
}

export function writeEntry(writer: AbiWriter, entry: RecordEntry): void {
  writer.byte(ENTRY_TAGS[entry.t]);
  writer.uint(entry.call);
  if (entry.t === 'asked') writer.bytes(entry.request);
  else if (entry.t === 'failed') writer.text(entry.code);
  else {
    writer.uint(entry.length);
    writer.uint(entry.checksum);
  }
}

/** Yields the entries in the content of a chunk. */
export function* readEntries(content: Uint8Array): Generator<RecordEntry> {
  const reader = new AbiReader(content, false);
  while (!reader.atEnd) {
    const [kind, call] = [reader.byte(), reader.uint()];
    if (kind === ENTRY_TAGS.asked) yield { t: 'asked', call, request: reader.bytes() };
    else if (kind === ENTRY_TAGS.answered)
      yield { t: 'answered', call, length: reader.uint(), checksum: reader.uint() };
    else yield { t: 'failed', call, code: reader.text() };
  }
}
