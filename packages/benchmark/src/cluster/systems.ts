/** @file The systems that the `cluster`, `large-values` and `applications` groups can compare. */

/**
 * The total-order mechanisms, each with the smallest cluster that tolerates one fault. Without a stable leader, the
 * load goes to the first member.
 */
export const MECHANISMS = {
  raft: { size: 3, leadership: 'stable' },
  paxos: { size: 3, leadership: 'stable' },
  pbft: { size: 4, leadership: 'stable' },
  'simple-bft': { size: 4, leadership: 'rotating' },
  tendermint: { size: 4, leadership: 'rotating' },
  hotstuff: { size: 4, leadership: 'rotating' },
  'proof-of-stake': { size: 4, leadership: 'none' },
} as const;
export type Mechanism = keyof typeof MECHANISMS;
export type Leadership = (typeof MECHANISMS)[Mechanism]['leadership'];
export const MECHANISM_IDS = Object.keys(MECHANISMS) as readonly Mechanism[];

/** The suffix of each API, and the words that rows use for it. No suffix stands for HyperSync's client library. */
export const APIS = { '': '', '/etcd-api': ' through the etcd API', '/rest': ' through REST' } as const;
export type Api = keyof typeof APIS;

interface VariantFacts {
  readonly words: string;
  readonly environment?: NodeJS.ProcessEnv;
}

const optimizing = (choice: string): VariantFacts => ({
  words: ` optimized for ${choice}`,
  environment: { HYPERSYNC_OPTIMIZE: choice },
});

/** The suffix of each way to run a cluster. No suffix stands for the checkout with its default settings. */
export type Variant = '' | '/baseline' | '/memory' | '/throughput';
export const VARIANTS: Readonly<Record<Variant, VariantFacts>> = {
  '': { words: '' },
  '/baseline': { words: ' of the baseline' },
  '/memory': optimizing('memory'),
  '/throughput': optimizing('throughput'),
};
export const VARIANT_IDS = Object.keys(VARIANTS) as readonly Variant[];

export const ETCD_SYSTEMS = { 'etcd-tls': 'etcd with TLS', 'etcd-plain': 'etcd without TLS' } as const;
export type Etcd = keyof typeof ETCD_SYSTEMS;
export const ETCD_IDS = Object.keys(ETCD_SYSTEMS) as readonly Etcd[];

/** A cluster and the client that drives it. */
export type System = `${Mechanism}${Api}${Variant}` | Etcd;

/** Returns every system that uses one of these APIs, and both configurations of etcd. */
export function systemsWith(apis: readonly Api[]): readonly System[] {
  const clients = MECHANISM_IDS.flatMap((mechanism) => apis.map((api) => `${mechanism}${api}` as const));
  return [...clients.flatMap((client) => VARIANT_IDS.map((variant) => `${client}${variant}` as const)), ...ETCD_IDS];
}

/**
 * Whether the system `id` is compared with `peer`. The checkout is compared with etcd and with its baseline, and a
 * changed setting with the default.
 */
export function isComparedWith(id: System, peer: System): boolean {
  if (id in ETCD_SYSTEMS || id.endsWith('/baseline')) return false;
  const setting = VARIANT_IDS.find((variant) => variant !== '' && id.endsWith(variant));
  if (setting !== undefined) return id === `${peer}${setting}`;
  return peer in ETCD_SYSTEMS || peer === `${id}/baseline`;
}
