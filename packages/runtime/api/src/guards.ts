import { codes, HyperSyncError } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import { checkNodes } from '@hypersync/host';
import { offeredMechanism, tierCovers, tierName } from '@hypersync/manifest';
import type { Call, ApiContext } from './call.ts';
import type { Operation } from './contract/operation.ts';

interface Named {
  readonly id: string;
}

/** Checks an operation's preconditions on the mechanism that the request names. */
export function guard({ guards = [] }: Operation, call: Call, context: ApiContext): void {
  const { mechanism, members } = { ...call.parameters, ...(call.body as { mechanism?: string; members?: Named[] }) };
  if (guards.includes('tier')) requireTier(context, String(mechanism));
  if (guards.includes('resources')) requireResources(context, String(mechanism), members ?? null);
}

/** @throws HS-2309, naming the lowest tier that is known to include the mechanism. */
function requireTier({ catalog, host: { tier, manifest } }: ApiContext, id: string): void {
  if (manifest.plugins.some(({ mechanism }) => mechanism.id === id)) return;
  const { firstTier, title } = offeredMechanism(catalog, id);
  if (tierCovers(tier, firstTier)) return;
  throw new HyperSyncError(
    codes.mechanismNotInTier,
    `This node was started with the tier ${tierName(tier)}, which does not include ${title}. When this runtime was built, it required the ${tierName(firstTier)} tier.`,
    {
      hint: `To move the cluster to that tier, ${steps().changeTier(tierName(firstTier))}.`,
      details: { mechanism: id, tier: firstTier, installed: tier },
    },
  );
}

/**
 * @throws HS-2012 if the mechanism is not installed; HS-2013, HS-2014 or HS-2016 if the cluster size is not licensed or
 * not supported.
 */
function requireResources({ host, nodeOrNull }: ApiContext, id: string, members: readonly Named[] | null): void {
  const nodes = members?.length ?? null;
  const { entry } = host.plugin(id);
  const node = nodeOrNull();
  const present = node?.isMember === true ? node.epoch.members.length : entry.profile.minNodes;
  const { minNodes } = entry.profile;
  if (nodes !== null && nodes > 0 && nodes < minNodes && present >= minNodes && node?.isMember === true)
    throw new HyperSyncError(
      codes.unsupportedClusterSize,
      `${entry.mechanism.title} requires at least ${minNodes} nodes, but this change would leave ${nodes}.`,
      {
        hint:
          node.descriptor.capabilities.stop === 'none'
            ? 'The running mechanism cannot end an epoch, so its members cannot change. Ask your vendor for a build that can.'
            : replacementHint(node.epoch.members, members!),
        details: { nodes, minNodes, maxNodes: entry.profile.maxNodes },
      },
    );
  const keepsSize = node?.isMember === true && node.epoch.mechanism === id && (nodes ?? present) >= present;
  checkNodes(nodes ?? present, entry, host.limits, keepsSize ? 'present' : 'work');
}

function replacementHint(present: readonly Named[], staying: readonly Named[]): string {
  const leaving = present.find(({ id }) => !staying.some((one) => one.id === id))?.id ?? 'NAME';
  return `To replace a member that is lost, ${steps().replaceMember(leaving)}. Add the replacement first if the member still runs: ${steps().addMember}.`;
}
