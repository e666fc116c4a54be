import { AbiReader, AbiWriter, readVector, writeVector, type VersionVector } from '@hypersync/interface';
import { CALL_TAGS, readCallMessage, writeCallMessage, type CallMessage } from './messages/calls.ts';
import { readCapacity, writeCapacity, type CapacityMessage } from './messages/capacity.ts';
import { decodeIdentityReport, encodeIdentityReport, type IdentityReport } from './identity.ts';
import { readVitals, writeVitals, type Vitals } from './messages/vitals.ts';
import { readTransferMessage, TRANSFER_TAGS, writeTransferMessage, type TransferMessage } from './transfer-messages.ts';

/** The transport channel for control messages between hosts. Epochs use their own numbers, which start at 1. */
export const PEER_CHANNEL = 0;

/**
 * A control message between hosts. On the wire it is one byte, the index of `t` in `TAGS`, followed by the fields.
 *
 * - `at` announces the sender's epoch, the digest of its genesis, and whether its mechanism is running.
 * - `want` requests, and `part` returns, one chunk of a genesis, for a member that missed the end of an epoch.
 * - `prepare` asks a member to run the preflight checks for an epoch. `ready` answers, with an empty `problem` on
 *   success. `over` says that the sender has stopped preparing.
 * - `handshake` is the handshake message on every lane. It carries the digest of the sender's epoch record, and an
 *   `introduction` with its storage ID and cluster ID (see `formatIntroduction`).
 * - `data-lost` says that the receiver presented a different storage ID earlier in this epoch.
 * - `vouch` carries the sender's signature for the epoch certificate.
 * - `progress` is the sender's periodic {@link Progress} report.
 * - `supports` is the sender's {@link Declaration} of what its build can do.
 * - `vitals` are the sender's {@link Vitals}.
 * - `outdated` says that the receiver's given run started with a shorter log than the receiver had reported earlier.
 * - `starts` is the sender's {@link StartHistory}, and `frontier` its periodic {@link FrontierReport}.
 * - `identity` is the sender's {@link IdentityReport}, as JSON.
 * - `capacity` says how large a request the sender's memory allows.
 *
 * A node ignores message types that it does not know.
 */
export type PeerMessage =
  | ProgressMessage
  | Declaration
  | IdentityReport
  | Vitals
  // `CapacityMessage`, spelled out because a published union cannot name an internal type.
  | {
      readonly t: 'capacity';
      readonly capacity: CapacityMessage['capacity'];
      readonly isReply: boolean;
    }
  | TransferMessage
  | CallMessage
  | {
      readonly t: 'at';
      readonly epoch: number;
      readonly digest: string;
      readonly runs: boolean;
    }
  | { readonly t: 'want'; readonly digest: string; readonly offset: number }
  | {
      readonly t: 'part';
      readonly digest: string;
      readonly offset: number;
      readonly total: number;
      readonly bytes: Uint8Array;
    }
  | { readonly t: 'prepare'; readonly id: number; readonly epoch: Uint8Array }
  | { readonly t: 'ready'; readonly id: number; readonly problem: string }
  | { readonly t: 'over' }
  | {
      readonly t: 'handshake';
      readonly epoch: number;
      readonly record: string;
      readonly introduction: string;
    }
  | { readonly t: 'data-lost'; readonly epoch: number }
  | {
      readonly t: 'vouch';
      readonly epoch: number;
      readonly genesis: string;
      readonly plugin: string;
      readonly signature: Uint8Array;
    };

/** A member's report on itself. */
export interface Progress {
  readonly t: 'progress';
  /** The sender's epoch; 0 while it waits to join. */
  readonly epoch: number;
  /** A random number that identifies the sender's process. */
  readonly run: number;
  /** The number of durable records in the epoch's write-ahead log when this run opened it, and now. */
  readonly recordsAtStart: number;
  readonly records: number;
  /** Under total order, the number of the epoch's decisions that the sender has applied. */
  readonly applied: number;
  /** Whether the sender leads and reaches a quorum. */
  readonly hasQuorum: boolean;
  /** The versions of the sender's runtime and plugin. */
  readonly runtime: string;
  readonly plugin: string;
  /** Names the last epoch for which the sender has passed its preflight checks; empty if there is none. */
  readonly prepared: string;
}

/** The newest feature version that a member's runtime supports, and the newest that its running plugin does. */
export interface FeatureSupport {
  readonly runtime: number;
  readonly plugin: number;
}

/**
 * The feature versions that the sender supports. They are sent in a separate message, because a released node drops a
 * progress report that has further fields.
 */
export interface Declaration extends FeatureSupport {
  readonly t: 'supports';
  /** The `run` of the sender's reports. */
  readonly run: number;
}

/** The last processes that have opened a member's write-ahead log, oldest first, with its length at the time. */
export interface StartHistory {
  /** The epoch that the log belongs to. */
  readonly log: number;
  /** The number of the first of these starts. They count from 1. */
  readonly first: number;
  readonly starts: readonly Readonly<Record<'run' | 'records', number>>[];
}

/** The writes that a member has under causal or eventual consistency, and the root of its state, if it has one. */
export interface FrontierReport {
  readonly t: 'frontier';
  readonly epoch: number;
  readonly frontier: VersionVector;
  readonly root: string;
}

/** The messages with which members track each other's logs. */
export type ProgressMessage =
  | Progress
  | FrontierReport
  | ({ readonly t: 'starts' } & StartHistory)
  | { readonly t: 'outdated'; readonly epoch: number; readonly run: number };

/** The parts of a member's status, each of which replaces the last of its type. */
export type StatusMessage = Exclude<ProgressMessage, OutdatedNotice> | Vitals;

export function isStatusMessage(message: PeerMessage): message is StatusMessage {
  return message.t === 'progress' || message.t === 'frontier' || message.t === 'starts' || message.t === 'vitals';
}

/** Tells a member that it runs on an old copy of its data directory. */
export type OutdatedNotice = Extract<ProgressMessage, { t: 'outdated' }>;

/** The messages of a migration's preflight. */
export type MigrationMessage = Extract<PeerMessage, { t: 'prepare' | 'ready' | 'over' }>;

/**
 * A message's index here is its first byte on the wire, so new types go at the end. Adding to `TRANSFER_TAGS` or
 * `CALL_TAGS` would renumber the types after them.
 */
const TAGS = [
  'at',
  'want',
  'part',
  'prepare',
  'ready',
  'vouch',
  'handshake',
  'data-lost',
  'over',
  'progress',
  'outdated',
  ...TRANSFER_TAGS,
  ...CALL_TAGS,
  'supports',
  'starts',
  'frontier',
  'vitals',
  'identity',
  'capacity',
] as const satisfies readonly PeerMessage['t'][];

const SCRATCH_BYTES = 4096;
/** Allocating a buffer takes longer than encoding a small message. */
let scratch = new AbiWriter(Number.MAX_SAFE_INTEGER, SCRATCH_BYTES);

export function encodePeerMessage(message: PeerMessage): Uint8Array {
  scratch.reset();
  write(scratch, message);
  const bytes = scratch.written().slice();
  if (bytes.length > SCRATCH_BYTES) scratch = new AbiWriter(Number.MAX_SAFE_INTEGER, SCRATCH_BYTES);
  return bytes;
}

function write(writer: AbiWriter, message: PeerMessage): void {
  writer.byte(TAGS.indexOf(message.t));
  switch (message.t) {
    case 'at':
      writer.uint(message.epoch);
      writer.text(message.digest);
      writer.byte(message.runs ? 1 : 0);
      break;
    case 'want':
      writer.text(message.digest);
      writer.uint(message.offset);
      break;
    case 'part':
      writer.text(message.digest);
      writer.uint(message.offset);
      writer.uint(message.total);
      writer.bytes(message.bytes);
      break;
    case 'prepare':
      writer.uint(message.id);
      writer.bytes(message.epoch);
      break;
    case 'ready':
      writer.uint(message.id);
      writer.text(message.problem);
      break;
    case 'over':
      break;
    case 'identity':
      writer.bytes(encodeIdentityReport(message));
      break;
    case 'handshake':
      writer.uint(message.epoch);
      writer.text(message.record);
      writer.text(message.introduction);
      break;
    case 'data-lost':
      writer.uint(message.epoch);
      break;
    case 'vouch':
      writer.uint(message.epoch);
      writer.text(message.genesis);
      writer.text(message.plugin);
      writer.bytes(message.signature);
      break;
    case 'progress':
    case 'frontier':
    case 'starts':
    case 'vitals':
    case 'outdated':
    case 'supports':
    case 'capacity':
      writeStatus(writer, message);
      break;
    case 'want-blob':
    case 'blob':
    case 'want-checkpoints':
    case 'checkpoints':
      writeTransferMessage(writer, message);
      break;
    case 'call':
    case 'reply':
      writeCallMessage(writer, message);
  }
}

function writeStatus(writer: AbiWriter, message: StatusMessage | OutdatedNotice | Declaration | CapacityMessage): void {
  switch (message.t) {
    case 'supports':
      for (const count of [message.run, message.runtime, message.plugin]) writer.uint(count);
      return;
    case 'capacity':
      return writeCapacity(writer, message);
    case 'vitals':
      return writeVitals(writer, message);
    case 'progress':
      return writeProgress(writer, message);
    case 'outdated':
      writer.uint(message.epoch);
      return writer.uint(message.run);
    case 'frontier':
      writer.uint(message.epoch);
      writeVector(writer, message.frontier);
      return writer.text(message.root.slice(0, MAX_DIGEST_LENGTH));
    case 'starts':
      writer.uint(message.log);
      writer.uint(message.first);
      return writer.list(message.starts, ({ run, records }) => {
        writer.uint(run);
        writer.uint(records);
      });
  }
}

function writeProgress(writer: AbiWriter, progress: Progress): void {
  const { epoch, run, recordsAtStart, records, applied, hasQuorum, runtime, plugin, prepared } = progress;
  for (const count of [epoch, run, recordsAtStart, records, applied]) writer.uint(count);
  writer.flag(hasQuorum);
  for (const text of [runtime, plugin, prepared]) writer.text(text);
}

function readProgress(reader: AbiReader): Progress {
  return {
    t: 'progress',
    epoch: reader.uint(),
    run: reader.uint(),
    recordsAtStart: reader.uint(),
    records: reader.uint(),
    applied: reader.uint(),
    hasQuorum: reader.flag(),
    runtime: readBoundedText(reader),
    plugin: readBoundedText(reader),
    prepared: readBoundedText(reader),
  };
}

/** Decodes a control message. Returns null if it is malformed. */
export function decodePeerMessage(bytes: Uint8Array): PeerMessage | null {
  try {
    const reader = new AbiReader(bytes, true);
    const message = read(reader, TAGS[reader.byte()]);
    reader.end();
    return message;
  } catch {
    // Decoding does no I/O, so every failure is due to the bytes. No message of a peer may crash this node.
    return null;
  }
}

/** The length of a SHA-512 digest in hex. Storage IDs and versions are shorter. */
const MAX_DIGEST_LENGTH = 128;

/**
 * Reads a digest, storage ID or version. The length is bounded because the receiver keeps these values, some of
 * them on disk.
 */
function readBoundedText(reader: AbiReader): string {
  const text = reader.text();
  if (text.length > MAX_DIGEST_LENGTH) throw new RangeError('text is too long');
  return text;
}

function read(reader: AbiReader, t: PeerMessage['t'] | undefined): PeerMessage | null {
  switch (t) {
    case 'at':
      return { t, epoch: reader.uint(), digest: readBoundedText(reader), runs: reader.byte() === 1 };
    case 'want':
      return { t, digest: readBoundedText(reader), offset: reader.uint() };
    case 'part':
      return {
        t,
        digest: readBoundedText(reader),
        offset: reader.uint(),
        total: reader.uint(),
        bytes: reader.bytes(),
      };
    case 'prepare':
      return { t, id: reader.uint(), epoch: reader.bytes() };
    case 'ready':
      return { t, id: reader.uint(), problem: reader.text() };
    case 'over':
      return { t };
    case 'identity':
      return decodeIdentityReport(reader.bytes());
    case 'capacity':
      return readCapacity(reader);
    case 'handshake':
      return { t, epoch: reader.uint(), record: readBoundedText(reader), introduction: readBoundedText(reader) };
    case 'data-lost':
      return { t, epoch: reader.uint() };
    case 'vouch':
      return {
        t,
        epoch: reader.uint(),
        genesis: reader.text(),
        plugin: reader.text(),
        signature: reader.bytes(),
      };
    case 'progress':
      return readProgress(reader);
    case 'vitals':
      return readVitals(reader);
    case 'supports':
      return { t, run: reader.uint(), runtime: reader.uint(), plugin: reader.uint() };
    case 'outdated':
      return { t, epoch: reader.uint(), run: reader.uint() };
    case 'frontier':
      return { t, epoch: reader.uint(), frontier: readVector(reader), root: readBoundedText(reader) };
    case 'starts':
      return {
        t,
        log: reader.uint(),
        first: reader.uint(),
        starts: reader.list(() => ({ run: reader.uint(), records: reader.uint() })),
      };
    case undefined:
      throw new RangeError('unknown message type');
    case 'want-blob':
    case 'blob':
    case 'want-checkpoints':
    case 'checkpoints':
      return readTransferMessage(reader, t);
    case 'call':
    case 'reply':
      return readCallMessage(reader, t);
  }
}
