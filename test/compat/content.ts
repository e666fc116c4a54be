/** @file What the generator writes into the fixtures and the tests expect back. Stored fixtures depend on it. */
import type { Release } from './releases.ts';

export type Entries = ReadonlyMap<string, string>;

export interface StoredCluster {
  /** Its directory in the archive. */
  readonly name: string;
  readonly mechanism: string;
  readonly size: number;
  readonly featureVersion: number;
  /** The single value of a mechanism that has no keys. */
  readonly value?: string;
}

const TOTAL_ORDER = { 'proof-of-stake': 4, raft: 3, paxos: 3, 'simple-bft': 4, pbft: 4, tendermint: 4, hotstuff: 4 };
const OTHERS = [
  { mechanism: 'vector-clock', size: 3 },
  { mechanism: 'crdt', size: 3 },
  { mechanism: 'merkle-tree', size: 3 },
  { mechanism: 'quorum', size: 3 },
  { mechanism: 'gossip', size: 3, value: 'a rumor' },
  { mechanism: 'geometric-consensus', size: 5, value: '[0.5, 2]' },
  { mechanism: 'riemannian-barycenter', size: 4, value: '[0, 0, 1]' },
];

/** Every mechanism at the release's newest feature version, and Raft and PBFT at each earlier one as well. */
export function storedClusters(release: Release): readonly StoredCluster[] {
  const ordered = Object.entries(TOTAL_ORDER).map(([mechanism, size]) => ({ mechanism, size }));
  const unraised = ordered.filter(({ mechanism }) => ['raft', 'pbft'].includes(mechanism));
  const earlier = Array.from({ length: release.featureVersion - 1 }, (_, i) => i + 1);
  return [
    ...[...ordered, ...OTHERS].map((one) => ({ ...one, featureVersion: release.featureVersion })),
    ...earlier.flatMap((featureVersion) => unraised.map((one) => ({ ...one, featureVersion }))),
  ].map((one) => ({ ...one, name: `${one.mechanism}-v${one.featureVersion}` }));
}

/** Whether the store of the cluster with this name in the `clusters` archive has revisions. */
export function hasRevisions(name: string): boolean {
  return !name.endsWith('-v1') && !OTHERS.some(({ mechanism }) => name.startsWith(`${mechanism}-v`));
}

export function entries(prefix: string, count: number, length = 0): Entries {
  return new Map(Array.from({ length: count }, (_, i) => [`${prefix}/${i}`, `värde ${i}`.padEnd(length)]));
}

export const SMALL_ENTRIES = entries('before', 20);
export const LARGE_ENTRIES = entries('large', 16, 100_000);
/** A key with two versions, and a key on a lease. */
export const VERSIONED_KEY = 'config/mode';
export const LEASED_KEY = 'services/web';
export const LEASE_SECONDS = 86_400;

export const KEPT_SUBJECT = ['alice@example.com', 'billing', 'address'] as const;
export const ERASED_SUBJECT = ['bob@example.com', 'billing', 'address'] as const;
export const PERSONAL_VALUE = '12 Harbour Road';

export const FORGE_SEAL = 'a-throwaway-seal-for-the-compatibility-fixtures';
export const AGENTS = [
  { id: 'worker-1', capabilities: ['resize'], groups: ['workers'] },
  { id: 'worker-2', capabilities: ['crop', 'resize'], groups: [] },
];

/** What the cluster named `secured` holds. All of it needs feature version 3. */
export const SECURED = {
  /** These two keys are on leases of the tenant and of the administrator. */
  tenantKey: 'tenants/acme/session',
  adminKey: 'services/admin',
  /** A lock whose holder has lost its lease, but not its claim. */
  lock: 'locks/invoices',
  /** A value that spans several log entries, on a lease with a 64-bit ID. */
  wide: { key: 'wide', value: 'x'.repeat(1_500_000), lease: 2n ** 63n - 1n },
  /** A write with an idempotency key, which a later write has replaced. */
  retried: { key: 'retried', value: 'earlier' },
  txnOperations: 200,
} as const;

/** The second release of the vendor in the `rollout` archive. */
export const ROLLOUT = {
  name: '2020.1',
  notes: 'Gossip is faster.',
  gossip: '1.1.0',
  percent: 25,
  coreNodes: 7,
} as const;

export const ENVIRONMENT = 'production';
export const CONTAINER = { image: 'local/app:1', env: { TOKEN: 'a secret' }, restart: 'on-failure' } as const;

/** The versions of gossip and the releases of the vendor in the `lines` archive. */
export const LINES = {
  step: { name: '2020.2', gossip: '1.1.0' },
  hotfix: { name: '2020.0.1', gossip: '1.0.99' },
  newest: { name: '2020.3', gossip: '1.2.0' },
} as const;

/** The clusters of the `operations` archive, by mechanism, with their sizes. Each has a backup. */
export const WITHOUT_TOTAL_ORDER = {
  crdt: 3,
  'vector-clock': 3,
  'merkle-tree': 3,
  quorum: 3,
  gossip: 3,
  'riemannian-barycenter': 4,
} as const;

/** A key that is deleted while a member is away, and one that the others write meanwhile. */
export const DELETED_KEY = 'deleted';
export const MISSED_KEY = 'missed';
export const CRDT_OBJECTS = {
  visits: { type: 'pn-counter', value: 3 },
  starts: { type: 'g-counter', value: 2 },
  tags: { type: 'or-set', value: ['red'] },
  profile: { type: 'or-map', value: { name: 'Åsa' } },
  mode: { type: 'mv-register', value: 'fast' },
  steps: { type: 'list', value: ['wash', 'dry'] },
  note: { type: 'text', value: 'Hello' },
} as const;
export const SIBLINGS = { key: 'basket', values: ['eggs', 'milk'] } as const;
export const EVENTS = ['first', 'second', 'third'] as const;
export const READING = [0, 0, 1] as const;
export const MOVED_ADDRESS = 'moved.invalid:7000';
export const BACKUP_BUCKET = 's3://backups/shop';

/** What the cluster named `chosen` holds. All of it needs feature version 5. */
export const CHOSEN = {
  config: { electionTimeoutMs: 3000 },
  /** Keys on two etcd leases whose IDs map to the same store ID. */
  leases: { first: 2n ** 62n, second: 2n ** 62n + (2n ** 52n - 47n) },
} as const;

/** The mechanisms under which a member acknowledges a write by itself. */
export const COMMIT_LOCALLY = ['crdt', 'vector-clock', 'merkle-tree', 'gossip'];
const GOVERNED = ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake'];

export interface UnraisedCluster extends StoredCluster {
  readonly hasStakes: boolean;
  /** Whether it holds `CRDT_OBJECTS` or `SIBLINGS`, if its mechanism has such values. */
  readonly hasTypes: boolean;
}

/** What the clusters of the `unraised` archive hold, beside `SMALL_ENTRIES`. */
export const UNRAISED = {
  /** Written after the first member was killed. */
  missed: entries('missed', 5),
  /** Written after the second member was killed. Only the mechanisms in `COMMIT_LOCALLY` have acknowledged them. */
  last: entries('last', 3),
  events: ['inherited', 'shared', 'missed', 'last'],
  minimumStake: 500,
  stake: 5000,
} as const;

/**
 * A release below feature version 5 has stored each mechanism with keys or events at its own version. Release 0.5.0,
 * whose client has methods for all types, has stored typed values at each earlier version.
 */
export function unraisedClusters(release: Release): readonly UnraisedCluster[] {
  const hasTypes = release.featureVersion === 5;
  const newest = storedClusters(release).filter(({ featureVersion }) => featureVersion === release.featureVersion);
  const typed = newest.filter(({ mechanism }) => ['crdt', 'vector-clock'].includes(mechanism));
  const clusters = hasTypes
    ? [1, 2, 3, 4].flatMap((featureVersion) => typed.map((one) => ({ ...one, featureVersion })))
    : newest.filter(({ mechanism, value }) => value === undefined || mechanism === 'gossip');
  return clusters.map(({ mechanism, size, featureVersion }) => {
    const hasStakes = featureVersion >= 2 && GOVERNED.includes(mechanism);
    return { name: `${mechanism}-v${featureVersion}`, mechanism, size, featureVersion, hasStakes, hasTypes };
  });
}
