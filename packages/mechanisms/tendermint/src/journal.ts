import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import type { DurableImage, StoreOp } from '@hypersync/interface';
import { readBlock, writeBlock, type Block } from './chain/block.ts';
import { readCertificate, readStatement, writeCertificate, type Certificate, type Statement } from './chain/vote.ts';
import { EVIDENCE_DEPTH } from './evidence.ts';
import type { Decided, Shape } from './messages.ts';
import type { SignedStep } from './sign-state.ts';

/**
 * @file A replica's persistent state, which serves as its write-ahead log. By key:
 * - `sign/<height>/<round>/<step>`: every statement signed at the current height.
 * - `block/<height>/<id>`: values.
 * - `pol/<height>/<round>`: proofs of lock.
 * - `commit/<height>`: the decided chain.
 * - `checkpoint`: the snapshot at which the chain starts.
 * - `incarnation`: the number of starts.
 * - `broken`: present if the node has stopped signing.
 */
const INCARNATION = 'incarnation';
const CHECKPOINT = 'checkpoint';
const BROKEN = 'broken';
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

function padded(value: number): string {
  return value.toString(16).padStart(14, '0');
}

export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  incarnation(value: number): StoreOp {
    return { op: 'put', key: INCARNATION, value: new ByteWriter(8).varint(value).finish() };
  }

  /** Records that this node has stopped signing. */
  broken(): StoreOp {
    return { op: 'put', key: BROKEN, value: new Uint8Array([1]) };
  }

  /** Records a signed statement. There is at most one per height, round and step. */
  signed(height: number, round: number, step: SignedStep, payload: Uint8Array): StoreOp {
    return { op: 'put', key: `sign/${padded(height)}/${padded(round)}/${STEPS[step]}`, value: payload };
  }

  block(block: Block): StoreOp {
    const writer = new ByteWriter(block.size + 64);
    writeBlock(writer, block);
    return { op: 'put', key: blockKey(block), value: writer.finish() };
  }

  pol(certificate: Certificate): StoreOp {
    const key = `pol/${padded(certificate.height)}/${padded(certificate.round)}`;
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
    const height = padded(block.header.height);
    const next = padded(block.header.height + 1);
    return [
      { op: 'put', key: `commit/${height}`, value: this.#encode(commit) },
      { op: 'delete-range', from: 'sign/', to: `sign/${next}` },
      { op: 'delete-range', from: 'pol/', to: `pol/${padded(Math.max(0, block.header.height - EVIDENCE_DEPTH))}` },
      ...lost.map((key) => ({ op: 'delete' as const, key: `block/${height}/${key}` })),
    ];
  }

  /** Stores a snapshot and deletes everything up to `height`. */
  checkpoint(height: number, bytes: Uint8Array): StoreOp[] {
    const to = padded(height + 1);
    const ranges = ['block/', 'commit/', 'pol/', 'sign/'];
    return [
      { op: 'put', key: CHECKPOINT, value: bytes },
      ...ranges.map((from) => ({ op: 'delete-range' as const, from, to: from + to })),
    ];
  }

  /** Returns the number of previous starts. */
  incarnationOf(image: DurableImage): number {
    const counter = image.get(INCARNATION);
    return counter === undefined ? 0 : decode(counter, INCARNATION, (reader) => reader.varint());
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt. A node that forgot its votes could equivocate.
   */
  restore(image: DurableImage): Restored {
    const of = <T>(prefix: string, read: (bytes: Uint8Array, key: string) => T): T[] =>
      [...image].filter(([key]) => key.startsWith(prefix)).map(([key, bytes]) => read(bytes, key));
    const blocks = of('block/', (bytes, key) => decode(bytes, key, (r) => readBlock(r, this.#shape.limits)));
    const byKey = new Map(blocks.map((block) => [block.key, block]));
    return {
      broken: image.has(BROKEN),
      checkpoint: image.get(CHECKPOINT) ?? null,
      decided: of('commit/', (bytes, key) => this.#decided(bytes, key, byKey)),
      signed: of('sign/', (bytes, key) => readStatement(bytes) ?? corrupt(key)),
      blocks,
      pols: of('pol/', (bytes, key) => this.#certificate(bytes, key)),
    };
  }

  #decided(bytes: Uint8Array, key: string, blocks: ReadonlyMap<string, Block>): Decided {
    const commit = this.#certificate(bytes, key);
    return { commit, block: blocks.get(commit.key) ?? corrupt(key) };
  }

  #certificate(bytes: Uint8Array, key: string): Certificate {
    return decode(bytes, key, (reader) => readCertificate(reader, this.#shape.table));
  }
}

function blockKey({ header, key }: Block): string {
  return `block/${padded(header.height)}/${key}`;
}

function decode<T>(bytes: Uint8Array, key: string, body: (reader: ByteReader) => T): T {
  const reader = new ByteReader(bytes);
  const value = body(reader);
  return reader.done() ? value : corrupt(key);
}

function corrupt(key: string): never {
  throw new RangeError(`tendermint: the stored entry "${key}" is damaged or belongs to another cluster`);
}
