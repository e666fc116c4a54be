import {
  canonicalJsonBytes,
  codes,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  parseJson,
  type JsonValue,
} from '@hypersync/base';
import { KEY_RECORD, type KeyRecord } from '@hypersync/base/key-records';
import { anyText, isObject, list, optional, record } from '@hypersync/base/shape';
import {
  AbiReader,
  AbiWriter,
  encodeEntries,
  readEntries,
  readLineage,
  writeLineage,
  type KeyedValues,
  type Lineage,
  type NodeId,
} from '@hypersync/interface';
import { NEWEST_FEATURE_VERSION } from '@hypersync/sandbox';
import {
  decodeCheckpoint,
  encodeCheckpoint,
  isApplicationRecord,
  STORE_SETTING_RANGES,
  type ApplicationRecord,
  type Checkpoint,
  type StoreSettings,
} from '@hypersync/state';
import type { PlainConfig } from '../plugins/config.ts';
import { readConvictions, writeConvictions, type Convicted } from './convictions.ts';
import {
  isGovernanceRecord,
  readLedger,
  writeLedger,
  type GovernanceLedger,
  type GovernanceRecord,
} from './governance-record.ts';
import { isEpochIdentity, type EpochIdentity } from './identity.ts';
import { packKey, unpackKey } from './packed-keys.ts';
import { isSecurityRecord, type SecurityRecord } from './security-settings.ts';
import { isUpgradePolicy, type UpgradePolicy } from './upgrade-policy.ts';
import { fitsFeatureVersion, hasHistory, hasRevision, namesVersion } from './old-rules.ts';

/** A member of the cluster, with the address and key by which the others reach and authenticate it. */
export interface ClusterMember {
  readonly id: NodeId;
  /** The `host:port` used by nodes that have no address configured for this member. Empty in the bootstrap epoch. */
  readonly address: string;
  /**
   * Present once an operator has changed `address`. That address then takes precedence over the configured addresses.
   */
  readonly hasMoved?: true;
  readonly weight: number;
  /**
   * The raw Ed25519 key that verifies its signed messages, as 64 hex digits. It may be empty unless the mechanism
   * signs.
   */
  readonly publicKey: string;
}

/**
 * The epoch record. An epoch is a period in which a cluster runs one mechanism with one configuration and member list.
 * The record is byte-identical on all members.
 */
export interface Epoch extends EpochIdentity {
  /** The epoch number, starting at 1. */
  readonly number: number;
  readonly mechanism: string;
  /** All settings, including defaults, because members may run plugin versions with different defaults. */
  readonly config: PlainConfig;
  /**
   * The names of the settings that the operator has chosen, sorted. The others follow the vendor's defaults.
   */
  readonly chosen?: readonly string[];
  /** The mechanism's own format; absent for format 1. */
  readonly format?: number;
  /** The members, sorted by ID. */
  readonly members: readonly ClusterMember[];
  /** The cluster feature version. Read it with `featureVersionOf`, because the oldest records lack it. */
  readonly featureVersion?: number;
  /** The settings of the built-in store that differ from the defaults. */
  readonly store?: Partial<StoreSettings>;
  /** Present if the cluster replicates an application's state machine, from feature version 6 on. */
  readonly application?: ApplicationRecord;
  /** Present if governance is enabled. */
  readonly governance?: GovernanceRecord;
  /** Present if unattended upgrades are enabled. */
  readonly unattended?: UpgradePolicy;
  /** Present if the cluster, and not each member's files, decides the security settings. */
  readonly security?: SecurityRecord;
  /** @internal The keys that the issuer has certified. Read them with `keyRecordsOf`. */
  readonly credentials?: readonly KeyRecord[];
}

/** The newest feature version that this runtime supports. New clusters start with it. */
export const FEATURE_VERSION: number = NEWEST_FEATURE_VERSION;

/** The greatest length that a member has reported for its write-ahead log, and the run that reported it. */
export type LogMark = Readonly<{
  run: number;
  records: number;
  /** How many times the member had started, including that run. It is absent or 0 if the member did not report it. */
  start?: number;
  /** How many writes the member had, which is the sum of its version vector. It is absent or 0 if not reported. */
  writes?: number;
}>;

/** The last known log mark of each writer. */
export type WriterMarks = Readonly<Record<string, LogMark>>;

/**
 * The state that an epoch takes over from its predecessor.
 *
 * - `nothing`: no state.
 * - `awaited`: members may have ended with different states. They propose them, and the first decisions select one.
 * - `application`: the state machine's snapshot, between two total-order mechanisms.
 * - `checkpoint`: likewise, but only the descriptor of a state that stays on disk.
 * - `own`: the sealed state of the same mechanism.
 * - `keyed`: key-value entries, between any other pair.
 * - `continued`: each member keeps its own storage. The marks let a new member recognize an old copy of another.
 */
export type TransferredState =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'awaited' }
  | { readonly kind: 'application'; readonly snapshot: Uint8Array }
  | { readonly kind: 'checkpoint'; readonly checkpoint: Checkpoint }
  | { readonly kind: 'own'; readonly state: Uint8Array }
  | { readonly kind: 'keyed'; readonly entries: readonly KeyedValues[] }
  | { readonly kind: 'continued'; readonly lineage: Lineage; readonly marks: WriterMarks };

/**
 * An epoch's record and initial state: everything that a member must store durably before it takes part. The released
 * names in files and certificates call it the epoch's "beginning".
 */
export interface Genesis {
  readonly epoch: Epoch;
  readonly transferred: TransferredState;
  /**
   * The convictions of all earlier epochs, oldest first. They are carried forward because the logs with the evidence
   * are deleted. The default is none.
   */
  readonly convictions?: readonly Convicted[] | undefined;
  /**
   * The revision that the built-in store had when the cluster last left total order. The
   * store continues above it when the cluster returns. The default is 0.
   */
  readonly revision?: number | undefined;
  /** Present exactly if the epoch record has governance settings. */
  readonly ledger?: GovernanceLedger | undefined;
  /** The members and weights of earlier epochs, encoded as in `epoch-history.ts`. */
  readonly history?: readonly Uint8Array[] | undefined;
}

/** The genesis of an epoch, together with this member's own contribution to it. */
export interface EpochEntry {
  readonly genesis: Genesis;
  /**
   * This member's final state of the previous epoch, if members may differ. It is proposed as the initial state. Null
   * if there is nothing to offer.
   */
  readonly offer: readonly KeyedValues[] | null;
}

/** An encoded genesis holds the index of its state's kind, so new kinds go at the end. */
const KINDS = ['nothing', 'application', 'own', 'keyed', 'awaited', 'checkpoint', 'continued'] as const;

/**
 * Encodes an epoch record as canonical JSON. The record is nested beside its version, so
 * that a runtime which knows of no versions refuses it instead of ignoring the new fields.
 */
export function encodeEpoch(record: Epoch): Uint8Array {
  const { featureVersion, credentials, ...rest } = record;
  const epoch = { ...rest, ...(credentials && { credentials: credentials.map(packKey) }) };
  return canonicalJsonBytes((featureVersion === undefined ? epoch : { featureVersion, epoch }) as unknown as JsonValue);
}

/**
 * Decodes and validates an epoch record.
 *
 * @param source Where the bytes came from, for error messages.
 * @throws HS-2050 if the record is invalid.
 * @throws HS-2025 if it has a newer feature version.
 */
export function decodeEpoch(bytes: Uint8Array, source: string): Epoch {
  const value: unknown = parseJson(bytes, { maxBytes: LIMITS.epochBytes, maxDepth: 7, source });
  const { featureVersion, epoch: packed } = isObject(value) ? value : {};
  if (isPositiveInteger(featureVersion) && featureVersion > FEATURE_VERSION)
    throw new HyperSyncError(
      codes.storageFormatTooNew,
      `${source} needs feature version ${featureVersion}, but this runtime supports only up to ${FEATURE_VERSION}.`,
    );
  if (featureVersion === undefined && isEpoch(value) && fitsFeatureVersion(value, 1)) return value;
  if (isPositiveInteger(featureVersion) && namesVersion({ featureVersion })) {
    const epoch = withUnpackedKeys(packed);
    if (isEpoch(epoch) && fitsFeatureVersion(epoch, featureVersion)) return { ...epoch, featureVersion };
  }
  throw new HyperSyncError(codes.invalidEpoch, `${source} does not contain a valid epoch record.`);
}

function withUnpackedKeys(epoch: unknown): unknown {
  if (!isObject(epoch) || !Array.isArray(epoch['credentials'])) return epoch;
  return { ...epoch, credentials: epoch['credentials'].map(unpackKey) };
}

const isPositiveInteger = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) > 0;
const isPlain = (value: unknown): boolean => ['string', 'number', 'boolean'].includes(typeof value);

const isClusterMember = record<ClusterMember>({
  id: anyText,
  address: anyText,
  hasMoved: optional((value) => value === true),
  weight: isPositiveInteger,
  publicKey: anyText,
});

const hasEpochFields = record<Omit<Epoch, keyof EpochIdentity>>({
  number: isPositiveInteger,
  mechanism: anyText,
  config: (config): config is PlainConfig => isObject(config) && Object.values(config).every(isPlain),
  chosen: optional(list(anyText)),
  format: optional(isPositiveInteger),
  members: list(isClusterMember),
  featureVersion: optional(isPositiveInteger),
  store: optional(isStoreSettings),
  application: optional(isApplicationRecord),
  governance: optional(isGovernanceRecord),
  unattended: optional(isUpgradePolicy),
  security: optional(isSecurityRecord),
  credentials: optional(list(KEY_RECORD)),
});

function isEpoch(value: unknown): value is Epoch {
  if (!hasEpochFields(value)) return false;
  const { members, config, chosen = [] } = value;
  return isEpochIdentity(value) && areSorted(members) && chosen.every((name) => Object.hasOwn(config, name));
}

export function isStoreSettings(value: unknown): value is Partial<StoreSettings> {
  const ranges: ReadonlyMap<string, { min: number; max: number }> = new Map(Object.entries(STORE_SETTING_RANGES));
  const isInRange = ([name, number]: [string, unknown]): boolean =>
    isPositiveInteger(number) && ranges.has(name) && number >= ranges.get(name)!.min && number <= ranges.get(name)!.max;
  return isObject(value) && Object.entries(value).every(isInRange);
}

/** Whether the members are sorted by ID, without duplicates. */
const areSorted = (members: readonly ClusterMember[]): boolean =>
  members.every(({ id }, i) => i === 0 || members[i - 1]!.id < id);

/**
 * Encodes a genesis for storage, transfer and hashing: the epoch record as canonical JSON, the index of the state's
 * kind in `KINDS`, the state if that kind has one, the revision and the history unless an old epoch lacks them,
 * the ledger under governance, and the convictions if there are any.
 */
export function encodeGenesis(genesis: Genesis): Uint8Array {
  const { epoch, transferred, convictions = [], revision = 0, history = [], ledger } = genesis;
  // Writes wait while a state is encoded, so it is copied only once.
  const writer = new AbiWriter(
    Number.MAX_SAFE_INTEGER,
    64 * 1024 + (transferred.kind === 'own' ? transferred.state.length : 0),
  );
  writer.bytes(encodeEpoch(epoch));
  writer.byte(KINDS.indexOf(transferred.kind));
  if (transferred.kind === 'application') writer.bytes(transferred.snapshot);
  if (transferred.kind === 'own') writer.bytes(transferred.state);
  if (transferred.kind === 'keyed') encodeEntries(writer, transferred.entries);
  if (transferred.kind === 'checkpoint') writer.bytes(encodeCheckpoint(transferred.checkpoint));
  if (transferred.kind === 'continued') {
    writeLineage(writer, transferred.lineage);
    writeMarks(writer, transferred.marks);
  }
  if (hasRevision(epoch)) writer.uint(revision);
  if (hasHistory(epoch)) writer.list(history, (segment) => writer.bytes(segment));
  if (ledger !== undefined) writeLedger(writer, ledger);
  if (convictions.length > 0) writeConvictions(writer, convictions, epoch);
  return writer.take();
}

/** Decodes a genesis. Throws HS-2025 if its feature version is too new, and HS-2050 if it is invalid. */
export function decodeGenesis(bytes: Uint8Array, source: string): Genesis {
  try {
    const reader = new AbiReader(bytes, true);
    const epoch = decodeEpoch(reader.bytes(), source);
    const transferred = readTransferredState(reader, KINDS[reader.byte()]);
    const revision = hasRevision(epoch) ? { revision: reader.uint() } : {};
    const segments = hasHistory(epoch) ? reader.list(() => reader.bytes()) : [];
    const history = segments.length === 0 ? {} : { history: segments };
    const ledger = epoch.governance === undefined ? {} : { ledger: readLedger(reader) };
    const convictions = reader.atEnd ? undefined : readConvictions(reader, epoch);
    reader.end();
    return { epoch, transferred, convictions, ...revision, ...history, ...ledger };
  } catch (cause) {
    if (isHyperSyncError(cause) && cause.code === codes.storageFormatTooNew) throw cause;
    throw new HyperSyncError(codes.invalidEpoch, `${source} does not contain a valid initial state of an epoch.`, {
      cause,
    });
  }
}

function readTransferredState(reader: AbiReader, kind: TransferredState['kind'] | undefined): TransferredState {
  switch (kind) {
    case 'nothing':
    case 'awaited':
      return { kind };
    case 'application':
      return { kind, snapshot: reader.bytes() };
    case 'checkpoint':
      return { kind, checkpoint: decodeCheckpoint(reader.bytes()) };
    case 'own':
      return { kind, state: reader.bytes() };
    case 'keyed':
      return { kind, entries: readEntries(reader) };
    case 'continued':
      return { kind, lineage: readLineage(reader), marks: readMarks(reader) };
    case undefined:
      throw new RangeError('unknown kind of transferred state');
  }
}

/** The format has no optional fields, so it stores 0 for a count that is unknown. No copy is behind a count of 0. */
function writeMarks(writer: AbiWriter, marks: WriterMarks): void {
  writer.list(Object.entries(marks), ([id, { run, records, start = 0, writes = 0 }]) => {
    writer.text(id);
    for (const count of [run, records, start, writes]) writer.uint(count);
  });
}

function readMarks(reader: AbiReader): WriterMarks {
  const readMark = (): LogMark => ({
    run: reader.uint(),
    records: reader.uint(),
    start: reader.uint(),
    writes: reader.uint(),
  });
  return Object.fromEntries(reader.list(() => [reader.text(), readMark()]));
}
