/** @file Reads the current keys and the leases from etcd's database. */
import { BoltReader, FormatError, type BoltSource, type StoredEntry } from './bolt-reader.ts';
import type { KeyLocations } from './key-locations.ts';
import { KeySet } from './key-set.ts';
import {
  COMPACTION_KEYS,
  decodeKey,
  decodeLease,
  decodeRevision,
  isTombstone,
  type EtcdKey,
  type EtcdLease,
} from './records.ts';

/** The buckets of etcd 3.4 to 3.6. */
export const BUCKETS = [
  'alarm',
  'auth',
  'authRoles',
  'authUsers',
  'cluster',
  'key',
  'lease',
  'members',
  'members_removed',
  'meta',
] as const;

/** Everything in a database except its keys. */
export interface EtcdOverview {
  /** The revision at which etcd would start. */
  readonly revision: number;
  /** The Raft term and index of the last applied entry, or 0 if they are not recorded. */
  readonly term: number;
  readonly index: number;
  readonly leases: readonly EtcdLease[];
  readonly isAuthEnabled: boolean;
  readonly users: number;
  readonly roles: number;
  readonly members: number;
  readonly alarms: number;
  readonly unknownBuckets: readonly Uint8Array[];
  readonly lacksMetaPage: boolean;
}

/**
 * Reads everything in a database except its keys.
 * @throws FormatError
 */
export function readOverview(source: BoltSource): EtcdOverview {
  const { reader, known, unknownBuckets } = openDatabase(source);
  const entriesOf = (name: BucketName): IteratorObject<StoredEntry> => {
    const bucket = known.get(name);
    return bucket === undefined ? [].values() : reader.entries(bucket);
  };
  const count = (name: BucketName): number => entriesOf(name).reduce((sum) => sum + 1, 0);
  const meta = new Map(entriesOf('meta').map(({ key, value }) => [key.toString('latin1'), value]));
  // Older versions of etcd store no term, and etcd itself reads a missing counter as 0.
  const counter = (name: string): number => {
    const value = meta.get(name);
    return value?.length === 8 ? Math.min(Number(value.readBigUInt64BE()), Number.MAX_SAFE_INTEGER) : 0;
  };
  // A compaction removes the record of the last revision if that was a deletion, even before it has finished.
  const [last] = entriesOf('key');
  const revisions = [last?.key, ...COMPACTION_KEYS.map((name) => meta.get(name))].filter((one) => one !== undefined);
  return {
    revision: Math.max(1, ...revisions.map(decodeRevision)),
    term: counter('term'),
    index: counter('consistent_index'),
    leases: entriesOf('lease').map(decodeLease).toArray(),
    isAuthEnabled: entriesOf('auth').some(({ key, value }) => key.toString() === 'authEnabled' && value[0] === 1),
    users: count('authUsers'),
    roles: count('authRoles'),
    members: count('members'),
    alarms: count('alarm'),
    unknownBuckets,
    lacksMetaPage: reader.lacksMetaPage,
  };
}

/**
 * One pass over the bucket `key`. It runs from the last revision to the first, so the first record that it finds of a
 * key is the current one.
 */
export class KeyScan {
  /** The number of overwritten values and of deletions so far. */
  history = 0;
  readonly #seen = new KeySet();
  readonly #locations: KeyLocations | null;

  /** @param locations Receives the keys that the scan yields. */
  constructor(locations: KeyLocations | null = null) {
    this.#locations = locations;
  }

  /**
   * Yields each key that exists at the last revision, and null for each other record, so that the caller can pause.
   * @throws FormatError
   */
  *read(source: BoltSource): Generator<EtcdKey | null> {
    const { reader, keys } = openDatabase(source);
    for (const record of reader.entries(keys)) yield this.#current(record);
  }

  #current({ key: revisionKey, value, isBucket, position }: StoredEntry): EtcdKey | null {
    const revision = decodeRevision(revisionKey);
    if (isBucket === true) throw new FormatError(`has a damaged key at revision ${revision}`);
    // `etcdutl snapshot restore --bump-revision` leaves an empty record.
    if (value.length === 0) return null;
    const entry = decodeKey(value);
    if (!this.#seen.add(entry.key) || isTombstone(revisionKey)) {
      this.history++;
      return null;
    }
    const { createRevision, modRevision, version } = entry;
    if (modRevision !== revision || createRevision < 1 || createRevision > revision || version < 1)
      throw new FormatError(`has a damaged key at revision ${revision}`);
    this.#locations?.add(entry.key, position, value);
    return entry;
  }
}

type BucketName = (typeof BUCKETS)[number];

interface OpenDatabase {
  readonly reader: BoltReader;
  readonly keys: StoredEntry;
  readonly known: ReadonlyMap<BucketName, StoredEntry>;
  readonly unknownBuckets: readonly Uint8Array[];
}

function openDatabase(source: BoltSource): OpenDatabase {
  const reader = new BoltReader(source);
  const known = new Map<BucketName, StoredEntry>();
  const unknownBuckets: Uint8Array[] = [];
  for (const bucket of reader.buckets()) {
    const text = bucket.key.toString('latin1');
    const name = BUCKETS.find((one) => one === text);
    if (name === undefined) unknownBuckets.push(Uint8Array.from(bucket.key));
    else known.set(name, bucket);
  }
  const keys = known.get('key');
  if (keys === undefined) throw new FormatError('has no bucket "key", so it is damaged or not a database of etcd');
  return { reader, keys, known, unknownBuckets: unknownBuckets.reverse() };
}
