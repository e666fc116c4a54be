import { recommend, type Catalog } from '@hypersync/manifest';

/**
 * Returns the cheapest mechanism with the strongest guarantee for this cluster size. It must tolerate one crash if
 * there are more than two nodes.
 */
export function defaultMechanism(catalog: Catalog, nodes: number): string {
  const failures = nodes > 2 ? 1 : 0;
  const anything = {
    nodes,
    failures,
    faults: 'crash',
    roundTripMs: null,
    memoryBytes: null,
    cpuCores: null,
    tier: null,
  } as const;
  for (const consistency of ['order', 'linearizable', 'causal', 'eventual'] as const) {
    const best = recommend(catalog, { ...anything, consistency }).find(({ fits }) => fits);
    if (best !== undefined) return best.mechanism;
  }
  return catalog.mechanisms[0]?.id ?? '';
}
