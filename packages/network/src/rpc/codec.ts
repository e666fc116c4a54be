/** @file Between the messages of client.proto and what the program works with. */
import { create, fromBinary, toBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import {
  codes,
  describeError,
  errorFrom,
  HyperSyncError,
  LIMITS,
  parseJson,
  toUtf8,
  type ErrorCode,
  type JsonValue,
} from '@hypersync/base';
import type { Position, SessionToken } from '@hypersync/interface';
import type {
  ClientNews,
  CommittedAnswer,
  Place,
  ProposalKind,
  ProposeRequest,
  ReadRequest,
  ValuesAnswer,
} from './messages.ts';
import {
  AnswersSchema,
  RequestSchema,
  RequestsSchema,
  type Answer,
  type AnswerSchema,
  type Propose,
  type Read,
  type Rejected,
  type Request,
  type Watch,
} from '../generated/client_pb.ts';

export type Outcome = NonNullable<MessageInitShape<typeof AnswerSchema>['outcome']>;
export type Ask = NonNullable<MessageInitShape<typeof RequestSchema>['ask']>;

/** A list of one. Lists of protobuf join when their bytes do, so that a batch is encoded piece by piece. */
export function encodeRequest(id: number, ask: Ask): Uint8Array {
  return toBinary(RequestsSchema, create(RequestsSchema, { requests: [{ id, ask }] }));
}

export function encodeAnswer(id: number, outcome: Outcome): Uint8Array {
  return toBinary(AnswersSchema, create(AnswersSchema, { answers: [{ id, outcome }] }));
}

const KINDS: readonly string[] = [
  'publish',
  'put',
  'compare',
  'mutate',
  'delete',
  'compare-delete',
  'input',
] satisfies ProposalKind[];

/** Throws for bytes that are no requests. What is unknown in them is not read: it would keep the whole frame with the request. */
export function decodeRequests(frame: Uint8Array): readonly Request[] {
  const reader = new BinaryReader(frame);
  const requests: Request[] = [];
  // Taken apart here, so that they are counted before they are made.
  for (let count = 1; reader.pos < reader.len; count++) {
    if (count > MOST_REQUESTS) throw new RangeError(`more than ${MOST_REQUESTS} requests in a frame`);
    const [field, type] = reader.tag();
    if (field !== RequestsSchema.field.requests.number) reader.skip(type, field);
    else requests.push(fromBinary(RequestSchema, reader.bytes(), { readUnknownFields: false }));
  }
  return requests;
}

/** As many of the shortest as fit where a client joins them. The largest frame has room for half a million, seconds of work. */
const MOST_REQUESTS = 16_384;

/** Throws HS-2207 for numbers beyond 2^53, kinds that there are none of, and positions and tokens that are none. */
export function proposeRequest(request: Propose): ProposeRequest {
  const { value, key, kind, expected, seen, session, sequence, repeats, after } = request;
  const [id, number] = [Number(session), Number(sequence)];
  if (!Number.isSafeInteger(id) || !Number.isSafeInteger(number) || !(kind === '' || KINDS.includes(kind))) {
    throw new HyperSyncError(
      codes.protocolViolation,
      'The proposal has a session, sequence or kind that there cannot be.',
    );
  }
  const read: { -readonly [Key in keyof ProposeRequest]: ProposeRequest[Key] } = { value: ownBytes(value) };
  if (key !== undefined) read.key = key;
  if (id !== 0) read.session = { id, sequence: number };
  if (kind !== '') read.kind = kind as ProposalKind;
  if (expected !== undefined) read.expected = ownBytes(expected);
  if (seen !== '') read.seen = seenPosition(seen);
  if (repeats > 0) read.repeats = repeats;
  if (after !== '') read.after = sessionToken(after);
  return read;
}

/** A small part of a frame would keep all of it, for as long as the request is open. */
function ownBytes(bytes: Uint8Array): Uint8Array {
  return 2 * bytes.length < bytes.buffer.byteLength ? bytes.slice() : bytes;
}

/** Throws HS-2207 for a token that is none. */
export function readRequest({ key, level, after }: Read): ReadRequest {
  return { key, ...(level === '' ? {} : { level }), ...(after === '' ? {} : { after: sessionToken(after) }) };
}

function seenPosition(json: string): Position {
  const position = saidBy(json) as Partial<Position> | null;
  if (typeof position?.class === 'string') return position as Position;
  throw new HyperSyncError(
    codes.protocolViolation,
    'The proposal names what its writer has seen, and that is no position.',
  );
}

function sessionToken(json: string): SessionToken {
  const token = saidBy(json) as Partial<SessionToken> | null;
  if (Number.isSafeInteger(token?.epoch) && typeof token?.seen === 'object' && token.seen !== null)
    return token as SessionToken;
  throw new HyperSyncError(
    codes.protocolViolation,
    'The request says what its client has seen, and that is no token of ours.',
  );
}

/** Null for what is no JSON. What of the rest counts, the mechanism checks. */
function saidBy(json: string): JsonValue {
  try {
    return parseJson(toUtf8(json), { maxBytes: LIMITS.epochBytes, maxDepth: 3, source: 'A client' });
  } catch {
    return null;
  }
}

/** Null: from now on. Throws HS-2207 for numbers beyond 2^53. */
export function watchedFrom({ fromEpoch, fromIndex }: Watch): Place | null {
  if (fromIndex === undefined) return null;
  const [epoch, index] = [Number(fromEpoch), Number(fromIndex)];
  if (Number.isSafeInteger(epoch) && Number.isSafeInteger(index)) return { epoch, index };
  throw new HyperSyncError(codes.protocolViolation, 'The watch begins where there can be no decision.');
}

export function newsOutcome(news: ClientNews): Outcome {
  if (news.type === 'event') {
    return { case: 'news', value: { what: { case: 'event', value: JSON.stringify(news.event) } } };
  }
  if (news.type === 'bearing') {
    const { next, missed } = news;
    const value = { epoch: BigInt(next.epoch), index: BigInt(next.index), missed };
    return { case: 'news', value: { what: { case: 'bearing', value } } };
  }
  const { type: _type, position, value: written, applied, ...decision } = news;
  const changed = written === null ? {} : { value: written };
  const value = { position: JSON.stringify(position), ...decision, ...changed, void: !applied };
  return { case: 'news', value: { what: { case: 'decision', value } } };
}

/** Exit codes of errors after which the same may succeed: unavailable, locked or busy, no quorum. */
const PASSING: readonly number[] = [69, 75, 83];

/** An error's `details` may say `retryable`; else its code decides. */
export function rejectedOutcome(thrown: unknown): Outcome {
  const error = errorFrom(thrown);
  const { retryable = PASSING.includes(error.exitCode) } = error.details;
  const { code, message } = error;
  return { case: 'rejected', value: { code, message, retryable: retryable === true } };
}

/** The error that a node answered with, thrown again at the client with `details.retryable`. */
export function rejectionOf({ code, message, retryable }: Rejected): HyperSyncError {
  const known: ErrorCode = describeError(code) === null ? codes.unexpected : (code as ErrorCode);
  return new HyperSyncError(known, message, { details: { retryable } });
}

const positionOf = (json: string): Position => JSON.parse(json) as Position;

/** Undefined unless the answer is of that kind. Throws SyntaxError for JSON that is none. */
export function committedAnswer({ outcome }: Answer): CommittedAnswer | undefined {
  if (outcome.case !== 'committed') return undefined;
  const { position, result = null, certificate, node } = outcome.value;
  return { position: positionOf(position), result, certificate, node };
}

export function valuesAnswer({ outcome }: Answer): ValuesAnswer | undefined {
  if (outcome.case !== 'values') return undefined;
  const { position, values, node } = outcome.value;
  return { position: positionOf(position), values, node };
}

export function jsonAnswer({ outcome }: Answer): JsonValue | undefined {
  return outcome.case === 'json' ? (JSON.parse(outcome.value) as JsonValue) : undefined;
}

export function clientNews({ outcome }: Answer): ClientNews | undefined {
  if (outcome.case !== 'news') return undefined;
  const { what } = outcome.value;
  if (what.case === 'event') return { type: 'event', event: JSON.parse(what.value) as JsonValue };
  if (what.case === 'bearing') {
    const { epoch, index, missed } = what.value;
    return { type: 'bearing', next: { epoch: Number(epoch), index: Number(index) }, missed };
  }
  if (what.case !== 'decision') return undefined;
  const { position, proposer, key, value = null, certificate, void: isVoid } = what.value;
  return { type: 'decision', position: positionOf(position), proposer, key, value, certificate, applied: !isVoid };
}
