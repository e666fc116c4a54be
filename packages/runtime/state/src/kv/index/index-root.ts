/**
 * @file The root of the key index: the row against which all other rows are verified. It is a CRC-32 followed by JSON.
 */
import { crc32 } from 'node:zlib';
import type { BlockRef } from './index-block.ts';

const FORMAT = 2;

/** What the index no longer needs, as of some checkpoint. */
export interface Obsolete {
  /** Keys deleted before this revision. It is at most `compactRevision`. */
  readonly deletedBefore: number;
  readonly compactRevision: number;
  /** The key spaces in use, in ascending order. The last is the next to be created, and also stands for later ones. */
  readonly spaces: readonly number[];
  /** The number of the oldest segment. */
  readonly firstSegment: number;
}

/** Whether a key space is in use, or has yet to be created. */
export const isInUse = ({ spaces }: Obsolete, space: number): boolean =>
  spaces.includes(space) || space > spaces.at(-1)!;

/** Which segments the index covers. */
export interface IndexProgress {
  /** All segments up to this number are indexed. */
  readonly through: number;
  /** The number and hash of the last segment from which it may have entries. The hash covers all earlier ones. */
  readonly upTo: number;
  readonly hash: string;
}

/** The trees of one key space. `leases` has an entry for each key with a lease, ordered by lease. */
export interface SpaceTrees {
  readonly space: number;
  readonly keys: BlockRef;
  readonly leases: BlockRef | undefined;
}

/** The content of the root row. */
export interface IndexRoot {
  readonly progress: IndexProgress;
  /** What may have been removed. */
  readonly obsolete: Obsolete;
  /** In ascending order of space. A space without entries is left out. */
  readonly trees: readonly SpaceTrees[];
  readonly nextBlock: number;
}

/** Puts a CRC-32 before some bytes. */
export function withChecksum(...parts: readonly Uint8Array[]): Buffer {
  const bytes = Buffer.concat([Buffer.alloc(4), ...parts]);
  bytes.writeUInt32LE(crc32(bytes.subarray(4)));
  return bytes;
}

/** Reverses `withChecksum`. Returns null if there are no bytes, or the checksum is wrong. */
export function withoutChecksum(bytes: Buffer | undefined): Buffer | null {
  if (bytes === undefined || bytes.length <= 4) return null;
  const content = bytes.subarray(4);
  return crc32(content) === bytes.readUInt32LE() ? content : null;
}

/** Encodes the root row, including its checksum. */
export function encodeRoot(root: IndexRoot): Buffer {
  return withChecksum(Buffer.from(JSON.stringify({ format: FORMAT, root })));
}

/** Decodes the verified content of the row. Returns null if it has another format. */
export function decodeRoot(content: Buffer): IndexRoot | null {
  const { format, root } = JSON.parse(content.toString()) as { format: number; root: IndexRoot };
  return format === FORMAT ? root : null;
}
