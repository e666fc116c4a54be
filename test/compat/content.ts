/** @file What the generator writes into the fixtures and the tests expect back. Stored fixtures depend on it. */
import { isSince020, type Release } from './releases.ts';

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

/** Every mechanism at the release's newest feature version, and Raft and PBFT at version 1 as well. */
export function storedClusters(release: Release): readonly StoredCluster[] {
  const ordered = Object.entries(TOTAL_ORDER).map(([mechanism, size]) => ({ mechanism, size }));
  const unraised = ordered.filter(({ mechanism }) => isSince020(release) && ['raft', 'pbft'].includes(mechanism));
  return [
    ...[...ordered, ...OTHERS].map((one) => ({ ...one, featureVersion: release.featureVersion })),
    ...unraised.map((one) => ({ ...one, featureVersion: 1 })),
  ].map((one) => ({ ...one, name: `${one.mechanism}-v${one.featureVersion}` }));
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
