/**
 * @file The commands in the log: those of clients, which command-codec.ts in kv-model encodes, and those that only a
 * node proposes. From feature version 3 on, the actor follows a command, if there is one.
 */
import { pooledCopy } from '@hypersync/base/buffer-memory';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import {
  checkStoreRequest,
  hasFeature,
  highestLimitsAt,
  type Feature,
  type LeaseActor,
  type RangeRequest,
  type StoreCommand,
} from '@hypersync/kv-model';
import {
  COMMAND_MARK,
  COMMAND_TYPES,
  encodedType,
  isCommand,
  readRange,
  readRequest,
  writeRange,
  writeRequest,
  type CommandType,
} from '@hypersync/kv-model/command-codec';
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
const REQUIRED_FEATURES: Readonly<Partial<Record<CommandType, Feature>>> = {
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

/** Whether a command is one that only a node proposes. */
export function isInternal(command: Command): command is InternalCommand {
  return INTERNAL_TYPES.has(command.type);
}

/** Whether the log may have a command of this type and actor at a feature version. */
function isAllowedAt(featureVersion: number, command: Command): boolean {
  if (command.actor !== undefined && !hasFeature(featureVersion, 'leaseOwners')) return false;
  if (command.type === 'grant' && command.wideLease === String(command.lease))
    return hasFeature(featureVersion, 'alternativeStoreIds');
  return hasFeature(
    featureVersion,
    REQUIRED_FEATURES[isInternal(command) ? command.type : encodedType(command)] ?? 'revisionedStore',
  );
}

export { isCommand };

/** Whether a command holds a slice of a restore or of a larger command. */
export function isSlice(bytes: Uint8Array): boolean {
  const type = isCommand(bytes) ? COMMAND_TYPES[bytes[COMMAND_MARK.length] ?? 0] : undefined;
  return type === 'restore-chunk' || type === 'part';
}

const scratch = new AbiWriter(Number.MAX_SAFE_INTEGER);

/** Encodes a command. A small result is in the Node.js buffer pool, so copy it before keeping it for long. */
export function encodeCommand(command: Command): Uint8Array {
  scratch.reset();
  scratch.raw(COMMAND_MARK);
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
    const reader = new AbiReader(bytes.subarray(COMMAND_MARK.length), false);
    const command = read(reader);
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

function write(writer: AbiWriter, command: Command): void {
  if (!isInternal(command)) return writeRequest(writer, command);
  writer.byte(COMMAND_TYPES.indexOf(command.type));
  switch (command.type) {
    case 'expire':
      return writer.list(command.leases, ({ id, renewals }) => [id, renewals].forEach((number) => writer.uint(number)));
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

function read(reader: AbiReader): Command | RangeRequest {
  const type: string = COMMAND_TYPES[reader.byte()] ?? '';
  switch (type) {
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
    default:
      return readRequest(reader, type);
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
