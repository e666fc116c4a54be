/** @file What the `cluster` group measures, its targets, and the environment variables that select a part of it. */
import { resolve } from 'node:path';
import { FEW_KEYS, type Load } from './client-process.ts';

/**
 * The total-order mechanisms, each with the smallest cluster that tolerates one fault. Without a stable leader, the
 * load goes to the first member.
 */
export const MECHANISMS = {
  raft: { size: 3, hasStableLeader: true },
  paxos: { size: 3, hasStableLeader: true },
  pbft: { size: 4, hasStableLeader: true },
  'simple-bft': { size: 4, hasStableLeader: false },
  tendermint: { size: 4, hasStableLeader: false },
  hotstuff: { size: 4, hasStableLeader: false },
  'proof-of-stake': { size: 4, hasStableLeader: false },
} as const;
export type Mechanism = keyof typeof MECHANISMS;
export const MECHANISM_IDS = Object.keys(MECHANISMS) as readonly Mechanism[];

export const ETCD_SYSTEMS = { 'etcd-tls': 'etcd with TLS', 'etcd-plain': 'etcd without TLS' } as const;
type Etcd = keyof typeof ETCD_SYSTEMS;

/** A cluster and the client that drives it. A mechanism alone stands for HyperSync with its own client library. */
export type System = Mechanism | `${Mechanism}/etcd-api` | `${Mechanism}/baseline` | Etcd;

/** A target is met by this multiple of the rate of an etcd, or else by an absolute `rate`. */
export type Targets = Partial<Record<Etcd, { readonly ratio: number; readonly rate?: number }>>;

export interface Scenario extends Required<Omit<Load, 'ms'>> {
  readonly targets: Partial<Record<System, Targets>>;
}

const MANY_KEYS = 100_000;

function scenario(action: Load['action'], depth: number, more: Partial<Scenario> = {}): Scenario {
  return { action, depth, connections: 1, keys: FEW_KEYS, targets: {}, ...more };
}

const times = (withTls: number, withoutTls: number): Targets => ({
  'etcd-tls': { ratio: withTls },
  'etcd-plain': { ratio: withoutTls },
});

/** In the order in which they run. The large key space is last, because its keys stay in the store. */
export const SCENARIOS = {
  'writes-1': scenario('write', 1, { targets: { raft: times(1, 0.8) } }),
  'writes-16': scenario('write', 16, { targets: { raft: times(2.5, 1.6) } }),
  'writes-256': scenario('write', 256, {
    targets: { raft: times(5, 2.3), pbft: { 'etcd-tls': { ratio: 1, rate: 10_000 } } },
  }),
  'puts-256': scenario('put', 256),
  connections: scenario('write', 256, { connections: 256, targets: { raft: times(2, 1.3) } }),
  'reads-1': scenario('read', 1),
  'reads-256': scenario('read', 256),
  'many-keys': scenario('write', 256, { keys: MANY_KEYS }),
} as const;

const OTHER_ROWS = ['threads', 'idle', 'memory', 'start', 'failover', 'handover'] as const;
export type RowId = keyof typeof SCENARIOS | (typeof OTHER_ROWS)[number];

const ROWS = [...Object.keys(SCENARIOS), ...OTHER_ROWS] as readonly RowId[];
const SYSTEMS: readonly System[] = [
  ...MECHANISM_IDS.flatMap((id) => [id, `${id}/etcd-api`, `${id}/baseline`] as const),
  'etcd-tls',
  'etcd-plain',
];
const DEFAULT_SYSTEMS: readonly System[] = ['raft', 'raft/etcd-api', 'pbft', 'etcd-tls', 'etcd-plain'];

export interface Plan {
  readonly rows: readonly RowId[];
  readonly systems: readonly System[];
  readonly rounds: number;
  readonly roundMs: number;
  readonly warmUpMs: number;
  /** The installation to measure. It is created if it does not exist. By default it is temporary. */
  readonly root: string | undefined;
  /** The installation that the `baseline` systems run. */
  readonly baseline: string | undefined;
  /** The directory for CPU profiles. */
  readonly profiles: string | undefined;
}

/** Reads the `BENCH_CLUSTER_*` variables, and throws if one is invalid. */
export function planOf(environment: NodeJS.ProcessEnv): Plan {
  const read = (name: string): string | undefined => environment[`BENCH_CLUSTER_${name}`] || undefined;
  const invalid = (name: string, wanted: string): Error => new Error(`BENCH_CLUSTER_${name} must be ${wanted}.`);
  const list = <T extends string>(name: string, known: readonly T[]): readonly T[] | undefined => {
    const ids = read(name)?.split(',');
    if (ids?.some((id) => !known.includes(id as T))) throw invalid(name, `a list of some of ${known.join(', ')}`);
    return ids && known.filter((id) => ids.includes(id));
  };
  const milliseconds = (name: string, defaultSeconds: number): number => {
    const seconds = Number(read(name) ?? defaultSeconds);
    if (!Number.isFinite(seconds) || seconds <= 0) throw invalid(name, 'a positive number');
    return 1000 * seconds;
  };
  const [root, baseline, profiles] = ['ROOT', 'BASELINE', 'PROFILES'].map(read).map((path) => path && resolve(path));
  const rounds = Number(read('ROUNDS') ?? 6);
  if (!Number.isInteger(rounds) || rounds < 1) throw invalid('ROUNDS', 'a positive integer');
  const systems = list('SYSTEMS', SYSTEMS) ?? DEFAULT_SYSTEMS;
  if (baseline === undefined && systems.some((id) => id.endsWith('/baseline')))
    throw invalid('BASELINE', 'the directory of an installation');
  const [roundMs, warmUpMs] = [milliseconds('SECONDS', 1), milliseconds('WARM_UP_SECONDS', 8)];
  return { rows: list('ROWS', ROWS) ?? ROWS, systems, rounds, roundMs, warmUpMs, root, baseline, profiles };
}
