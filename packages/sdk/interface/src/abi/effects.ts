/** @file The sandbox ABI's encoding of what a step returns: its effects, its next deadline and its status. */
import type {
  CryptoRequest,
  Decision,
  Effects,
  Lane,
  Misbehaviour,
  Outcome,
  Persist,
  RejectReason,
  Send,
  StoreOp,
} from '../effects.ts';
import type { Status } from '../mechanism.ts';
import type { Micros } from '../primitives.ts';
import { AbiReader, type AbiWriter } from './bytes.ts';
import { readResult, writeResult } from './requests.ts';
import {
  oneOf,
  readMembership,
  readPosition,
  readStatus,
  readStopSign,
  tagOf,
  writeMembership,
  writePosition,
  writeStatus,
  writeStopSign,
} from './values.ts';

/** The result of one `step` or `create` call. `status` is null if only its position and detail changed. */
export interface StepReply {
  readonly deadline: Micros | null;
  readonly status: Status | null;
  readonly effects: Effects;
}

const LANES = ['control', 'bulk'] as const satisfies readonly Lane[];
const STORE_OPS = ['put', 'delete', 'delete-range'] as const satisfies readonly StoreOp['op'][];
const CRYPTO = ['sign', 'verify'] as const satisfies readonly CryptoRequest['op'][];
/** A rejection with a detail has its own tag, so that recorded rejections keep their bytes. */
const OUTCOMES = ['committed', 'values', 'rejected', 'unknown', 'result', 'explained'] as const;
/**
 * The lowest tag of a decision's `change`, which is an optional byte before its position. No position starts with such
 * a byte.
 */
const FIRST_CHANGE_TAG = 0x80;
const CHANGES = ['delete', 'update'] as const satisfies readonly Decision['change'][];
const REASONS = [
  'not-leader',
  'no-quorum',
  'overloaded',
  'too-large',
  'unsupported',
  'invalid',
  'superseded',
  'sealed',
] as const satisfies readonly RejectReason[];

/** The maximum length of a storage key. The limit is 256 UTF-8 bytes, which implies at most 256 UTF-16 code units. */
const MAX_KEY_UNITS = 256;

/** Allows for the keys and positions around values. */
const FRAMING_FACTOR = 1.125;

export function encodeEffects(writer: AbiWriter, reply: StepReply): void {
  writer.flag(reply.deadline !== null);
  if (reply.deadline !== null) writer.uint(reply.deadline);
  writer.flag(reply.status !== null);
  if (reply.status !== null) writeStatus(writer, reply.status);
  const { effects } = reply;
  writer.expect(estimatedBytes(effects));
  writer.list(effects.persist, (persist) => writePersist(writer, persist));
  writer.list(effects.send, (send) => writeSend(writer, send));
  writer.list(effects.crypto, (request) => writeCrypto(writer, request));
  writer.list(effects.deliver, (decision) => writeDecision(writer, decision));
  writer.list(effects.resolve, ({ ticket, outcome }) => {
    writer.uint(ticket);
    writeOutcome(writer, outcome);
  });
  writer.list(effects.evidence, (report) => writeMisbehaviour(writer, report));
  writer.flag(effects.install !== null);
  if (effects.install !== null) {
    writer.uint(effects.install.index);
    writer.bytes(effects.install.state);
  }
  writer.flag(effects.sealed !== null);
  if (effects.sealed !== null) {
    writeStopSign(writer, effects.sealed.sign);
    writePosition(writer, effects.sealed.position);
    writer.bytes(effects.sealed.state);
  }
  // A plugin built for 1.0 has no such field.
  const membership = (effects as Partial<Effects>).membership ?? null;
  writer.flag(membership !== null);
  if (membership !== null) writeMembership(writer, membership);
}

/** Estimates the effects that can hold large values, or a whole state, as when a member has merged that of a peer. */
function estimatedBytes({ persist, send, deliver, sealed }: Effects): number {
  let bytes = sealed === null ? 0 : lengthOf(sealed.state) + lengthOf(sealed.sign.metadata);
  for (const { writes } of persist) for (const write of writes) if (write.op === 'put') bytes += lengthOf(write.value);
  for (const message of send) bytes += lengthOf(message.bytes);
  for (const { value } of deliver) bytes += lengthOf(value);
  return Math.ceil(bytes * FRAMING_FACTOR);
}

/** Returns the length of a byte string, or 0 for any other value, which the encoder then rejects. */
const lengthOf = (value: unknown): number => (value instanceof Uint8Array ? value.length : 0);

/** Decodes a step's result. Byte strings are views of `bytes`, because the driver owns the whole buffer. */
export function decodeEffects(bytes: Uint8Array): StepReply {
  const reader = new AbiReader(bytes, /* copy */ false);
  const deadline = reader.flag() ? reader.uint() : null;
  const status = reader.flag() ? readStatus(reader) : null;
  const effects: Effects = {
    persist: reader.list(() => readPersist(reader)),
    send: reader.list(() => readSend(reader)),
    crypto: reader.list(() => readCrypto(reader)),
    deliver: reader.list(() => readDecision(reader)),
    resolve: reader.list(() => ({ ticket: reader.uint(), outcome: readOutcome(reader) })),
    evidence: reader.list(() => readMisbehaviour(reader)),
    install: reader.flag() ? { index: reader.uint(), state: reader.bytes() } : null,
    sealed: reader.flag()
      ? { sign: readStopSign(reader), position: readPosition(reader), state: reader.bytes() }
      : null,
    membership: reader.flag() ? readMembership(reader) : null,
  };
  reader.end();
  return { deadline, status, effects };
}

function writePersist(writer: AbiWriter, persist: Persist): void {
  writer.uint(persist.token);
  writer.flag(persist.sync);
  writer.list(persist.writes, (write) => {
    writer.byte(tagOf(STORE_OPS, write.op));
    if (write.op === 'delete-range') {
      writeKey(writer, write.from);
      writeKey(writer, write.to);
    } else {
      writeKey(writer, write.key);
      if (write.op === 'put') writer.bytes(write.value);
    }
  });
}

function writeKey(writer: AbiWriter, key: string): void {
  if (key.length > MAX_KEY_UNITS) throw new RangeError(`key is longer than ${MAX_KEY_UNITS} characters`);
  writer.text(key);
}

function readKey(reader: AbiReader): string {
  const key = reader.text();
  if (key.length > MAX_KEY_UNITS) throw new RangeError(`key is longer than ${MAX_KEY_UNITS} characters`);
  return key;
}

function readPersist(reader: AbiReader): Persist {
  return {
    token: reader.uint(),
    sync: reader.flag(),
    writes: reader.list((): StoreOp => {
      const op = oneOf(STORE_OPS, reader);
      if (op === 'delete-range') return { op, from: readKey(reader), to: readKey(reader) };
      const key = readKey(reader);
      return op === 'put' ? { op, key, value: reader.bytes() } : { op, key };
    }),
  };
}

/** A broadcast is encoded as the empty name, which is not a valid node ID. */
function writeSend(writer: AbiWriter, send: Send): void {
  writer.text(send.to === 'all' ? '' : send.to);
  writer.byte(tagOf(LANES, send.lane));
  writer.flag(send.after !== undefined);
  if (send.after !== undefined) writer.uint(send.after);
  writer.bytes(send.bytes);
}

function readSend(reader: AbiReader): Send {
  const name = reader.text();
  const to = name === '' ? 'all' : name;
  const lane = oneOf(LANES, reader);
  const after = reader.flag() ? reader.uint() : undefined;
  const bytes = reader.bytes();
  return after === undefined ? { to, lane, bytes } : { to, lane, bytes, after };
}

function writeCrypto(writer: AbiWriter, request: CryptoRequest): void {
  writer.byte(tagOf(CRYPTO, request.op));
  writer.uint(request.token);
  writer.bytes(request.message);
  if (request.op === 'verify') {
    writer.text(request.signer);
    writer.bytes(request.signature);
  }
}

function readCrypto(reader: AbiReader): CryptoRequest {
  const op = oneOf(CRYPTO, reader);
  const token = reader.uint();
  const message = reader.bytes();
  return op === 'sign'
    ? { op, token, message }
    : { op, token, message, signer: reader.text(), signature: reader.bytes() };
}

export function writeDecision(writer: AbiWriter, decision: Decision): void {
  if (decision.change !== undefined) writer.byte(FIRST_CHANGE_TAG + tagOf(CHANGES, decision.change));
  writePosition(writer, decision.position);
  writer.text(decision.proposer);
  writer.uint(decision.session);
  writer.uint(decision.sequence);
  writer.text(decision.key);
  writer.bytes(decision.value);
  writer.bytes(decision.certificate);
}

export function readDecision(reader: AbiReader): Decision {
  const tag = reader.byte();
  const change = tag < FIRST_CHANGE_TAG ? undefined : CHANGES[tag - FIRST_CHANGE_TAG];
  const decision = {
    position: readPosition(reader, change === undefined ? tag : reader.byte()),
    proposer: reader.text(),
    session: reader.uint(),
    sequence: reader.uint(),
    key: reader.text(),
    value: reader.bytes(),
    certificate: reader.bytes(),
  };
  return change === undefined ? decision : { ...decision, change };
}

function writeOutcome(writer: AbiWriter, outcome: Outcome): void {
  const isExplained = outcome.kind === 'rejected' && outcome.detail !== undefined;
  writer.byte(tagOf(OUTCOMES, isExplained ? 'explained' : outcome.kind));
  switch (outcome.kind) {
    case 'committed':
      return writePosition(writer, outcome.position);
    case 'values':
      writePosition(writer, outcome.position);
      return writer.list(outcome.values, (value) => writer.bytes(value));
    case 'rejected':
      writer.byte(tagOf(REASONS, outcome.reason));
      writer.flag(outcome.retryable);
      writer.text(outcome.hint ?? '');
      if (outcome.detail !== undefined) writer.text(outcome.detail.toWellFormed());
      return;
    case 'result':
      writePosition(writer, outcome.position);
      return writeResult(writer, outcome.result);
    case 'unknown':
      return;
  }
}

function readOutcome(reader: AbiReader): Outcome {
  const kind = oneOf(OUTCOMES, reader);
  switch (kind) {
    case 'committed':
      return { kind, position: readPosition(reader) };
    case 'values':
      return { kind, position: readPosition(reader), values: reader.list(() => reader.bytes()) };
    case 'result':
      return { kind, position: readPosition(reader), result: readResult(reader) };
    case 'rejected':
    case 'explained': {
      const reason = oneOf(REASONS, reader);
      const retryable = reader.flag();
      const hint = reader.text();
      const rejected = { kind: 'rejected', reason, retryable, hint: hint === '' ? null : hint } as const;
      return kind === 'rejected' ? rejected : { ...rejected, detail: reader.text() };
    }
    case 'unknown':
      return { kind };
  }
}

function writeMisbehaviour(writer: AbiWriter, report: Misbehaviour): void {
  writer.text(report.culprit);
  writer.text(report.kind);
  writer.flag(report.provable);
  writer.bytes(report.proof);
}

function readMisbehaviour(reader: AbiReader): Misbehaviour {
  return { culprit: reader.text(), kind: reader.text(), provable: reader.flag(), proof: reader.bytes() };
}
