/** @file The mechanism of a new cluster whose operator names none. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import { GUARANTEE_NAMES, recommend, type Catalog, type Requirements } from '@hypersync/manifest';
import { catalogOfHost } from './catalog.ts';

/** Returns the part of a catalog that a verified installation has. */
export function installedOn(compiled: Catalog, host: Host): Catalog {
  const catalog = catalogOfHost(compiled, host);
  const mechanisms = catalog.mechanisms.filter(({ id }) => host.mechanisms.some((one) => one.id === id));
  return { ...catalog, mechanisms };
}

/** Returns the installed part of an active catalog, or all of it if nothing is installed. */
export function installedIn(active: Catalog): Catalog {
  const mechanisms = active.mechanisms.filter(({ declared }) => declared !== undefined);
  return mechanisms.length === 0 ? active : { ...active, mechanisms };
}

/**
 * Returns the cheapest mechanism with the strongest guarantee for this cluster size. Returns null if no mechanism has
 * linearizable reads at that size, because a weaker guarantee must be chosen by name.
 */
export function defaultMechanism(catalog: Catalog, nodes: number): string | null {
  return bestFit(catalog, nodes, 'order') ?? bestFit(catalog, nodes, 'linearizable');
}

/**
 * Like {@link defaultMechanism}, for a command that has the flag `--mechanism`.
 * @param sizeFlag The flag with which the command takes a number of members.
 * @throws HS-1002 with the choices, if there is no default.
 */
export function requireDefaultMechanism(catalog: Catalog, nodes: number, sizeFlag?: string): string {
  const chosen = defaultMechanism(catalog, nodes);
  if (chosen !== null) return chosen;
  const size = sizeWithDefault(catalog, nodes);
  const weaker = catalog.mechanisms.find(({ id }) => id === bestFit(catalog, nodes, 'causal'));
  const choices = [
    size === null
      ? 'Install a tier that has such a mechanism.'
      : `For ${defaultMechanism(catalog, size)}, ${sizeFlag === undefined ? `list ${size} nodes` : `pass ${sizeFlag} ${size}`}.`,
    `To accept a weaker guarantee, name the mechanism with --mechanism${weaker === undefined ? '' : `, such as ${weaker.id} (${GUARANTEE_NAMES[weaker.guarantee]})`}.`,
  ];
  throw new HyperSyncError(
    codes.invalidUsage,
    `No available mechanism has linearizable reads in a cluster of ${nodes} ${nodes === 1 ? 'member' : 'members'}.`,
    { hint: choices.join(' ') },
  );
}

/** Returns the smallest size from `nodes` on for which there is a default mechanism; null if there is none. */
export function sizeWithDefault(catalog: Catalog, nodes: number): number | null {
  const sizes = catalog.mechanisms.map(({ profile }) => Math.max(nodes, profile.minNodes));
  return sizes.toSorted((a, b) => a - b).find((size) => defaultMechanism(catalog, size) !== null) ?? null;
}

/** A cluster of more than two members must tolerate one crash. */
function bestFit(catalog: Catalog, nodes: number, consistency: Requirements['consistency']): string | null {
  const unlimited = { roundTripMs: null, memoryBytes: null, cpuCores: null, tier: null };
  const wanted = { ...unlimited, nodes, failures: nodes > 2 ? 1 : 0, faults: 'crash', consistency } as const;
  return recommend(catalog, wanted).find(({ fits }) => fits)?.mechanism ?? null;
}
