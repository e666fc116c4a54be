/**
 * @file A replica's persistent state, by key:
 * - `safety`: the safety record.
 * - `high-qc`, `high-tc`: the certificates that justify the current round.
 * - `block/<height>/<id>`: blocks with their payload.
 * - `committed-by`: the QC that committed the last block.
 * - `tc/<round>`: the TCs that justified our votes.
 * - `checkpoint`: the snapshot at which the chain starts.
 * - `incarnation`: the run number.
 * - `disputed`: the round at which a detected fork starts.
 */
import type { DurableImage, StoreOp } from '@hypersync/interface';
import { ByteWriter } from '@hypersync/consensus-kit';
import { sortableKey, StoredImage } from '@hypersync/consensus-kit/replica';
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

const KEYS = {
  safety: 'safety',
  highQc: 'high-qc',
  highTc: 'high-tc',
  committedBy: 'committed-by',
  checkpoint: 'checkpoint',
  disputed: 'disputed',
} as const;

/** The decoded persistent state. */
export interface Restored {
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

function blockKey({ height, key }: Block): string {
  return `block/${sortableKey(height)}/${key}`;
}

/** Encodes the writes to the persistent state, and decodes that state at the start of a run. */
export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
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
    return { op: 'put', key: `tc/${sortableKey(tc.round)}`, value: this.#tc(tc) };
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
      { op: 'delete-range', from: 'block/', to: `block/${sortableKey(height + 1)}` },
      { op: 'delete-range', from: 'tc/', to: `tc/${sortableKey(round)}` },
    ];
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt or from another cluster. A member that forgot its votes could equivocate.
   */
  restore(image: DurableImage): Restored {
    const stored = new StoredImage('hotstuff', image);
    const safety = image.get(KEYS.safety);
    const { table, genesis } = this.#shape;
    return {
      disputedFrom: stored.one(KEYS.disputed, (reader) => reader.varint()),
      checkpoint: image.get(KEYS.checkpoint) ?? null,
      safety: safety === undefined ? null : (decodeSafety(safety) ?? stored.reject(KEYS.safety)),
      highQc: stored.one(KEYS.highQc, (reader) => readQc(reader, table, genesis.id)),
      highTc: stored.one(KEYS.highTc, (reader) => readTc(reader, table)),
      committedBy: stored.one(KEYS.committedBy, (reader) => readQc(reader, table, genesis.id)),
      blocks: stored.all('block/', (reader) => readFullBlock(reader, this.#shape)),
      justifications: stored.all('tc/', (reader) => readTc(reader, table)),
    };
  }
}
