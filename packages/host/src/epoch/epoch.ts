import { canonicalJsonBytes, codes, HyperSyncError, LIMITS, parseJson, type JsonValue } from '@hypersync/base';
import {
  BorderReader,
  BorderWriter,
  encodeEntries,
  readEntries,
  type KeyedValues,
  type NodeId,
} from '@hypersync/interface';
import type { PlainConfig } from '../plugins/config.ts';
import { readConvictions, writeConvictions, type Convicted } from './convictions.ts';

/** Who takes part, and how the others reach and recognise them. */
export interface ClusterMember {
  readonly id: NodeId;
  /** `host:port` for members whose own configuration does not say how to reach it; empty in a founding epoch. */
  readonly address: string;
  readonly weight: number;
  /** Ed25519, raw, 64 hex digits: what its signed messages are checked with. Empty where no mechanism of the cluster signs. */
  readonly publicKey: string;
}

/** The reign of one mechanism in a cluster. The same on every member, byte by byte. */
export interface Epoch {
  /** Counted from 1. */
  readonly number: number;
  readonly mechanism: string;
  /** Every key, defaults included: members may run plugin versions with other defaults. */
  readonly config: PlainConfig;
  /** Sorted by id. */
  readonly members: readonly ClusterMember[];
}

/**
 * What an epoch takes over. `application`: the state machine's snapshot, from total order to total order. `own`: the sealed
 * state of the same mechanism. `keyed`: values by key, between any others. `awaited`: members may have ended with different
 * states, and the epoch's first decisions say which counts.
 */
export type Carried =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'awaited' }
  | { readonly kind: 'application'; readonly snapshot: Uint8Array }
  | { readonly kind: 'own'; readonly state: Uint8Array }
  | { readonly kind: 'keyed'; readonly entries: readonly KeyedValues[] };

/** All that a member must have durable to take part in an epoch from its first moment. */
export interface Beginning {
  readonly epoch: Epoch;
  readonly carried: Carried;
  /** Of all epochs before, oldest first: their logs, where the evidence was, are dropped. Default: none. */
  readonly convictions?: readonly Convicted[] | undefined;
}

/** A beginning, and what only this member brings to it. */
export interface Entrance {
  readonly beginning: Beginning;
  /** How the epoch before ended here, where that may differ from the others: offered to them all. Null: nothing to offer. */
  readonly offer: readonly KeyedValues[] | null;
}

const KINDS = ['nothing', 'application', 'own', 'keyed', 'awaited'] as const;

export function encodeEpoch(epoch: Epoch): Uint8Array {
  return canonicalJsonBytes(epoch as unknown as JsonValue);
}

/** For bytes that a member of the cluster encoded; where from, for the error (HS-2050). */
export function decodeEpoch(bytes: Uint8Array, source: string): Epoch {
  const value = parseJson(bytes, { maxBytes: LIMITS.epochBytes, maxDepth: 6, source });
  if (isEpoch(value)) return value;
  throw new HyperSyncError(codes.invalidEpoch, `${source} describes no epoch.`);
}

function isEpoch(value: unknown): value is Epoch {
  if (!isRecord(value) || !isCount(value['number']) || typeof value['mechanism'] !== 'string') return false;
  const { config, members } = value;
  if (!isRecord(config) || !Object.values(config).every(isPlain)) return false;
  return Array.isArray(members) && members.every(isClusterMember) && areSorted(members);
}

function isClusterMember(value: unknown): value is ClusterMember {
  if (!isRecord(value) || !isCount(value['weight'])) return false;
  return [value['id'], value['address'], value['publicKey']].every((text) => typeof text === 'string');
}

/** By id, each once. */
const areSorted = (members: readonly ClusterMember[]): boolean =>
  members.every(({ id }, i) => i === 0 || members[i - 1]!.id < id);

const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) > 0;
const isPlain = (value: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof value);

export function encodeBeginning({ epoch, carried, convictions = [] }: Beginning): Uint8Array {
  const writer = new BorderWriter(Number.MAX_SAFE_INTEGER, 64 * 1024);
  writer.bytes(encodeEpoch(epoch));
  writer.byte(KINDS.indexOf(carried.kind));
  if (carried.kind === 'application') writer.bytes(carried.snapshot);
  if (carried.kind === 'own') writer.bytes(carried.state);
  if (carried.kind === 'keyed') encodeEntries(writer, carried.entries);
  if (convictions.length > 0) writeConvictions(writer, convictions);
  return writer.written().slice();
}

export function decodeBeginning(bytes: Uint8Array, source: string): Beginning {
  try {
    const reader = new BorderReader(bytes, true);
    const epoch = decodeEpoch(reader.bytes(), source);
    const carried = readCarried(reader, KINDS[reader.byte()]);
    const convictions = reader.atEnd ? undefined : readConvictions(reader);
    reader.end();
    return { epoch, carried, convictions };
  } catch (cause) {
    throw new HyperSyncError(codes.invalidEpoch, `${source} is no beginning of an epoch.`, { cause });
  }
}

function readCarried(reader: BorderReader, kind: Carried['kind'] | undefined): Carried {
  switch (kind) {
    case 'nothing':
    case 'awaited':
      return { kind };
    case 'application':
      return { kind, snapshot: reader.bytes() };
    case 'own':
      return { kind, state: reader.bytes() };
    case 'keyed':
      return { kind, entries: readEntries(reader) };
    case undefined:
      throw new RangeError('an unknown kind of inheritance');
  }
}
