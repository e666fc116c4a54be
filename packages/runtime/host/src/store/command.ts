/**
 * @file The encoding of store commands in the log: `MARK`, the index of the type in `TYPES`, the fields, and from
 * feature version 3 on the actor, if there is one.
 */
import { AbiReader, AbiWriter } from '@hypersync/interface';
import {
  checkStoreRequest,
  COMPARISON_OPERATORS,
  COMPARISON_TARGETS,
  type Comparison,
  type KeyRange,
  type KeyRequest,
  type LeaseActor,
  type RangeRequest,
  type StoreCommand,
} from '@hypersync/kv-model';
import { pooledCopy } from '../primitives/buffer-memory.ts';
import { readAgeReport, writeAgeReport, type AgeReport } from './lease-ages.ts';
import { readUptimeReport, writeUptimeReport, type UptimeReport } from './uptime-reports.ts';

/** A command that only a node proposes. */
export type InternalCommand =
  /** The proposer's vote that these leases have expired, unless their `renewals` have changed since. */
  | { readonly type: 'expire'; readonly leases: readonly { readonly id: number; readonly renewals: number }[] }
  /** Advances a merge or the cleaning of the log. */
  | { readonly type: 'maintain' }
  /** The proposer's observation of the members' uptime, for governance. */
  | ({ readonly type: 'uptime' } & UptimeReport)
  /** The proposer's measurement of the leases' ages. It needs feature version 3. */
  | { readonly type: 'lease-ages'; readonly report: AgeReport };

export type Command = (StoreCommand | InternalCommand) & { readonly actor?: LeaseActor | undefined };

/** It is invalid UTF-8, differs from the marks of `encodeWrite`, and is unlikely to be proposed by accident. */
const MARK = Uint8Array.of(0xfa, 0x68, 0x73, 0x6b, 0x76, 0x02);

const TYPES = [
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
] as const;

export function isInternal(command: Command): command is InternalCommand {
  const { type } = command;
  return type === 'expire' || type === 'maintain' || type === 'uptime' || type === 'lease-ages';
}

/** Returns the lowest feature version whose log may have a command. */
export function featureVersionFor({ type, actor }: Command): number {
  return type === 'lease-ages' || actor !== undefined ? 3 : 2;
}

export function isCommand(bytes: Uint8Array): boolean {
  return bytes[0] === MARK[0] && MARK.every((byte, i) => bytes[i] === byte);
}

export function isRestoreChunk(bytes: Uint8Array): boolean {
  return isCommand(bytes) && TYPES[bytes[MARK.length] ?? 0] === 'restore-chunk';
}

const scratch = new AbiWriter(Number.MAX_SAFE_INTEGER);

/** A small result is in the Node.js buffer pool, so copy it before keeping it for long. */
export function encodeCommand(command: Command): Uint8Array {
  scratch.reset();
  scratch.raw(MARK);
  write(scratch, command);
  if (command.actor !== undefined) writeActor(scratch, command.actor);
  return pooledCopy(scratch.written());
}

/** Decodes a value for which `isCommand` holds, into views. Returns null unless it is a valid command. */
export function decodeCommand(bytes: Uint8Array): Command | null {
  try {
    const reader = new AbiReader(bytes.subarray(MARK.length), false);
    const command = read(reader, 0);
    const actor = reader.atEnd ? undefined : readActor(reader);
    reader.end();
    if (command.type === 'range') return null;
    if (!isInternal(command)) checkStoreRequest(command);
    return actor === undefined ? command : { ...command, actor };
  } catch {
    return null;
  }
}

function write(writer: AbiWriter, command: Command | RangeRequest): void {
  const numbers = (...all: readonly (number | boolean | undefined)[]): void =>
    all.forEach((number) => writer.uint(Number(number ?? 0)));
  writer.byte(TYPES.indexOf(command.type));
  switch (command.type) {
    case 'range':
      writeRange(writer, command);
      return numbers(command.revision, command.limit, command.keysOnly);
    case 'put':
      writer.bytes(command.key);
      writeOptional(writer, command.value);
      return numbers(command.lease === 'keep', command.lease === 'keep' ? 0 : command.lease, command.previous);
    case 'delete':
      writeRange(writer, command);
      return numbers(command.limit, command.previous);
    case 'txn':
      writer.list(command.compare, (comparison) => writeComparison(writer, comparison));
      for (const branch of [command.success, command.failure]) writer.list(branch, (one) => write(writer, one));
      return;
    case 'grant':
      return numbers(command.lease, command.ttlSeconds, command.holdsHistory);
    case 'keep-alive':
    case 'revoke':
      return numbers(command.lease);
    case 'compact':
      return numbers(command.revision);
    case 'restore-begin':
      return numbers(command.id, command.exact, command.revision);
    case 'restore-chunk':
      numbers(command.id, command.offset);
      return writer.bytes(command.bytes);
    case 'restore-commit':
      return numbers(command.id, command.length);
    case 'expire':
      return writer.list(command.leases, ({ id, renewals }) => numbers(id, renewals));
    case 'uptime':
      return writeUptimeReport(writer, command);
    case 'lease-ages':
      return writeAgeReport(writer, command.report);
    case 'maintain':
  }
}

/** Deeper than any valid transaction. The limit keeps the outcome independent of the size of the stack. */
const MAX_DEPTH = 256;

function read(reader: AbiReader, depth: number): Command | RangeRequest {
  const type = TYPES[reader.byte()];
  if (type === undefined || depth > MAX_DEPTH) throw new RangeError('invalid command');
  switch (type) {
    case 'range':
      return { type, ...readRange(reader), revision: reader.uint(), limit: reader.uint(), keysOnly: reader.flag() };
    case 'put': {
      const [key, value, keeps, lease] = [reader.bytes(), readOptional(reader), reader.flag(), reader.uint()];
      return { type, key, value, lease: keeps ? 'keep' : lease, previous: reader.flag() };
    }
    case 'delete':
      return { type, ...readRange(reader), limit: reader.uint() || undefined, previous: reader.flag() };
    case 'txn': {
      // `checkStoreRequest` refuses the other types.
      const branch = (): KeyRequest[] => reader.list(() => read(reader, depth + 1) as KeyRequest);
      return { type, compare: reader.list(() => readComparison(reader)), success: branch(), failure: branch() };
    }
    case 'grant':
      return { type, lease: reader.uint(), ttlSeconds: reader.uint(), holdsHistory: reader.flag() };
    case 'keep-alive':
    case 'revoke':
      return { type, lease: reader.uint() };
    case 'compact':
      return { type, revision: reader.uint() };
    case 'restore-begin':
      return { type, id: reader.uint(), exact: reader.flag(), revision: reader.uint() };
    case 'restore-chunk':
      return { type, id: reader.uint(), offset: reader.uint(), bytes: reader.bytes() };
    case 'restore-commit':
      return { type, id: reader.uint(), length: reader.uint() };
    case 'expire':
      return { type, leases: reader.list(() => ({ id: reader.uint(), renewals: reader.uint() })) };
    case 'uptime':
      return { type, ...readUptimeReport(reader) };
    case 'lease-ages':
      return { type, report: readAgeReport(reader) };
    case 'maintain':
      return { type };
  }
}

function writeActor(writer: AbiWriter, { owner, deletable }: LeaseActor): void {
  writer.text(owner);
  writer.flag(deletable !== undefined);
  if (deletable !== undefined) writer.list(deletable, (range) => writeRange(writer, range));
}

function readActor(reader: AbiReader): LeaseActor {
  return { owner: reader.text(), deletable: reader.flag() ? reader.list(() => readRange(reader)) : undefined };
}

function writeComparison(writer: AbiWriter, comparison: Comparison): void {
  writeRange(writer, comparison);
  writer.byte(COMPARISON_OPERATORS.indexOf(comparison.operator));
  writer.byte(COMPARISON_TARGETS.indexOf(comparison.target));
  if (comparison.target === 'value') writer.bytes(comparison.operand);
  else writer.uint(comparison.operand);
}

function readComparison(reader: AbiReader): Comparison {
  const [range, operator, target] = [
    readRange(reader),
    COMPARISON_OPERATORS[reader.byte()],
    COMPARISON_TARGETS[reader.byte()],
  ];
  if (operator === undefined || target === undefined) throw new RangeError('invalid comparison');
  return target === 'value'
    ? { ...range, operator, target, operand: reader.bytes() }
    : { ...range, operator, target, operand: reader.uint() };
}

function writeRange(writer: AbiWriter, { key, end }: KeyRange): void {
  writer.bytes(key);
  writeOptional(writer, end);
}

const readRange = (reader: AbiReader): KeyRange => ({ key: reader.bytes(), end: readOptional(reader) });

function writeOptional(writer: AbiWriter, bytes: Uint8Array | undefined): void {
  writer.flag(bytes !== undefined);
  if (bytes !== undefined) writer.bytes(bytes);
}

const readOptional = (reader: AbiReader): Uint8Array | undefined => (reader.flag() ? reader.bytes() : undefined);
