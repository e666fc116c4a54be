/** @file Converts between the messages of client.proto and the types in messages.ts. */
import { create, fromBinary, toBinary, type DescMessage, type MessageInitShape } from '@bufbuild/protobuf';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import {
  codes,
  describeError,
  errorFrom,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  parseJson,
  toUtf8,
  type ErrorCode,
  type JsonValue,
} from '@hypersync/base';
import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { hintHere } from '@hypersync/base/steps';
import type { Position, SessionToken } from '@hypersync/interface';
import type {
  ClientWatchEvent,
  CommittedAnswer,
  ProposalKind,
  ProposeRequest,
  ReadRequest,
  ResumePosition,
  ValuesAnswer,
} from './messages.ts';
import { plainView } from '../grpc/frame-writer.ts';
import { decodeFrequentAnswer, decodeFrequentRequest } from './fast-decoder.ts';
import { decodeReceiptKind } from './receipt-kind.ts';
import { isStoreRefusal } from './store-refusal.ts';
import {
  AnswerSchema,
  AnswersSchema,
  RequestSchema,
  RequestsSchema,
  type Answer,
  type Propose,
  type Read,
  type Rejected,
  type Request,
  type Watch,
} from '../generated/client_pb.ts';
import { decodeSibling } from './siblings.ts';

/** The content of a reply, as the protobuf library takes it. */
export type Outcome = NonNullable<MessageInitShape<typeof AnswerSchema>['outcome']>;
/** The content of a request, as the protobuf library takes it. */
export type Ask = NonNullable<MessageInitShape<typeof RequestSchema>['ask']>;

/**
 * Encodes a one-element `Requests`. Concatenating protobuf messages merges their repeated fields, so a batch can be
 * encoded one request at a time.
 */
export function encodeRequest(id: number, ask: Ask): Uint8Array {
  return toBinary(RequestsSchema, create(RequestsSchema, { requests: [{ id, ask }] }));
}

/** Encodes a one-element `Answers`. */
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

/** Each level of a nested transaction takes two levels of messages. */
const DECODING = { readUnknownFields: false, recursionLimit: 2 * LIMITS.txnOperations + 8 };

/** Decodes a frame of answers, and throws if it is malformed. */
export function decodeAnswers(frame: Uint8Array): readonly Answer[] {
  return decodeList(frame, Number.POSITIVE_INFINITY, decodeAnswer);
}

/**
 * Decodes a frame of requests, and throws if it is malformed. Unknown fields are dropped, because they would pin the
 * whole frame in memory.
 */
export function decodeRequests(frame: Uint8Array): readonly Request[] {
  checkMessageCount(frame);
  return decodeList(frame, MAX_REQUESTS, decodeRequest);
}

/**
 * Checks the number of messages in a frame of requests.
 * @throws RangeError if there are more than a node decodes.
 */
export function checkMessageCount(frame: Uint8Array): void {
  if (frame.length > 2 * MAX_MESSAGES) countMessages(RequestsSchema, frame, 0);
}

const decodeAnswer = (bytes: Uint8Array): Answer =>
  decodeFrequentAnswer(bytes) ?? fromBinary(AnswerSchema, bytes, DECODING);
const decodeRequest = (bytes: Uint8Array): Request =>
  decodeFrequentRequest(bytes) ?? fromBinary(RequestSchema, bytes, DECODING);

/** Decodes `Requests` or `Answers`, whose only field is a list. The count is checked before each item is allocated. */
function decodeList<T>(frame: Uint8Array, maxFields: number, decode: (item: Uint8Array) => T): readonly T[] {
  const reader = new BinaryReader(frame);
  const items: T[] = [];
  for (let count = 1; reader.pos < reader.len; count++) {
    if (count > maxFields) throw new RangeError(`more than ${maxFields} requests in a frame`);
    const [field, type] = reader.tag();
    if (field === RequestsSchema.field.requests.number) items.push(decode(reader.bytes()));
    else reader.skip(type, field);
  }
  return items;
}

/**
 * Limit on requests per frame: as many minimal requests as fit in a client's batch. A frame of the maximum size could
 * hold millions, which is seconds of work.
 */
const MAX_REQUESTS = 16_384;

/** Limit on the messages of a frame at any depth, for the same reason. A message takes at least two bytes. */
export const MAX_MESSAGES = 4 * MAX_REQUESTS;

/** Adds the messages inside an encoded one to `count` without decoding them, and throws if there are too many. */
function countMessages(schema: DescMessage, bytes: Uint8Array, count: number): number {
  const reader = new BinaryReader(bytes);
  while (reader.pos < reader.len) {
    const [number, type] = reader.tag();
    const inner = schema.fields.find((field) => field.number === number)?.message;
    if (inner === undefined) reader.skip(type, number);
    else if (count >= MAX_MESSAGES) throw new RangeError(`more than ${MAX_MESSAGES} messages in a frame`);
    else count = countMessages(inner, reader.bytes(), count + 1);
  }
  return count;
}

/**
 * Validates and converts a `Propose` message.
 * @throws HS-2207 for numbers above 2^53, an unknown kind, or a malformed position or session token.
 */
export function proposeRequest(request: Propose): ProposeRequest {
  const { value, key, kind, expected, seen, session, sequence, repeats, after } = request;
  const id = Number(session);
  const number = Number(sequence);
  if (!Number.isSafeInteger(id) || !Number.isSafeInteger(number) || !(kind === '' || KINDS.includes(kind))) {
    throw new HyperSyncError(
      codes.protocolViolation,
      'Invalid proposal: `session` or `sequence` is out of range, or `kind` is unknown.',
    );
  }
  const read: { -readonly [Key in keyof ProposeRequest]: ProposeRequest[Key] } = { value: pooledBytes(value) };
  if (key !== undefined) read.key = key;
  if (id !== 0) read.session = { id, sequence: number };
  if (kind !== '') read.kind = kind as ProposalKind;
  if (expected !== undefined) read.expected = ownBytes(expected);
  if (seen !== '') read.seen = seenPosition(seen);
  if (repeats > 0) read.repeats = repeats;
  if (after !== '') read.after = sessionToken(after);
  if (request.receipt > 0) read.receipt = decodeReceiptKind(request.receipt);
  return read;
}

/** Copies a small view of a frame, which would otherwise pin the frame while the request is in flight. */
export function ownBytes(bytes: Uint8Array): Uint8Array {
  return 2 * bytes.length < bytes.buffer.byteLength ? bytes.slice() : bytes;
}

const MAX_POOLED_BYTES = 2048;

/**
 * Like `ownBytes`, but a small copy is in the Node.js buffer pool, which saves an allocation outside the heap. The
 * encoded command is there too, and is kept for as long.
 */
export function pooledBytes(bytes: Uint8Array): Uint8Array {
  return bytes.length <= MAX_POOLED_BYTES ? plainView(Buffer.from(bytes)) : ownBytes(bytes);
}

/**
 * Converts a `Read` message.
 * @throws HS-2207 for a malformed session token.
 */
export function readRequest({ key, level, after }: Read): ReadRequest {
  return { key, ...(level === '' ? {} : { level }), ...(after === '' ? {} : { after: sessionToken(after) }) };
}

function seenPosition(json: string): Position {
  const position = parseClientJson(json) as Partial<Position> | null;
  if (typeof position?.class === 'string') return position as Position;
  throw new HyperSyncError(codes.protocolViolation, 'Invalid proposal: `seen` is not a valid position.');
}

/**
 * Parses a causal session token.
 * @throws An error with `code` if the token is malformed.
 */
export function sessionToken(json: string, code: ErrorCode = codes.protocolViolation): SessionToken {
  const token = parseClientJson(json) as Partial<SessionToken> | null;
  if (Number.isSafeInteger(token?.epoch) && typeof token?.seen === 'object' && token.seen !== null)
    return token as SessionToken;
  throw new HyperSyncError(code, 'Invalid request: `after` is not a valid session token.');
}

/** Parses JSON from a client; null if it is invalid. The mechanism validates the contents. */
function parseClientJson(json: string): JsonValue {
  try {
    return parseJson(toUtf8(json), { maxBytes: LIMITS.epochBytes, maxDepth: 3, source: 'A client' });
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

/**
 * Returns the start position of a watch; null means from now.
 * @throws HS-2207 for numbers above 2^53.
 */
export function watchedFrom({ fromEpoch, fromIndex, checksum }: Watch): ResumePosition | null {
  if (fromIndex === undefined) return null;
  const epoch = Number(fromEpoch);
  const index = Number(fromIndex);
  if (Number.isSafeInteger(epoch) && Number.isSafeInteger(index)) return { epoch, index, ...checksumIn(checksum) };
  throw new HyperSyncError(codes.protocolViolation, 'Invalid watch: `from_epoch` or `from_index` is out of range.');
}

/** Converts a `checksum` field, which is empty if absent. */
const checksumIn = (checksum: string): { readonly checksum?: string } => (checksum === '' ? {} : { checksum });

/** Converts a watch event to a reply. client.proto calls the event `news`, and the watch cursor `bearing`. */
export function watchEventOutcome(event: ClientWatchEvent): Outcome {
  if (event.type === 'event') {
    return { case: 'news', value: { what: { case: 'event', value: JSON.stringify(event.event) } } };
  }
  if (event.type === 'bearing') {
    const { next, missed, checksum = '' } = event;
    const value = { epoch: BigInt(next.epoch), index: BigInt(next.index), missed, checksum };
    return { case: 'news', value: { what: { case: 'bearing', value } } };
  }
  const { type: _type, position, value: written, applied, checksum = '', ...decision } = event;
  const changed = written === null ? {} : { value: written };
  const value = { position: JSON.stringify(position), ...decision, ...changed, void: !applied, checksum };
  return { case: 'news', value: { what: { case: 'decision', value } } };
}

/** Exit codes of transient errors: unavailable, locked or busy, and no quorum. */
const TRANSIENT_EXIT_CODES: readonly number[] = [69, 75, 83];

const reportUnexpected = backgroundErrorHandler("A client's request");

/**
 * Returns the error that a client may see. The text of an unexpected error may contain sensitive data, so it goes only
 * to the node's log.
 */
export function errorForClient(thrown: unknown): HyperSyncError {
  const error = errorFrom(thrown);
  if (error.code !== codes.unexpected) return error;
  // A call that its client has cancelled ends with an abort, which is no fault of the node.
  if (!(thrown instanceof Error && thrown.name === 'AbortError')) reportUnexpected(error);
  const hint = "See the node's log for the error message, and report it as a bug.";
  return new HyperSyncError(error.code, 'The node has failed with an unexpected error.', { hint });
}

/** Encodes an error as a rejection. `details.retryable` overrides the default that follows from the code. */
export function rejectedOutcome(thrown: unknown): Outcome {
  const error = errorForClient(thrown);
  const isTransient = TRANSIENT_EXIT_CODES.includes(error.exitCode) && !isStoreRefusal(error);
  const { retryable = isTransient, reason, revision, quota } = error.details;
  const { code, message } = error;
  const hint = hintHere(error);
  const details = {
    ...(hint !== describeError(code)?.hint && { hint }),
    ...(typeof reason === 'string' && { reason }),
    ...(isCount(revision) && { revision: BigInt(revision) }),
    ...(isCount(quota) && { quota: BigInt(quota) }),
  };
  return { case: 'rejected', value: { code, message, retryable: retryable === true, ...details } };
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;

/** Converts a node's rejection to an error with `details.retryable`, and the other details that the node gave. */
export function rejectionOf({ code, message, retryable, hint, reason, revision, quota }: Rejected): HyperSyncError {
  const known: ErrorCode = describeError(code) === null ? codes.unexpected : (code as ErrorCode);
  const details = {
    retryable,
    ...(reason !== '' && { reason }),
    ...(revision !== undefined && { revision: Number(revision) }),
    ...(quota !== undefined && { quota: Number(quota) }),
  };
  return new HyperSyncError(known, message, { details, ...(hint !== '' && { hint }) });
}

const positionOf = (json: string): Position => JSON.parse(json) as Position;

/**
 * Converts the reply to a proposal. Returns undefined if the reply is of another kind.
 * @throws SyntaxError if its position is not valid JSON.
 */
export function committedAnswer({ outcome }: Answer): CommittedAnswer | undefined {
  if (outcome.case !== 'committed') return undefined;
  const { position, result = null, certificate, node, current } = outcome.value;
  const answer = { position: positionOf(position), result, certificate, node };
  return current === undefined ? answer : { ...answer, current: current.value ?? null };
}

/** Converts the reply to a read. Returns undefined if the reply is of another kind. */
export function valuesAnswer({ outcome }: Answer): ValuesAnswer | undefined {
  if (outcome.case !== 'values') return undefined;
  const { position, values, node, typed } = outcome.value;
  const answer = { position: positionOf(position), values, node };
  return typed.length === 0 ? answer : { ...answer, typed: typed.map(decodeSibling) };
}

/** Parses a reply that holds JSON. Returns undefined if the reply is of another kind. */
export function jsonAnswer({ outcome }: Answer): JsonValue | undefined {
  return outcome.case === 'json' ? (JSON.parse(outcome.value) as JsonValue) : undefined;
}

/** Reverses {@link watchEventOutcome}. Returns undefined if the reply is of another kind. */
export function watchEvent({ outcome }: Answer): ClientWatchEvent | undefined {
  if (outcome.case !== 'news') return undefined;
  const { what } = outcome.value;
  if (what.case === 'event') return { type: 'event', event: JSON.parse(what.value) as JsonValue };
  if (what.case === 'bearing') {
    const { epoch, index, missed, checksum } = what.value;
    return { type: 'bearing', next: { epoch: Number(epoch), index: Number(index) }, missed, ...checksumIn(checksum) };
  }
  if (what.case !== 'decision') return undefined;
  const { position, proposer, key, value = null, certificate, void: isVoid, checksum } = what.value;
  const decision = { position: positionOf(position), proposer, key, value, certificate, applied: !isVoid };
  return { type: 'decision', ...decision, ...checksumIn(checksum) };
}
