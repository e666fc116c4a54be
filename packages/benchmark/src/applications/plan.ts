/** @file What the `applications` group measures, and the environment variables that select a part of it. */
import type { Contestant } from '../cluster/contestants.ts';
import { systemsWith } from '../cluster/systems.ts';
import { Variables, type Plan } from '../cluster/variables.ts';
import { NAMESPACES } from './kubernetes.ts';
import { LEASES, RENEWALS_IN_FLIGHT } from './leases.ts';
import { PAGE_SIZE, type Collection } from './lists.ts';
import { SWAPS_IN_FLIGHT } from './transactions.ts';
import { VALUE_BYTES } from './workload.ts';

/** The sizes of the workloads. */
export interface Sizes {
  /** The keys of a list. */
  readonly keys: number;
  readonly pods: number;
  /** The watches on one connection. */
  readonly watches: number;
  /** The connections that have one watch each. */
  readonly connections: number;
}

/** One row of the group. */
export interface Scenario {
  /** Returns the row's title, which starts with the operation that the rate counts. */
  readonly title: (sizes: Sizes) => string;
  /** The kinds of client that can run the scenario. */
  readonly kinds: readonly Contestant['kind'][];
  /** The prefix of the keys that the scenario lists. */
  readonly prefix?: Collection['prefix'];
  /** Whether the servers' CPU time should be at most etcd's. */
  readonly hasCpuBudget?: boolean;
}

const ALL_KINDS = ['etcd', 'hypersync', 'rest'] as const;
const count = (value: number): string => value.toLocaleString('en-US');
const listed = (keys: number): string => `${count(keys)} keys of ${VALUE_BYTES} B`;

const scenarios = {
  'paged-list': {
    title: ({ keys }) => `pages of ${PAGE_SIZE} of ${listed(keys)}`,
    kinds: ALL_KINDS,
    prefix: 'ordered/',
    hasCpuBudget: true,
  },
  'whole-list': {
    title: ({ keys }) => `whole lists of ${listed(keys)}`,
    kinds: ALL_KINDS,
    prefix: 'ordered/',
    hasCpuBudget: true,
  },
  'scattered-list': {
    title: ({ keys }) => `whole lists of ${listed(keys)}, written in random order`,
    kinds: ['etcd'],
    prefix: 'scattered/',
    hasCpuBudget: true,
  },
  watches: {
    title: ({ watches }) => `events to ${count(watches)} watches on one connection`,
    kinds: ['etcd', 'hypersync'],
    hasCpuBudget: true,
  },
  'watch-connections': {
    title: ({ connections }) => `events to ${count(connections)} connections`,
    kinds: ALL_KINDS,
    hasCpuBudget: true,
  },
  transactions: { title: () => `compare-and-swap transactions, ${SWAPS_IN_FLIGHT} in flight`, kinds: ['etcd'] },
  leases: { title: () => `renewals of ${count(LEASES)} leases, ${RENEWALS_IN_FLIGHT} in flight`, kinds: ['etcd'] },
  kubernetes: {
    title: ({ pods }) => `operations of a Kubernetes API server, ${count(pods)} pods, ${NAMESPACES} in flight`,
    kinds: ['etcd'],
  },
} satisfies Record<string, Scenario>;

export type RowId = keyof typeof scenarios;
/** The scenarios, in the order in which they run. The Kubernetes mix is last, because it compacts the history. */
export const SCENARIOS: Readonly<Record<RowId, Scenario>> = scenarios;

export interface ApplicationPlan extends Plan<RowId> {
  readonly sizes: Sizes;
}

/** Reads the `BENCH_APPLICATIONS_*` variables, and throws if one is invalid. */
export function planOf(environment: NodeJS.ProcessEnv): ApplicationPlan {
  const variables = new Variables(environment, 'BENCH_APPLICATIONS_');
  const plan = variables.plan({
    rows: Object.keys(SCENARIOS) as RowId[],
    systems: systemsWith(['', '/etcd-api', '/rest']),
    defaultSystems: ['raft', 'raft/etcd-api', 'raft/rest', 'etcd-tls'],
    warmUpSeconds: 2,
  });
  const sizes = {
    keys: variables.count('KEYS', 50_000),
    pods: variables.count('PODS', 10_000),
    watches: variables.count('WATCHES', 1000),
    connections: variables.count('CONNECTIONS', 200),
  };
  return { ...plan, sizes };
}
