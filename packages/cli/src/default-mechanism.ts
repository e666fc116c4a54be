import { recommend, type Catalog } from '@hypersync/manifest';

/** For who names none: the strongest promise that so many nodes can keep, at the lowest price; with one or two none may fail. */
export function usualMechanism(catalog: Catalog, nodes: number): string {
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
