import { ByteReader, ByteWriter } from '../codec.ts';

/** Maximum number of agreements reported in one status message. */
export const MAX_REPORTS = 16;
/** Maximum number of statements in one message. */
const MAX_BATCH = 8192;
/** Size limit for the statements in one retransmitted message, in bytes. */
export const BATCH_BYTES = 49_152;

/** The first byte of each kind of message. `encodeRestore` uses the next tag. */
const SAY_TAG = 1;
const STATUS_TAG = 2;
/** The first byte of the optional field at the end of a message. */
const LIFETIME_TAG = 1;

/** The progress of one agreement: how many statements the sender has made, and received from each member. */
export interface AgreementReport {
  readonly round: number;
  readonly said: number;
  readonly heard: readonly number[];
}

/** A message between the members of an `AgreementSeries`. */
export type SeriesMessage =
  /** The sender's statements in agreement `round`, starting at number `first` (counted from 0). */
  | {
      readonly kind: 'say';
      readonly round: number;
      readonly first: number;
      readonly statements: readonly Uint8Array[];
      /** The remaining lifetime of the sender's input to that agreement, if it has given one that expires. */
      readonly lifetimeMs?: number | undefined;
    }
  /**
   * The sender's progress, from which peers work out what to retransmit. It has discarded agreements below `oldest`.
   * `resting` means that it has no agreement in progress.
   */
  | {
      readonly kind: 'status';
      readonly last: number;
      readonly oldest: number;
      readonly frozen: boolean;
      readonly resting: boolean;
      readonly reports: readonly AgreementReport[];
      /** The remaining lifetime of the sender's latest reading, if readings expire. */
      readonly lifetimeMs?: number | undefined;
    };

export function encodeSeriesMessage(message: SeriesMessage): Uint8Array {
  const writer = new ByteWriter(256);
  if (message.kind === 'say') {
    writer.u8(SAY_TAG).varint(message.round).varint(message.first);
    writer.list(message.statements, (w, statement) => w.bytes(statement));
  } else {
    writer.u8(STATUS_TAG).varint(message.last).varint(message.oldest).bool(message.frozen).bool(message.resting);
    writer.list(message.reports, (w, { round, said, heard }) => {
      w.varint(round)
        .varint(said)
        .list(heard, (one, count) => one.varint(count));
    });
  }
  return writeLifetime(writer, message.lifetimeMs).finish();
}

/** Appends the optional last field of a message. */
export function writeLifetime(writer: ByteWriter, lifetimeMs: number | undefined): ByteWriter {
  return lifetimeMs === undefined ? writer : writer.u8(LIFETIME_TAG).varint(lifetimeMs);
}

/** Decodes a message for a cluster of size `members`. Returns null if it is malformed or exceeds a limit. */
export function decodeSeriesMessage(
  bytes: Uint8Array,
  members: number,
  maxStatement: (round: number) => number,
): SeriesMessage | null {
  const reader = new ByteReader(bytes);
  const tag = reader.u8();
  if (tag === SAY_TAG) {
    const [round, first] = [reader.varint(), reader.varint()];
    const statements = reader.list(MAX_BATCH, (r) => r.bytes(maxStatement(round)));
    const lifetime = readLifetime(reader);
    return reader.done() ? { kind: 'say', round, first, statements, ...lifetime } : null;
  }
  if (tag !== STATUS_TAG) return null;
  const [last, oldest] = [reader.varint(), reader.varint()];
  const [frozen, resting] = [reader.bool(), reader.bool()];
  const reports = reader.list(MAX_REPORTS, (r) => {
    const [round, said] = [r.varint(), r.varint()];
    const heard = r.list(members, (one) => one.varint());
    if (heard.length !== members) r.fail();
    return { round, said, heard };
  });
  const lifetime = readLifetime(reader);
  return reader.done() ? { kind: 'status', last, oldest, frozen, resting, reports, ...lifetime } : null;
}

/** Reads the optional last field of a message. */
export function readLifetime(reader: ByteReader): { readonly lifetimeMs?: number } {
  if (reader.remaining === 0) return {};
  if (reader.u8() !== LIFETIME_TAG) reader.fail();
  return { lifetimeMs: reader.varint() };
}
