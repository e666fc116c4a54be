/** @file The REST handlers for the policy of unattended upgrades. */
import { isDeepStrictEqual } from 'node:util';
import { migrateFor, reportUnattendedUpgrades, type UpgradePolicy } from '@hypersync/host';
import type { Handler } from '../call.ts';

interface ChangeBody {
  readonly fromEpoch?: number;
  readonly dryRun?: boolean;
  readonly policy: UpgradePolicy | null;
}

export const getUnattendedUpgrades: Handler = (_call, { node, clock }) => reportUnattendedUpgrades(node(), clock.now());

export const changeUnattendedUpgrades: Handler = async ({ body, caller }, context) => {
  const node = context.node();
  const { fromEpoch, dryRun, policy } = body as ChangeBody;
  const { number, mechanism, unattended = null } = node.epoch;
  // Cloning gives both the same prototypes, which depend on the parser that produced them.
  if (isDeepStrictEqual(structuredClone(policy), structuredClone(unattended)))
    return { epoch: number, mechanism, effect: 'unchanged' };
  const { to } = await migrateFor(
    { by: caller.name, audit: context.audit },
    node,
    { mechanism, unattended: policy },
    { fromEpoch, dryRun },
  );
  return { epoch: to.number, mechanism, effect: dryRun === true ? 'planned' : 'migrated' };
};
