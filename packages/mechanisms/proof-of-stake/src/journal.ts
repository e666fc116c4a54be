/**
 * @file A validator's persistent state, by key:
 * - `slash-protection`: the slashing protection record.
 * - `block/<slot>/<root>`: block contents.
 * - `final/<slot>`: the finalized chain.
 * - `checkpoint`: the snapshot at which the chain starts.
 * - `trusted`: the operator's checkpoint, once the chain has reached it.
 * - `incarnation`: the run number.
 */
import { ByteWriter } from '@hypersync/consensus-kit';
import { sortableKey, StoredImage } from '@hypersync/consensus-kit/replica';
import type { DurableImage, StoreOp } from '@hypersync/interface';
import type { Checkpoint } from './chain/attestation.ts';
import { readSignedBlock, writeSignedBlock, type Block, type Shape, type SignedBlock } from './chain/block.ts';
import { readLink } from './finality-proof.ts';
import { decodeProtection, encodeProtection, type ProtectionRecord } from './slashing/slash-protection.ts';
import type { TrustedCheckpoint } from './trusted-checkpoint.ts';

const PROTECTION = 'slash-protection';
const CHECKPOINT = 'checkpoint';
const TRUSTED = 'trusted';

/** The decoded persistent state. */
export interface Restored {
  readonly protection: ProtectionRecord | null;
  /** Sorted by slot. */
  readonly blocks: readonly SignedBlock[];
  readonly checkpoint: Uint8Array | null;
  /** Key of the operator's checkpoint, if our chain was found to contain it. */
  readonly reached: string | null;
  /** The finalized blocks, sorted by slot. The last one is a checkpoint. */
  readonly finals: readonly { readonly key: string; readonly isCheckpoint: boolean }[];
}

function blockKey(block: Block): string {
  return `block/${sortableKey(block.slot)}/${block.key}`;
}

/** Encodes the writes to the persistent state, and decodes that state at the start of a run. */
export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  protection(record: ProtectionRecord): StoreOp {
    return { op: 'put', key: PROTECTION, value: encodeProtection(record) };
  }

  reached({ key }: TrustedCheckpoint): StoreOp {
    return { op: 'put', key: TRUSTED, value: new ByteWriter(72).string(key).finish() };
  }

  block(signed: SignedBlock): StoreOp {
    const writer = new ByteWriter(signed.block.size + 64);
    writeSignedBlock(writer, signed, this.#shape.table);
    return { op: 'put', key: blockKey(signed.block), value: writer.finish() };
  }

  /** Records the blocks up to a finalized checkpoint, and deletes the competing blocks `lost`. */
  finalized(path: readonly Block[], lost: readonly Block[], checkpoint: Checkpoint): StoreOp[] {
    return [
      ...path.map((block) => {
        const writer = new ByteWriter(80).string(block.key).bool(block.key === checkpoint.key);
        // The format has a link here. Nothing needs its votes, so the list is empty.
        if (block.key === checkpoint.key) writer.varint(checkpoint.epoch).raw(checkpoint.root).varint(0);
        return { op: 'put' as const, key: `final/${sortableKey(block.slot)}`, value: writer.finish() };
      }),
      ...this.forgotten(lost),
    ];
  }

  forgotten(lost: readonly Block[]): StoreOp[] {
    return lost.map((block) => ({ op: 'delete' as const, key: blockKey(block) }));
  }

  /** Stores a snapshot and deletes everything up to `slot`. */
  checkpoint(slot: number, bytes: Uint8Array): StoreOp[] {
    const to = sortableKey(slot + 1);
    return [
      { op: 'put', key: CHECKPOINT, value: bytes },
      ...['block/', 'final/'].map((from) => ({ op: 'delete-range' as const, from, to: from + to })),
    ];
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt or from another cluster. A validator that forgot its votes could be slashed.
   */
  restore(image: DurableImage): Restored {
    const stored = new StoredImage('proof-of-stake', image);
    const protection = image.get(PROTECTION);
    return {
      protection: protection === undefined ? null : (decodeProtection(protection) ?? stored.reject(PROTECTION)),
      blocks: stored.all('block/', (reader) => readSignedBlock(reader, this.#shape)),
      checkpoint: image.get(CHECKPOINT) ?? null,
      reached: stored.one(TRUSTED, (reader) => reader.string(64)),
      finals: stored.all('final/', (reader) => {
        const final = { key: reader.string(64), isCheckpoint: reader.bool() };
        if (final.isCheckpoint) readLink(reader, this.#shape.table);
        return final;
      }),
    };
  }
}
