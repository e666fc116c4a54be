/**
 * @file The encoding of store commands in the log: `MARK`, the index of the type in `TYPES`, the fields, and from
 * feature version 3 on the actor, if there is one.
 */
import { pooledCopy } from '@hypersync/base/buffer-memory';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import {
  checkStoreRequest,
  COMPARISON_OPERATORS,
  COMPARISON_TARGETS,
  hasFeature,
  highestLimitsAt,
  type Comparison,
  type Feature,
  type KeyRange,
  type KeyRequest,
  type LeaseActor,
  type RangeRequest,
  type StoreCommand,
} from '@hypersync/kv-model';
import { MAX_PARTS } from './command-parts.ts';
import type { Locator } from '../model/record.ts';
import { readAgeReport, writeAgeReport, type AgeReport } from '../leases/lease-ages.ts';
import { readUptimeReport, writeUptimeReport, type UptimeReport } from '../leases/uptime-reports.ts';

/** A command that only a node proposes. */
export type InternalCommand =
  /** The proposer's vote that these leases have expired, unless their `renewals` have changed since. */
  | { readonly type: 'expire'; readonly leases: readonly { readonly id: number; readonly renewals: number }[] }
  /** Renews each of these leases that exists and that the actor may see. It needs feature version 4. */
  | { readonly type: 'renew'; readonly leases: readonly number[] }
  /** Advances a merge or the cleaning of the log. */
  | { readonly type: 'maintain' }
  /** Makes every member take a checkpoint. It needs feature version 4. */
  | { readonly type: 'checkpoint' }
  /** The proposer's observation of the members' uptime, for governance. */
  | ({ readonly type: 'uptime' } & UptimeReport)
  /** The proposer's measurement of the leases' ages. It needs feature version 3. */
  | { readonly type: 'lease-ages'; readonly report: AgeReport }
  /** A part of a command that is too large for one proposal. It needs feature version 3. */
  | { readonly type: 'part'; readonly bytes: Uint8Array }
  /** Carries out the put, delete or transaction that these parts encode. `digest` is its SHA-256. */
  | { readonly type: 'join'; readonly parts: readonly Locator[]; readonly digest: Uint8Array };

/** Any command in the log, with the client on whose behalf it was proposed. */
export type Command = (StoreCommand | InternalCommand) & { readonly actor?: LeaseActor | undefined };

/**
 * The prefix of every command. It is invalid UTF-8, differs from the marks of `encodeWrite`, and is unlikely to be
 * proposed by accident.
 */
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

const INTERNAL_TYPES: ReadonlySet<string> = new Set([
  'expire',
  'maintain',
  'uptime',
  'lease-ages',
  'part',
  'join',
  'checkpoint',
  'renew',
]);
const REQUIRED_FEATURES: Readonly<Partial<Record<(typeof TYPES)[number], Feature>>> = {
  'lease-ages': 'durableLeaseTime',
  part: 'etcdLimits',
  join: 'etcdLimits',
  'wide-grant': 'wideLeases',
  claim: 'lockClaims',
  release: 'lockClaims',
  checkpoint: 'prefetch',
  'skip-revisions': 'skippedRevisions',
  renew: 'batchedRenewals',
};

/** The most leases of one `renew`, which is applied without a pause. */
export const MAX_RENEWALS = 1024;

/** Takes the place of the target of a comparison that has a wide operand. */
const WIDE_LEASE_TARGET = COMPARISON_TARGETS.length;

/** Whether a command is one that only a node proposes. */
export function isInternal(command: Command): command is InternalCommand {
  return INTERNAL_TYPES.has(command.type);
}

/** Whether the log may have a command of this type and actor at a feature version. */
function isAllowedAt(featureVersion: number, command: Command): boolean {
  if (command.actor !== undefined && !hasFeature(featureVersion, 'leaseOwners')) return false;
  if (command.type === 'grant' && command.wideLease === String(command.lease))
    return hasFeature(featureVersion, 'alternativeStoreIds');
  return hasFeature(featureVersion, REQUIRED_FEATURES[encodedType(command)] ?? 'revisionedStore');
}

function encodedType(command: Command | RangeRequest): (typeof TYPES)[number] {
  if (command.type === 'grant' && command.wideLease !== undefined) return 'wide-grant';
  if (command.type === 'keep-alive' && command.claim !== undefined) return 'claim';
  if (command.type === 'revoke' && command.holderStopped === true) return 'release';
  return command.type;
}

/** Whether a decided value starts like a store command. */
export function isCommand(bytes: Uint8Array): boolean {
  for (let i = 0; i < MARK.length; i++) if (bytes[i] !== MARK[i]) return false;
  return true;
}

/** Whether a command holds a slice of a restore or of a larger command. */
export function isSlice(bytes: Uint8Array): boolean {
  const type = isCommand(bytes) ? TYPES[bytes[MARK.length] ?? 0] : undefined;
  return type === 'restore-chunk' || type === 'part';
}

const scratch = new AbiWriter(Number.MAX_SAFE_INTEGER);

/** Encodes a command. A small result is in the Node.js buffer pool, so copy it before keeping it for long. */
export function encodeCommand(command: Command): Uint8Array {
  scratch.reset();
  scratch.raw(MARK);
  write(scratch, command);
  if (command.actor !== undefined) writeActor(scratch, command.actor);
  return pooledCopy(scratch.written());
}

/**
 * Decodes a value for which `isCommand` holds. Keys and values are views of `bytes`. Returns null unless the value is a
 * valid command at the feature version.
 */
export function decodeCommand(bytes: Uint8Array, featureVersion = Number.POSITIVE_INFINITY): Command | null {
  try {
    const reader = new AbiReader(bytes.subarray(MARK.length), false);
    const command = read(reader, 0);
    const actor = reader.atEnd ? undefined : readActor(reader);
    reader.end();
    if (command.type === 'range') return null;
    if (!isInternal(command)) checkStoreRequest(command, highestLimitsAt(featureVersion));
    const decoded = actor === undefined ? command : { ...command, actor };
    return isAllowedAt(featureVersion, decoded) ? decoded : null;
  } catch {
    // Decoding and checking depend only on the bytes, so every member refuses the same commands.
    return null;
  }
}

function write(writer: AbiWriter, command: Command | RangeRequest): void {
  const numbers = (...all: readonly (number | boolean | undefined)[]): void =>
    all.forEach((number) => writer.uint(Number(number ?? 0)));
  writer.byte(TYPES.indexOf(encodedType(command)));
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
      for (const branch of [command.success, command.failure]) writer.list(branch, (one) => write(writer, one));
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
    case 'expire':
      return writer.list(command.leases, ({ id, renewals }) => numbers(id, renewals));
    case 'renew':
      return writer.list(command.leases, (lease) => writer.uint(lease));
    case 'uptime':
      return writeUptimeReport(writer, command);
    case 'lease-ages':
      return writeAgeReport(writer, command.report);
    case 'part':
      return writer.bytes(command.bytes);
    case 'join':
      writer.list(command.parts, (locator) => writer.uint(locator));
      return writer.bytes(command.digest);
    case 'checkpoint':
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
      const branch = (): KeyRequest[] => reader.list(() => read(reader, depth + 1) as KeyRequest);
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
    case 'expire':
      return { type, leases: reader.list(() => ({ id: reader.uint(), renewals: reader.uint() })) };
    case 'uptime':
      return { type, ...readUptimeReport(reader) };
    case 'lease-ages':
      return { type, report: readAgeReport(reader) };
    case 'part':
      return { type, bytes: reader.bytes() };
    case 'join':
      return { type, parts: readNumbers(reader, MAX_PARTS), digest: reader.bytes() };
    case 'renew':
      return { type, leases: readNumbers(reader, MAX_RENEWALS) };
    case 'checkpoint':
    case 'maintain':
      return { type };
  }
}

function readNumbers(reader: AbiReader, most: number): readonly number[] {
  const numbers = reader.list(() => reader.uint());
  if (numbers.length > most) throw new RangeError('the list is too long');
  return numbers;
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
