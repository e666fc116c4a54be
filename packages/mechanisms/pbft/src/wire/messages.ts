import type { Epoch } from '@hypersync/interface';
import {
  ByteReader,
  ByteWriter,
  readSignedBatch,
  readCompaction,
  readReadMessage,
  writeSignedBatch,
  writeCompaction,
  writeReadMessage,
  type SignedBatch,
  type SignedBatchLimits,
  type CompactionMessage,
  type ReadMessage,
  type WeightTable,
} from '@hypersync/consensus-kit';
import { digestOfIds, MAX_REQUESTS, readBatch, writeBatch, type Batch } from './batch.ts';
import { readPrepareCertificate, writePrepareCertificate, type PrepareCertificate } from './prepare-certificate.ts';
import {
  MAX_SIGNATURE,
  readCertificate,
  writeCertificate,
  type Certificate,
  type Commit,
  type StableCheckpoint,
} from './statements.ts';
import {
  readNewView,
  readViewChange,
  writeNewView,
  writeViewChange,
  type NewView,
  type ViewChange,
} from '../views/view-change.ts';

/** A summary of the sender's state. Peers that are ahead reply with what it lacks (TOCS 2002, section 5.2). */
export interface StatusReport {
  readonly t: 'STATUS';
  readonly view: number;
  /** False between VIEW-CHANGE and NEW-VIEW. */
  readonly active: boolean;
  /** Whether the sender wants to leave `view` if enough others do. */
  readonly complains: boolean;
  readonly stable: number;
  readonly executed: number;
  /** Hash chain of the sender's log up to `executed`. */
  readonly chain: Uint8Array;
  /** Member indexes of the replicas whose VIEW-CHANGE for `view` the sender has. */
  readonly changes: readonly number[];
  /** `SLOT` flags for sequence numbers `executed + 1`, `executed + 2` and so on. */
  readonly slots: Uint8Array;
}

/** The flags with which a STATUS reports the progress of one sequence number. */
export const SLOT = { prePrepared: 1, prepared: 2, committed: 4 } as const;

/**
 * Encodes `complains` in the first byte of `slots`. PBFT 1.0.1 and older ignore this bit, whereas they would quarantine
 * the sender of a new field or message.
 */
const COMPLAINT_BIT = 0x80;

/** A PBFT message. Names follow the papers where they define one. */
export type Message =
  /** Operations that a replica accepted from its clients, in bundles signed by that replica. */
  | { readonly t: 'REQUEST'; readonly bundles: readonly SignedBatch[] }
  /**
   * Lists requests by ID, so that each payload is sent only once, by its origin. `signature` is empty with channel
   * authentication.
   */
  | {
      readonly t: 'PRE-PREPARE';
      readonly view: number;
      readonly number: number;
      readonly ids: readonly Uint8Array[];
      readonly digest: Uint8Array;
      readonly signature: Uint8Array;
    }
  | VoteMessage
  | { readonly t: 'CHECKPOINT'; readonly number: number; readonly digest: Uint8Array; readonly signature: Uint8Array }
  | { readonly t: 'VIEW-CHANGE'; readonly change: ViewChange }
  | { readonly t: 'NEW-VIEW'; readonly newView: NewView }
  /** A new primary's request for the prepare certificates of the receiver's P entries at these sequence numbers. */
  | { readonly t: 'PROVE'; readonly numbers: readonly number[] }
  | { readonly t: 'PREPARED'; readonly certificates: readonly PrepareCertificate[] }
  | StatusReport
  /** Requests batches by digest. */
  | { readonly t: 'FETCH'; readonly digests: readonly Uint8Array[] }
  /** For a lagging replica: a stable checkpoint, and batch digests from sequence number `first` up to it or beyond. */
  | {
      readonly t: 'META-DATA';
      readonly proof: StableCheckpoint;
      readonly first: number;
      readonly digests: readonly Uint8Array[];
      /** With `Shape.proves`, commit certificates from `first` on replace digests that end at no checkpoint. */
      readonly commits?: readonly Certificate<Commit>[];
    }
  | { readonly t: 'DATA'; readonly batches: readonly Batch[] }
  /**
   * The certificates behind our log, sent to a peer whose log conflicts with it so that both can identify the faulty
   * replicas.
   */
  | {
      readonly t: 'ACCOUNT';
      readonly proofs: readonly StableCheckpoint[];
      readonly commits: readonly Certificate<Commit>[];
      readonly newViews: readonly NewView[];
    }
  /** Confirms linearizable reads without a log entry. It is sent only from feature version 3 on. */
  | { readonly t: 'READ'; readonly message: ReadMessage }
  /** Snapshot agreement and transfer: signed digests, offers and chunks. */
  | { readonly t: 'SNAPSHOT'; readonly message: CompactionMessage };

/** A PREPARE or COMMIT. Its signature is empty with channel authentication. */
export interface VoteMessage {
  readonly t: 'PREPARE' | 'COMMIT';
  readonly view: number;
  readonly number: number;
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
}

export function isVote(message: { readonly t: string }): message is VoteMessage {
  return message.t === 'PREPARE' || message.t === 'COMMIT';
}

/** What the codec needs to know: the epoch, the members and the size limits. */
export interface Shape {
  readonly epoch: Epoch;
  readonly table: WeightTable;
  readonly limits: SignedBatchLimits;
  readonly maxBatchBytes: number;
  readonly window: number;
  /**
   * Whether view changes and catching up rely on signed votes, so that a fork leaves proof. That takes feature version
   * 6 and signatures. It adds PROVE and PREPARED, and certificates to NEW-VIEW, META-DATA and the stored state.
   */
  readonly proves: boolean;
}

/** Message names, indexed by the tag in a message's first byte. */
export const MESSAGE_NAMES = [
  'REQUEST',
  'PRE-PREPARE',
  'PREPARE',
  'COMMIT',
  'CHECKPOINT',
  'VIEW-CHANGE',
  'NEW-VIEW',
  'STATUS',
  'FETCH',
  'META-DATA',
  'DATA',
  'SNAPSHOT',
  'ACCOUNT',
  'READ',
  'PROVE',
  'PREPARED',
] as const satisfies readonly Message['t'][];

/** Maximum number of batches in a FETCH or DATA message. */
export const MAX_FETCH = 1024;
/** Maximum number of digests in a META-DATA message. */
export const MAX_DIGESTS = 16_384;
const MAX_BUNDLES = 1024;
/** Maximum number of items of each kind in an ACCOUNT message. */
export const ACCOUNT = { proofs: 16, commits: 64, newViews: 4 } as const;

/** Encodes a message. It includes the epoch, so that other epochs reject it with either kind of authentication. */
export function encodeMessage(message: Message, shape: Shape): Uint8Array {
  const { epoch, table } = shape;
  const writer = new ByteWriter(128).u8(MESSAGE_NAMES.indexOf(message.t)).varint(epoch);
  switch (message.t) {
    case 'REQUEST':
      writer.list(message.bundles, writeSignedBatch);
      break;
    case 'PRE-PREPARE':
      writer.varint(message.view).varint(message.number);
      writer.list(message.ids, (w, id) => w.raw(id)).bytes(message.signature);
      break;
    case 'PREPARE':
    case 'COMMIT':
      writer.varint(message.view).varint(message.number).raw(message.digest).bytes(message.signature);
      break;
    case 'CHECKPOINT':
      writer.varint(message.number).raw(message.digest).bytes(message.signature);
      break;
    case 'VIEW-CHANGE':
      writeViewChange(writer, message.change, table);
      break;
    case 'NEW-VIEW':
      writeNewView(writer, message.newView, shape);
      break;
    case 'PROVE':
      writer.list(message.numbers, (w, number) => w.varint(number));
      break;
    case 'PREPARED':
      writer.list(message.certificates, (w, certificate) => writePrepareCertificate(w, certificate, table));
      break;
    case 'STATUS':
      writer.varint(message.view).bool(message.active).varint(message.stable).varint(message.executed);
      writer.raw(message.chain);
      writer.list(message.changes, (w, place) => w.varint(place)).bytes(encodeSlots(message));
      break;
    case 'FETCH':
      writer.list(message.digests, (w, digest) => w.raw(digest));
      break;
    case 'META-DATA':
      writeCertificate(writer, message.proof, table);
      writer.varint(message.first).list(message.digests, (w, digest) => w.raw(digest));
      if (shape.proves) writer.list(message.commits ?? [], (w, commit) => writeCertificate(w, commit, table));
      break;
    case 'DATA':
      writer.list(message.batches, writeBatch);
      break;
    case 'READ':
      writeReadMessage(writer, message.message);
      break;
    case 'SNAPSHOT':
      writeCompaction(writer, message.message);
      break;
    case 'ACCOUNT':
      writer.list(message.proofs, (w, proof) => writeCertificate(w, proof, table));
      writer.list(message.commits, (w, commit) => writeCertificate(w, commit, table));
      writer.list(message.newViews, (w, newView) => writeNewView(w, newView, shape));
      break;
  }
  return writer.finish();
}

/**
 * Returns `epoch` for a message of another epoch, and `malformed` unless the bytes are exactly one message within the
 * limits.
 */
export function decodeMessage(bytes: Uint8Array, shape: Shape): Message | 'epoch' | 'malformed' {
  const reader = new ByteReader(bytes);
  const name = MESSAGE_NAMES[reader.u8()];
  const epoch = reader.varint();
  if (name === undefined || !reader.ok) return 'malformed';
  if (epoch !== shape.epoch) return 'epoch';
  const message = readBody(reader, name, shape);
  return reader.done() ? message : 'malformed';
}

function readBody(reader: ByteReader, t: Message['t'], shape: Shape): Message {
  const { table, limits, window } = shape;
  switch (t) {
    case 'REQUEST':
      return { t, bundles: reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, limits)) };
    case 'PRE-PREPARE': {
      const [view, number] = [reader.varint(), reader.varint()];
      const ids = reader.list(MAX_REQUESTS, (r) => r.raw(32));
      return {
        t,
        view,
        number,
        ids,
        digest: reader.ok ? digestOfIds(ids) : new Uint8Array(32),
        signature: signature(reader),
      };
    }
    case 'PREPARE':
    case 'COMMIT':
      return {
        t,
        view: reader.varint(),
        number: reader.varint(),
        digest: reader.raw(32),
        signature: signature(reader),
      };
    case 'CHECKPOINT':
      return { t, number: reader.varint(), digest: reader.raw(32), signature: signature(reader) };
    case 'VIEW-CHANGE':
      return { t, change: readViewChange(reader, table, window) };
    case 'NEW-VIEW':
      return { t, newView: readNewView(reader, shape) };
    case 'PROVE':
      return { t, numbers: reader.list(window, (r) => r.varint()) };
    case 'PREPARED':
      return { t, certificates: reader.list(window, (r) => readPrepareCertificate(r, table)) };
    case 'STATUS':
      return readStatus(reader, shape);
    case 'FETCH':
      return { t, digests: reader.list(MAX_FETCH, (r) => r.raw(32)) };
    case 'META-DATA':
      return readMetaData(reader, shape);
    case 'DATA':
      return { t, batches: reader.list(MAX_FETCH, (r) => readBatch(r, limits, shape.maxBatchBytes)) };
    case 'READ':
      return { t, message: readReadMessage(reader) };
    case 'SNAPSHOT':
      return { t, message: readCompaction(reader, table) };
    case 'ACCOUNT':
      return {
        t,
        proofs: reader.list(ACCOUNT.proofs, (r) => readCertificate(r, 'CHECKPOINT', table)),
        commits: reader.list(ACCOUNT.commits, (r) => readCertificate(r, 'COMMIT', table)),
        newViews: reader.list(ACCOUNT.newViews, (r) => readNewView(r, shape)),
      };
  }
}

function readMetaData(reader: ByteReader, { table, window, proves }: Shape): Message {
  const proof = readCertificate(reader, 'CHECKPOINT', table);
  const [first, digests] = [reader.varint(), reader.list(MAX_DIGESTS, (r) => r.raw(32))];
  if (!proves) return { t: 'META-DATA', proof, first, digests };
  const commits: Certificate<Commit>[] = reader.list(window, (r) => readCertificate(r, 'COMMIT', table));
  if (commits.some(({ statement }, i) => statement.number !== first + i)) reader.fail();
  return { t: 'META-DATA', proof, first, digests, commits };
}

function signature(reader: ByteReader): Uint8Array {
  return reader.bytes(MAX_SIGNATURE);
}

function encodeSlots({ slots, complains }: StatusReport): Uint8Array {
  return complains ? Uint8Array.of((slots[0] ?? 0) | COMPLAINT_BIT, ...slots.subarray(1)) : slots;
}

function readStatus(reader: ByteReader, { table, window }: Shape): StatusReport {
  const [view, active] = [reader.varint(), reader.bool()];
  const [stable, executed, chain] = [reader.varint(), reader.varint(), reader.raw(32)];
  const changes = reader.list(table.size, (r) => r.varint(table.size - 1));
  const flags = reader.bytes(window);
  const complains = ((flags[0] ?? 0) & COMPLAINT_BIT) > 0;
  const slots = complains ? flags.map((byte, i) => (i === 0 ? byte & ~COMPLAINT_BIT : byte)) : flags;
  return { t: 'STATUS', view, active, complains, stable, executed, chain, changes, slots };
}
