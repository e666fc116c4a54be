import type { DurableImage, StoreOp } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { readFullBlock, writeFullBlock, type Block, type FullBlock, type Shape } from './chain/block.ts';
import {
  readQc,
  readTc,
  writeQc,
  writeTc,
  type QuorumCertificate,
  type TimeoutCertificate,
} from './chain/certificate.ts';
import { decodeSafety, encodeSafety, type SafetyRecord } from './safety.ts';

/**
 * A replica's persistent state, by key:
 * - `safety`: the safety record.
 * - `high-qc`, `high-tc`: the certificates that justify the current round.
 * - `block/<height>/<id>`: blocks with their payload.
 * - `committed-by`: the QC that committed the last block.
 * - `tc/<round>`: the TCs that justified our votes.
 * - `checkpoint`: the snapshot at which the chain starts.
 * - `incarnation`: the number of starts.
 * - `disputed`: the round at which a detected fork starts.
 */
const KEYS = {
  incarnation: 'incarnation',
  safety: 'safety',
  highQc: 'high-qc',
  highTc: 'high-tc',
  committedBy: 'committed-by',
  checkpoint: 'checkpoint',
  disputed: 'disputed',
} as const;

export interface Restored {
  readonly incarnation: number;
  /** The round at which a detected fork starts; null if there is none. */
  readonly disputedFrom: number | null;
  readonly checkpoint: Uint8Array | null;
  readonly safety: SafetyRecord | null;
  readonly highQc: QuorumCertificate | null;
  readonly highTc: TimeoutCertificate | null;
  /** The QC that committed the last block; null before the first commit. */
  readonly committedBy: QuorumCertificate | null;
  /** Sorted by height. */
  readonly blocks: readonly FullBlock[];
  /** Sorted by round. */
  readonly justifications: readonly TimeoutCertificate[];
}

function padded(height: number): string {
  return height.toString(16).padStart(14, '0');
}

function blockKey({ height, key }: Block): string {
  return `block/${padded(height)}/${key}`;
}

export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  incarnation(value: number): StoreOp {
    return { op: 'put', key: KEYS.incarnation, value: new ByteWriter(8).varint(value).finish() };
  }

  disputed(from: number): StoreOp {
    return { op: 'put', key: KEYS.disputed, value: new ByteWriter(8).varint(from).finish() };
  }

  safety(record: SafetyRecord): StoreOp {
    return { op: 'put', key: KEYS.safety, value: encodeSafety(record) };
  }

  highQc(qc: QuorumCertificate): StoreOp {
    return { op: 'put', key: KEYS.highQc, value: this.#qc(qc) };
  }

  highTc(tc: TimeoutCertificate): StoreOp {
    return { op: 'put', key: KEYS.highTc, value: this.#tc(tc) };
  }

  justification(tc: TimeoutCertificate): StoreOp {
    return { op: 'put', key: `tc/${padded(tc.round)}`, value: this.#tc(tc) };
  }

  #tc(tc: TimeoutCertificate): Uint8Array {
    const writer = new ByteWriter(512);
    writeTc(writer, tc, this.#shape.table);
    return writer.finish();
  }

  block(full: FullBlock): StoreOp {
    const writer = new ByteWriter(512);
    writeFullBlock(writer, full, this.#shape.table);
    return { op: 'put', key: blockKey(full.block), value: writer.finish() };
  }

  forget(blocks: readonly FullBlock[]): StoreOp[] {
    return blocks.map(({ block }) => ({ op: 'delete', key: blockKey(block) }));
  }

  committedBy(qc: QuorumCertificate): StoreOp {
    return { op: 'put', key: KEYS.committedBy, value: this.#qc(qc) };
  }

  /** Deletes the `committed-by` QC when a snapshot is installed, because its blocks may no longer be stored. */
  forgetCommit(): StoreOp {
    return { op: 'delete', key: KEYS.committedBy };
  }

  #qc(qc: QuorumCertificate): Uint8Array {
    const writer = new ByteWriter(512);
    writeQc(writer, qc, this.#shape.table);
    return writer.finish();
  }

  /** Stores a snapshot and deletes everything up to the block at `height` and `round`. */
  checkpoint(height: number, round: number, bytes: Uint8Array): StoreOp[] {
    return [
      { op: 'put', key: KEYS.checkpoint, value: bytes },
      { op: 'delete-range', from: 'block/', to: `block/${padded(height + 1)}` },
      { op: 'delete-range', from: 'tc/', to: `tc/${padded(round)}` },
    ];
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt or from another cluster. A member that forgot its votes could equivocate.
   */
  restore(image: DurableImage): Restored {
    const one = <T>(key: string, read: (reader: ByteReader) => T): T | null => {
      const bytes = image.get(key);
      return bytes === undefined ? null : whole(bytes, key, read);
    };
    const safety = image.get(KEYS.safety);
    const record = safety === undefined ? null : decodeSafety(safety);
    if (safety !== undefined && record === null) throw damaged(KEYS.safety);
    const { table, genesis } = this.#shape;
    return {
      incarnation: one(KEYS.incarnation, (reader) => reader.varint()) ?? 0,
      disputedFrom: one(KEYS.disputed, (reader) => reader.varint()),
      checkpoint: image.get(KEYS.checkpoint) ?? null,
      safety: record,
      highQc: one(KEYS.highQc, (reader) => readQc(reader, table, genesis.id)),
      highTc: one(KEYS.highTc, (reader) => readTc(reader, table)),
      committedBy: one(KEYS.committedBy, (reader) => readQc(reader, table, genesis.id)),
      blocks: [...image]
        .filter(([key]) => key.startsWith('block/'))
        .map(([key, bytes]) => whole(bytes, key, (reader) => readFullBlock(reader, this.#shape))),
      justifications: [...image]
        .filter(([key]) => key.startsWith('tc/'))
        .map(([key, bytes]) => whole(bytes, key, (reader) => readTc(reader, table))),
    };
  }
}

function whole<T>(bytes: Uint8Array, key: string, read: (reader: ByteReader) => T): T {
  const reader = new ByteReader(bytes);
  const value = read(reader);
  if (!reader.done()) throw damaged(key);
  return value;
}

function damaged(key: string): RangeError {
  return new RangeError(`hotstuff: the stored entry "${key}" is damaged or belongs to another cluster`);
}
