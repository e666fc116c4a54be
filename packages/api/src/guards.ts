import { codes, HyperSyncError } from '@hypersync/base';
import { checkNodes } from '@hypersync/host';
import { mechanismOf, tierCovers, tierName } from '@hypersync/manifest';
import type { Call, Surroundings } from './call.ts';
import type { Operation } from './contract/operation.ts';

/** Everything that an operation asks of the mechanism that the request names, before the operation itself. */
export function guard({ guards = [] }: Operation, call: Call, surroundings: Surroundings): void {
  const { mechanism, members } = { ...call.parameters, ...(call.body as { mechanism?: string; members?: unknown[] }) };
  if (guards.includes('tier')) demandTier(surroundings, String(mechanism));
  if (guards.includes('resources')) demandResources(surroundings, String(mechanism), members?.length ?? null);
}

/** Throws HS-2309, which says which tier has it. */
function demandTier({ catalog, host: { tier } }: Surroundings, id: string): void {
  const { firstTier, title } = mechanismOf(catalog, id);
  if (tierCovers(tier, firstTier)) return;
  throw new HyperSyncError(
    codes.mechanismNotInTier,
    `${title} begins in ${tierName(firstTier)}; installed is ${tierName(tier)}.`,
    {
      hint: `hyper-install --tier "${tierName(firstTier)}" installs it, with a license for that tier.`,
      details: { mechanism: id, tier: firstTier, installed: tier },
    },
  );
}

/** Throws HS-2012 for what is not installed, HS-2013, HS-2014 and HS-2016 for clusters that may not or cannot be. */
function demandResources({ host, nodeOrNull }: Surroundings, id: string, nodes: number | null): void {
  const { entry } = host.plugin(id);
  const node = nodeOrNull();
  const present = node?.isMember === true ? node.epoch.members.length : entry.profile.minNodes;
  checkNodes(nodes ?? present, entry, host.limits);
}
