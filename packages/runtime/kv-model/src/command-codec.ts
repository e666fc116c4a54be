/**
 * @file The encoding of clients' store commands in the log: `COMMAND_MARK`, the index of the type in `COMMAND_TYPES`
 * and the fields. Clients need it too, because members sign the digest of these bytes.
 */
import { AbiReader, AbiWriter } from '@hypersync/interface';
import {
  COMPARISON_OPERATORS,
  COMPARISON_TARGETS,
  type Comparison,
  type KeyRange,
  type KeyRequest,
  type RangeRequest,
  type StoreCommand,
} from './model.ts';

/**
 * The prefix of every command. It is invalid UTF-8, differs from the marks of `encodeWrite`, and is unlikely to be
 * proposed by accident.
 */
export const COMMAND_MARK = Uint8Array.of(0xfa, 0x68, 0x73, 0x6b, 0x76, 0x02);

export const COMMAND_TYPES = [
  'range',
  'put',
  'delete',
  'txn',
  'grant',
  'keep-alive',
  'revoke',
  'compact',
  'restore-begin',
  'restore-chunk',
  'restore-commit',
  'expire',
  'maintain',
  'uptime',
  'lease-ages',
  'part',
  'join',
  // A grant with a wide ID.
  'wide-grant',
  // A renewal with a `claim`.
  'claim',
  // A revocation with `holderStopped`.
  'release',
  'checkpoint',
  'skip-revisions',
  'renew',
] as const;

export type CommandType = (typeof COMMAND_TYPES)[number];

/** Takes the place of the target of a comparison that has a wide operand. */
const WIDE_LEASE_TARGET = COMPARISON_TARGETS.length;

export function encodedType(command: StoreCommand | RangeRequest): CommandType {
  if (command.type === 'grant' && command.wideLease !== undefined) return 'wide-grant';
  if (command.type === 'keep-alive' && command.claim !== undefined) return 'claim';
  if (command.type === 'revoke' && command.holderStopped === true) return 'release';
  return command.type;
}

/** Whether a decided value starts like a store command. */
export function isCommand(bytes: Uint8Array): boolean {
  for (let i = 0; i < COMMAND_MARK.length; i++) if (bytes[i] !== COMMAND_MARK[i]) return false;
  return true;
}

const scratch = new AbiWriter(Number.MAX_SAFE_INTEGER);

/** Encodes a client's command without an actor. The result is valid only until the next call. */
export function viewOfRequest(command: StoreCommand): Uint8Array {
  scratch.reset();
  scratch.raw(COMMAND_MARK);
  writeRequest(scratch, command);
  return scratch.written();
}

/** Reverses `viewOfRequest`. Returns null for any other bytes. */
export function decodeRequest(bytes: Uint8Array): StoreCommand | null {
  if (!isCommand(bytes)) return null;
  try {
    const reader = new AbiReader(bytes.subarray(COMMAND_MARK.length), true);
    const request = readRequest(reader, COMMAND_TYPES[reader.byte()]);
    return reader.atEnd && request.type !== 'range' ? request : null;
  } catch {
    // The reader works on memory alone, so any error means that the bytes are not a command.
    return null;
  }
}

export function writeRequest(writer: AbiWriter, command: StoreCommand | RangeRequest): void {
  const numbers = (...all: readonly (number | boolean | undefined)[]): void =>
    all.forEach((number) => writer.uint(Number(number ?? 0)));
  writer.byte(COMMAND_TYPES.indexOf(encodedType(command)));
  switch (command.type) {
    case 'range':
      writeRange(writer, command);
      return numbers(command.revision, command.limit, command.keysOnly);
    case 'put':
      writer.bytes(command.key);
      writeOptional(writer, command.value);
      writer.flag(command.lease === 'keep');
      writer.uint(command.lease === 'keep' ? 0 : (command.lease ?? 0));
      return writer.uint(Number(command.previous ?? 0));
    case 'delete':
      writeRange(writer, command);
      return numbers(command.limit, command.previous);
    case 'txn':
      writer.list(command.compare, (comparison) => writeComparison(writer, comparison));
      for (const branch of [command.success, command.failure]) writer.list(branch, (one) => writeRequest(writer, one));
      return;
    case 'grant':
      if (command.wideLease !== undefined) writer.text(command.wideLease);
      return numbers(command.lease, command.ttlSeconds, command.holdsHistory);
    case 'keep-alive':
      if (command.claim !== undefined) {
        writer.bytes(command.claim.key);
        numbers(command.claim.fencingToken, command.claim.isHolder);
      }
      return numbers(command.lease);
    case 'revoke':
      return numbers(command.lease);
    case 'compact':
    case 'skip-revisions':
      return numbers(command.revision);
    case 'restore-begin':
      return numbers(command.id, command.exact, command.revision);
    case 'restore-chunk':
      numbers(command.id, command.offset);
      return writer.bytes(command.bytes);
    case 'restore-commit':
      return numbers(command.id, command.length);
  }
}

/** Deeper than any valid transaction. The limit keeps the outcome independent of the size of the stack. */
const MAX_DEPTH = 256;

/**
 * Reads the fields of a client's request.
 * @throws RangeError if they are malformed, or the type is not that of a client's request.
 */
export function readRequest(reader: AbiReader, type: string | undefined, depth = 0): StoreCommand | RangeRequest {
  if (depth > MAX_DEPTH) throw new RangeError('invalid command');
  switch (type) {
    case 'range':
      return { type, ...readRange(reader), revision: reader.uint(), limit: reader.uint(), keysOnly: reader.flag() };
    case 'put': {
      const key = reader.bytes();
      const value = readOptional(reader);
      const keeps = reader.flag();
      const lease = reader.uint();
      return { type, key, value, lease: keeps ? 'keep' : lease, previous: reader.flag() };
    }
    case 'delete':
      return { type, ...readRange(reader), limit: reader.uint() || undefined, previous: reader.flag() };
    case 'txn': {
      // `checkStoreRequest` refuses the other types.
      const branch = (): KeyRequest[] =>
        reader.list(() => readRequest(reader, COMMAND_TYPES[reader.byte()], depth + 1) as KeyRequest);
      return { type, compare: reader.list(() => readComparison(reader)), success: branch(), failure: branch() };
    }
    case 'grant':
    case 'wide-grant': {
      const wide = type === 'wide-grant' && { wideLease: reader.text() };
      return { type: 'grant', ...wide, lease: reader.uint(), ttlSeconds: reader.uint(), holdsHistory: reader.flag() };
    }
    case 'keep-alive':
    case 'revoke':
      return { type, lease: reader.uint() };
    case 'claim': {
      const claim = { key: reader.bytes(), fencingToken: reader.uint(), isHolder: reader.flag() };
      return { type: 'keep-alive', claim, lease: reader.uint() };
    }
    case 'release':
      return { type: 'revoke', lease: reader.uint(), holderStopped: true };
    case 'compact':
    case 'skip-revisions':
      return { type, revision: reader.uint() };
    case 'restore-begin':
      return { type, id: reader.uint(), exact: reader.flag(), revision: reader.uint() };
    case 'restore-chunk':
      return { type, id: reader.uint(), offset: reader.uint(), bytes: reader.bytes() };
    case 'restore-commit':
      return { type, id: reader.uint(), length: reader.uint() };
    case undefined:
    default:
      throw new RangeError('invalid command');
  }
}

function writeComparison(writer: AbiWriter, comparison: Comparison): void {
  writeRange(writer, comparison);
  writer.byte(COMPARISON_OPERATORS.indexOf(comparison.operator));
  if (comparison.target === 'lease' && comparison.wideOperand !== undefined) {
    writer.byte(WIDE_LEASE_TARGET);
    return writer.text(comparison.wideOperand);
  }
  writer.byte(COMPARISON_TARGETS.indexOf(comparison.target));
  if (comparison.target === 'value') writer.bytes(comparison.operand);
  else writer.uint(comparison.operand);
}

function readComparison(reader: AbiReader): Comparison {
  const { key, end } = readRange(reader);
  const operator = COMPARISON_OPERATORS[reader.byte()];
  const targetIndex = reader.byte();
  if (operator !== undefined && targetIndex === WIDE_LEASE_TARGET)
    return { key, end, operator, target: 'lease', operand: 0, wideOperand: reader.text() };
  const target = COMPARISON_TARGETS[targetIndex];
  if (operator === undefined || target === undefined) throw new RangeError('invalid comparison');
  return target === 'value'
    ? { key, end, operator, target, operand: reader.bytes() }
    : { key, end, operator, target, operand: reader.uint() };
}

export function writeRange(writer: AbiWriter, { key, end }: KeyRange): void {
  writer.bytes(key);
  writeOptional(writer, end);
}

export const readRange = (reader: AbiReader): KeyRange => ({ key: reader.bytes(), end: readOptional(reader) });

function writeOptional(writer: AbiWriter, bytes: Uint8Array | undefined): void {
  writer.flag(bytes !== undefined);
  if (bytes !== undefined) writer.bytes(bytes);
}

const readOptional = (reader: AbiReader): Uint8Array | undefined => (reader.flag() ? reader.bytes() : undefined);
