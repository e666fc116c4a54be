import { codes, HyperSyncError } from '@hypersync/base';
import { checkNodes } from '@hypersync/host';
import { mechanismOf, tierCovers, tierName } from '@hypersync/manifest';
import type { Call, ApiContext } from './call.ts';
import type { Operation } from './contract/operation.ts';

/** Checks an operation's preconditions on the mechanism that the request names. */
export function guard({ guards = [] }: Operation, call: Call, context: ApiContext): void {
  const { mechanism, members } = { ...call.parameters, ...(call.body as { mechanism?: string; members?: unknown[] }) };
  if (guards.includes('tier')) requireTier(context, String(mechanism));
  if (guards.includes('resources')) requireResources(context, String(mechanism), members?.length ?? null);
}

/** @throws HS-2309, naming the lowest tier that includes the mechanism. */
function requireTier({ catalog, host: { tier } }: ApiContext, id: string): void {
  const { firstTier, title } = mechanismOf(catalog, id);
  if (tierCovers(tier, firstTier)) return;
  throw new HyperSyncError(
    codes.mechanismNotInTier,
    `${title} requires the ${tierName(firstTier)} tier, but the installed tier is ${tierName(tier)}.`,
    {
      hint: `Run hyper-install --tier "${tierName(firstTier)}" with a license for that tier.`,
      details: { mechanism: id, tier: firstTier, installed: tier },
    },
  );
}

/**
 * @throws HS-2012 if the mechanism is not installed; HS-2013, HS-2014 or HS-2016 if the cluster size is not licensed or
 * not supported.
 */
function requireResources({ host, nodeOrNull }: ApiContext, id: string, nodes: number | null): void {
  const { entry } = host.plugin(id);
  const node = nodeOrNull();
  const present = node?.isMember === true ? node.epoch.members.length : entry.profile.minNodes;
  checkNodes(nodes ?? present, entry, host.limits);
}
