/**
 * @file A replica's persistent state, by key:
 * - `view`: the current view.
 * - `new-view`: the NEW-VIEW that started it.
 * - `slot/<number>`: our P and Q entries, and with `Shape.proves` the signatures behind them.
 * - `batch/<number>/<digest>`: batch bodies.
 * - `executed/<number>`: the executed log, and with `Shape.proves` its commit certificates.
 * - `stable/<number>`: stable checkpoint certificates.
 * - `snapshot`: the snapshot at which the log starts.
 * - `readmissions/<member>`: how often the view was changed for that member alone. PBFT 1.0.1 and older ignore it.
 * - `incarnation`: the run number.
 * - `broken`: present if the replica has stopped signing.
 */
import type { DurableImage, NodeId, StoreOp } from '@hypersync/interface';
import { ByteWriter, hashKey, type ByteReader } from '@hypersync/consensus-kit';
import { sortableKey, StoredImage } from '@hypersync/consensus-kit/replica';
import { NULL_KEY, readBatch, writeBatch, type Batch } from './wire/batch.ts';
import type { Shape } from './wire/messages.ts';
import type { Slot } from './slots.ts';
import {
  readPrepareCertificate,
  writePrepareCertificate,
  type PrepareCertificate,
} from './wire/prepare-certificate.ts';
import {
  MAX_SIGNATURE,
  NO_SIGNATURE,
  readCertificate,
  writeCertificate,
  type Certificate,
  type Claim,
  type Commit,
  type StableCheckpoint,
} from './wire/statements.ts';
import { readNewView, writeNewView, type NewView } from './views/view-change.ts';

const VIEW = 'view';
const NEW_VIEW = 'new-view';
const SNAPSHOT = 'snapshot';
const READMISSIONS = 'readmissions/';

/** The stored Q entries and P entry of one sequence number. */
export interface StoredSlot {
  readonly number: number;
  readonly prePrepared: readonly Claim[];
  readonly prepared: Claim | null;
  readonly certificate: PrepareCertificate | null;
  /** The primary's signature for the latest Q entry, if there is one. */
  readonly signature: Uint8Array;
}

/** One stored entry of the executed log. */
interface StoredEntry {
  readonly number: number;
  readonly key: string;
  readonly commit: Certificate<Commit> | null;
}

/** The decoded persistent state. Lists are sorted by sequence number. */
export interface Restored {
  readonly broken: boolean;
  readonly view: { readonly view: number; readonly active: boolean; readonly attempts: number };
  readonly newView: NewView | null;
  readonly snapshot: Uint8Array | null;
  readonly slots: readonly StoredSlot[];
  readonly batches: readonly { readonly number: number; readonly batch: Batch }[];
  readonly executed: readonly StoredEntry[];
  readonly proofs: readonly StableCheckpoint[];
  readonly readmissions: readonly { readonly member: NodeId; readonly count: number }[];
}

function numberIn(key: string): number {
  return Number.parseInt(key.slice(key.indexOf('/') + 1), 16);
}

/** Encodes the writes to the persistent state, and decodes that state at the start of a run. */
export class Journal {
  readonly #shape: Shape;

  constructor(shape: Shape) {
    this.#shape = shape;
  }

  view(view: number, active: boolean, attempts: number): StoreOp {
    return { op: 'put', key: VIEW, value: new ByteWriter(16).varint(view).bool(active).varint(attempts).finish() };
  }

  readmissions(member: NodeId, count: number): StoreOp {
    return { op: 'put', key: READMISSIONS + member, value: new ByteWriter(8).varint(count).finish() };
  }

  newView(newView: NewView): StoreOp {
    const writer = new ByteWriter(4096);
    writeNewView(writer, newView, this.#shape);
    return { op: 'put', key: NEW_VIEW, value: writer.finish() };
  }

  slot({ number, prePreparedClaims, preparedClaim, prepareCertificate, accepted }: Slot): StoreOp {
    const { table, proves } = this.#shape;
    const writer = new ByteWriter(128).list([...prePreparedClaims.values()], writeClaim);
    writer.list(preparedClaim === null ? [] : [preparedClaim], writeClaim);
    if (proves) {
      writer.bytes(accepted?.signature ?? NO_SIGNATURE);
      if (prepareCertificate !== null) writePrepareCertificate(writer, prepareCertificate, table);
    }
    return { op: 'put', key: `slot/${sortableKey(number)}`, value: writer.finish() };
  }

  batch(number: number, batch: Batch): StoreOp[] {
    if (batch.key === NULL_KEY) return [];
    const writer = new ByteWriter(batch.size + 64);
    writeBatch(writer, batch);
    return [{ op: 'put', key: batchKey(number, batch.key), value: writer.finish() }];
  }

  dropBatch(number: number, key: string): StoreOp {
    return { op: 'delete', key: batchKey(number, key) };
  }

  executed(number: number, batch: Batch, commit: Certificate<Commit> | null): StoreOp {
    const { table, proves } = this.#shape;
    const writer = new ByteWriter(512).raw(batch.digest);
    if (proves) writer.list(commit === null ? [] : [commit], (w, one) => writeCertificate(w, one, table));
    return { op: 'put', key: `executed/${sortableKey(number)}`, value: writer.finish() };
  }

  /** Stores a stable checkpoint and deletes the P and Q entries that it covers. */
  stable(proof: StableCheckpoint): StoreOp[] {
    const writer = new ByteWriter(512);
    writeCertificate(writer, proof, this.#shape.table);
    const place = sortableKey(proof.statement.number);
    return [
      { op: 'put', key: `stable/${place}`, value: writer.finish() },
      { op: 'delete-range', from: 'slot/', to: `slot/${sortableKey(proof.statement.number + 1)}` },
    ];
  }

  snapshot(bytes: Uint8Array): StoreOp {
    return { op: 'put', key: SNAPSHOT, value: bytes };
  }

  /** Deletes the log up to and including `number`, but keeps the certificate of checkpoint `stable`. */
  trim(number: number, stable: number): StoreOp[] {
    const range = (from: string, end: number) => ({ op: 'delete-range' as const, from, to: from + sortableKey(end) });
    return [
      range('batch/', number + 1),
      range('executed/', number + 1),
      range('stable/', Math.min(number + 1, stable)),
    ];
  }

  /**
   * Deletes the log up to `place`, which a snapshot replaced. Bodies above the low watermark `low` stay, for P and Q.
   */
  replaced(place: number, low: number): StoreOp[] {
    return [
      { op: 'delete-range', from: 'executed/', to: `executed/${sortableKey(place + 1)}` },
      { op: 'delete-range', from: 'batch/', to: `batch/${sortableKey(Math.min(place, low) + 1)}` },
    ];
  }

  /**
   * Decodes the persistent state.
   * @throws RangeError if it is corrupt or from another cluster. A replica that forgot its statements could equivocate.
   */
  restore(image: DurableImage): Restored {
    const { table, limits, maxBatchBytes } = this.#shape;
    const stored = new StoredImage('pbft', image);
    const view = stored.one(VIEW, (r) => ({ view: r.varint(), active: r.bool(), attempts: r.varint() }));
    return {
      broken: stored.isBroken,
      view: view ?? { view: 0, active: true, attempts: 0 },
      newView: stored.one(NEW_VIEW, (r) => readNewView(r, this.#shape)),
      snapshot: image.get(SNAPSHOT) ?? null,
      slots: stored.all('slot/', (r, key) => readSlot(r, numberIn(key), this.#shape)),
      batches: stored.all('batch/', (r, key) => ({
        number: numberIn(key.slice(0, key.lastIndexOf('/'))),
        batch: readBatch(r, limits, maxBatchBytes),
      })),
      executed: stored.all('executed/', (r, key) => readEntry(r, numberIn(key), this.#shape)),
      proofs: stored.all('stable/', (r) => readCertificate(r, 'CHECKPOINT', table)),
      readmissions: stored.all(READMISSIONS, (r, key) => ({
        member: key.slice(READMISSIONS.length),
        count: r.varint(),
      })),
    };
  }
}

function batchKey(number: number, key: string): string {
  return `batch/${sortableKey(number)}/${key}`;
}

function writeClaim(writer: ByteWriter, { view, digest }: Claim): void {
  writer.varint(view).raw(digest);
}

function readEntry(reader: ByteReader, number: number, { table, proves }: Shape): StoredEntry {
  const key = hashKey(reader.raw(32));
  const [commit = null] = proves ? reader.list(1, (r) => readCertificate(r, 'COMMIT', table)) : [];
  return { number, key, commit };
}

function readSlot(reader: ByteReader, number: number, { table, proves }: Shape): StoredSlot {
  const claims = (most: number): Claim[] =>
    reader.list(most, (r) => {
      const [view, digest] = [r.varint(), r.raw(32)];
      return { number, view, digest, key: hashKey(digest) };
    });
  const prePrepared = claims(1024);
  const prepared = claims(1)[0] ?? null;
  const signature = proves ? reader.bytes(MAX_SIGNATURE) : NO_SIGNATURE;
  const certificate = proves && prepared !== null ? readPrepareCertificate(reader, table) : null;
  return { number, prePrepared, prepared, certificate, signature };
}
