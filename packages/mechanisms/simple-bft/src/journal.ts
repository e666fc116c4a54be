/**
 * @file A replica's persistent state, by key:
 * - `ballot/<height>`: what we signed.
 * - `block/<height>/<hash>`: block contents.
 * - `cert/<height>/<kind>`: notarizations above the tip.
 * - `final/<height>`: the finalized chain.
 * - `checkpoint`: the snapshot at which the chain starts.
 * - `incarnation`: the run number.
 * - `broken`: present if the node has stopped signing.
 */
import type { DurableImage, StoreOp } from '@hypersync/interface';
import { ByteWriter, type ByteReader } from '@hypersync/consensus-kit';
import { sortableKey, StoredImage } from '@hypersync/consensus-kit/replica';
import { decodeBallot, encodeBallot, type Ballot } from './ballots.ts';
import { readBlock, writeBlock, type Block } from './block.ts';
import type { Shape } from './messages.ts';
import { readCertificate, writeCertificate, type Certificate } from './vote.ts';

const CHECKPOINT = 'checkpoint';
const MAX_FINALIZATION_BYTES = 1 << 24;

/** The `sync` argument of `persist` for a write that no message waits for. */
export const WITHOUT_SYNC = false;

/** The decoded persistent state. Lists are sorted by height. */
export interface Restored {
  readonly broken: boolean;
  readonly checkpoint: Uint8Array | null;
  readonly ballots: readonly { readonly height: number; readonly ballot: Ballot }[];
  readonly blocks: readonly Block[];
  readonly certificates: readonly Certificate[];
  /** The finalized blocks by key, each with its finalization if it was finalized directly. */
  readonly finals: readonly { readonly key: string; readonly finalization: Certificate | null }[];
}

/** Encodes the writes to the persistent state, and decodes that state at the start of a run. */
export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  ballot(height: number, ballot: Ballot): StoreOp {
    return { op: 'put', key: ballotKey(height), value: encodeBallot(ballot) };
  }

  block(block: Block): StoreOp {
    const writer = new ByteWriter(block.size + 64);
    writeBlock(writer, block);
    return { op: 'put', key: blockKey(block), value: writer.finish() };
  }

  certificate(certificate: Certificate): StoreOp {
    return { op: 'put', key: certificateKey(certificate), value: this.#encode(certificate) };
  }

  #encode(certificate: Certificate): Uint8Array {
    const writer = new ByteWriter(256);
    writeCertificate(writer, certificate, this.#shape.table);
    return writer.finish();
  }

  /** Records a finalized block, and deletes the competing blocks `lost`. */
  finalized(block: Block, finalization: Certificate | null, lost: readonly Block[]): StoreOp[] {
    const writer = new ByteWriter(256).string(block.key);
    writer.bytes(finalization === null ? new Uint8Array(0) : this.#encode(finalization));
    return [
      { op: 'put', key: `final/${sortableKey(block.height)}`, value: writer.finish() },
      ...lost.map((loser) => ({ op: 'delete' as const, key: blockKey(loser) })),
    ];
  }

  /**
   * Deletes the ballots and notarizations of finalized heights. It names each key, because the host's cost of deleting
   * a range grows with the number of all keys, and so with the length of the chain.
   */
  forget(ballotHeights: readonly number[], certificates: readonly Certificate[]): StoreOp[] {
    const keys = [...ballotHeights.map(ballotKey), ...certificates.map(certificateKey)];
    return keys.map((key) => ({ op: 'delete', key }));
  }

  /** Stores a snapshot and deletes everything up to `height`. */
  checkpoint(height: number, bytes: Uint8Array): StoreOp[] {
    const to = sortableKey(height + 1);
    const ranges = ['ballot/', 'block/', 'cert/', 'final/'];
    return [
      { op: 'put', key: CHECKPOINT, value: bytes },
      ...ranges.map((from) => ({ op: 'delete-range' as const, from, to: from + to })),
    ];
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt or from another cluster. A node that forgot its votes could equivocate.
   */
  restore(image: DurableImage): Restored {
    const stored = new StoredImage('simple-bft', image);
    const certificate = (reader: ByteReader): Certificate => readCertificate(reader, this.#shape.table);
    return {
      broken: stored.isBroken,
      checkpoint: image.get(CHECKPOINT) ?? null,
      ballots: stored.entries('ballot/').map(([key, bytes]) => ({
        height: Number.parseInt(key.slice('ballot/'.length), 16),
        ballot: decodeBallot(bytes) ?? stored.reject(key),
      })),
      blocks: stored.all('block/', (reader) => readBlock(reader, this.#shape.limits)),
      certificates: stored.all('cert/', certificate),
      finals: stored.all('final/', (reader, key) => {
        const block = reader.string(64);
        const proof = reader.bytes(MAX_FINALIZATION_BYTES);
        return { key: block, finalization: proof.length === 0 ? null : stored.decode(key, proof, certificate) };
      }),
    };
  }
}

function ballotKey(height: number): string {
  return `ballot/${sortableKey(height)}`;
}

function certificateKey({ height, kind }: Certificate): string {
  return `cert/${sortableKey(height)}/${kind}`;
}

function blockKey(block: Block): string {
  return `block/${sortableKey(block.height)}/${block.key}`;
}
