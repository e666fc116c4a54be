/** @file What the `cluster` group measures, its targets, and the environment variables that select a part of it. */
import { FEW_KEYS, type Load } from './client-process.ts';
import { systemsWith, type System } from './systems.ts';
import { Variables, type Plan } from './variables.ts';

/** A target is met by this multiple of the rate of another system, or else by an absolute `rate`. */
export type Targets = Partial<Record<System, { readonly ratio: number; readonly rate?: number }>>;

/** One load, with the targets of each system against each other system. */
export interface Scenario extends Required<Omit<Load, 'ms' | 'bytes'>> {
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

const ETCD_API_TARGET: Targets = { 'etcd-tls': { ratio: 1.3 } };

/** The loads, in the order in which they run. The large key space is last, because its keys stay in the store. */
export const SCENARIOS = {
  'writes-1': scenario('write', 1, { targets: { raft: times(1, 0.8) } }),
  'writes-16': scenario('write', 16, { targets: { raft: times(2.5, 1.6) } }),
  'writes-256': scenario('write', 256, {
    targets: {
      raft: times(5, 2.3),
      'raft/etcd-api': ETCD_API_TARGET,
      pbft: { 'etcd-tls': { ratio: 1, rate: 10_000 } },
    },
  }),
  'puts-256': scenario('put', 256, { targets: { raft: { 'etcd-plain': { ratio: 1.5 } } } }),
  connections: scenario('write', 256, { connections: 256, targets: { raft: times(2, 1.3) } }),
  'reads-1': scenario('read', 1, { targets: { pbft: { raft: { ratio: 0.5 } } } }),
  'reads-256': scenario('read', 256, { targets: { 'raft/etcd-api': ETCD_API_TARGET } }),
  'many-keys': scenario('write', 256, { keys: MANY_KEYS }),
} as const;

const OTHER_ROWS = ['threads', 'idle', 'memory', 'start', 'failover', 'handover'] as const;
export type RowId = keyof typeof SCENARIOS | (typeof OTHER_ROWS)[number];

/** Reads the `BENCH_CLUSTER_*` variables, and throws if one is invalid. */
export function planOf(environment: NodeJS.ProcessEnv): Plan<RowId> {
  return new Variables(environment, 'BENCH_CLUSTER_').plan({
    rows: [...Object.keys(SCENARIOS), ...OTHER_ROWS] as readonly RowId[],
    systems: systemsWith(['', '/etcd-api']),
    defaultSystems: ['raft', 'raft/etcd-api', 'pbft', 'etcd-tls', 'etcd-plain'],
    warmUpSeconds: 8,
  });
}
