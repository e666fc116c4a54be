/**
 * @file A replica's persistent state, which serves as its write-ahead log. By key:
 * - `sign/<height>/<round>/<step>`: every statement signed at the current height.
 * - `block/<height>/<id>`: values.
 * - `pol/<height>/<round>`: proofs of lock.
 * - `commit/<height>`: the decided chain.
 * - `checkpoint`: the snapshot at which the chain starts.
 * - `incarnation`: the run number.
 * - `broken`: present if the node has stopped signing.
 */
import { ByteWriter, type ByteReader } from '@hypersync/consensus-kit';
import { sortableKey, StoredImage } from '@hypersync/consensus-kit/replica';
import type { DurableImage, StoreOp } from '@hypersync/interface';
import { readBlock, writeBlock, type Block } from './chain/block.ts';
import { readCertificate, readStatement, writeCertificate, type Certificate, type Statement } from './chain/vote.ts';
import { EVIDENCE_DEPTH } from './evidence.ts';
import type { Decided, Shape } from './messages.ts';
import type { SignedStep } from './sign-state.ts';

const CHECKPOINT = 'checkpoint';
const STEPS: Readonly<Record<SignedStep, number>> = { propose: 1, prevote: 2, precommit: 3 };

/** The decoded persistent state. Lists are sorted by height and round. */
export interface Restored {
  readonly broken: boolean;
  readonly checkpoint: Uint8Array | null;
  readonly decided: readonly Decided[];
  /** Statements signed at the current height. */
  readonly signed: readonly Statement[];
  /** The retained decided blocks, and those proposed at the current height. */
  readonly blocks: readonly Block[];
  /** Proofs of lock of the current and recently decided heights. */
  readonly pols: readonly Certificate[];
}

/** Encodes the writes to the persistent state, and decodes that state at the start of a run. */
export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  /** Records a signed statement. There is at most one per height, round and step. */
  signed(height: number, round: number, step: SignedStep, payload: Uint8Array): StoreOp {
    return { op: 'put', key: `sign/${sortableKey(height)}/${sortableKey(round)}/${STEPS[step]}`, value: payload };
  }

  block(block: Block): StoreOp {
    const writer = new ByteWriter(block.size + 64);
    writeBlock(writer, block);
    return { op: 'put', key: blockKey(block), value: writer.finish() };
  }

  pol(certificate: Certificate): StoreOp {
    const key = `pol/${sortableKey(certificate.height)}/${sortableKey(certificate.round)}`;
    return { op: 'put', key, value: this.#encode(certificate) };
  }

  #encode(certificate: Certificate): Uint8Array {
    const writer = new ByteWriter(512);
    writeCertificate(writer, certificate, this.#shape.table);
    return writer.finish();
  }

  /**
   * Records a decided height, and deletes its statements and the competing blocks `lost`. Its proofs of lock are kept
   * for `EVIDENCE_DEPTH` heights, because they are needed as evidence after a fork.
   */
  decided({ block, commit }: Decided, lost: readonly string[]): StoreOp[] {
    const height = sortableKey(block.header.height);
    const next = sortableKey(block.header.height + 1);
    return [
      { op: 'put', key: `commit/${height}`, value: this.#encode(commit) },
      { op: 'delete-range', from: 'sign/', to: `sign/${next}` },
      { op: 'delete-range', from: 'pol/', to: `pol/${sortableKey(Math.max(0, block.header.height - EVIDENCE_DEPTH))}` },
      ...lost.map((key) => ({ op: 'delete' as const, key: `block/${height}/${key}` })),
    ];
  }

  /** Stores a snapshot and deletes everything up to `height`. */
  checkpoint(height: number, bytes: Uint8Array): StoreOp[] {
    const to = sortableKey(height + 1);
    const ranges = ['block/', 'commit/', 'pol/', 'sign/'];
    return [
      { op: 'put', key: CHECKPOINT, value: bytes },
      ...ranges.map((from) => ({ op: 'delete-range' as const, from, to: from + to })),
    ];
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt. A node that forgot its votes could equivocate.
   */
  restore(image: DurableImage): Restored {
    const stored = new StoredImage('tendermint', image);
    const certificate = (reader: ByteReader): Certificate => readCertificate(reader, this.#shape.table);
    const blocks = stored.all('block/', (reader) => readBlock(reader, this.#shape.limits));
    const byKey = new Map(blocks.map((block) => [block.key, block]));
    return {
      broken: stored.isBroken,
      checkpoint: image.get(CHECKPOINT) ?? null,
      decided: stored.all('commit/', (reader, key) => {
        const commit = certificate(reader);
        return { commit, block: byKey.get(commit.key) ?? stored.reject(key) };
      }),
      signed: stored.entries('sign/').map(([key, bytes]) => readStatement(bytes) ?? stored.reject(key)),
      blocks,
      pols: stored.all('pol/', certificate),
    };
  }
}

function blockKey({ header, key }: Block): string {
  return `block/${sortableKey(header.height)}/${key}`;
}
