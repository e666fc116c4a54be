import type { Host } from '@hypersync/host';
import { recommend, type Catalog } from '@hypersync/manifest';
import { catalogOfHost } from './catalog.ts';

/** Like {@link defaultMechanism}, among the mechanisms that are installed. */
export function defaultInstalledMechanism(compiled: Catalog, host: Host, nodes: number): string {
  const catalog = catalogOfHost(compiled, host);
  const mechanisms = catalog.mechanisms.filter(({ id }) => host.mechanisms.some((one) => one.id === id));
  return defaultMechanism({ ...catalog, mechanisms }, nodes);
}

/** Like {@link defaultMechanism}, among the installed mechanisms of an active catalog, or among all if it has none. */
export function defaultActiveMechanism(active: Catalog, nodes: number): string {
  const mechanisms = active.mechanisms.filter(({ declared }) => declared !== undefined);
  return defaultMechanism(mechanisms.length === 0 ? active : { ...active, mechanisms }, nodes);
}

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
