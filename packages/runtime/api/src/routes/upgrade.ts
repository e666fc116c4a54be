/** @file The REST handlers for rolling upgrades. */
import { codes, errorFrom, HyperSyncError, type JsonValue } from '@hypersync/base';
import type { AuditLog, Node, PlanRequest, UpgradeProgress, UpgradeRequest, Upgrades } from '@hypersync/host';
import type { Handler } from '../call.ts';
import type { UpgradeAbort } from '../rest.ts';

export const getUpgrade: Handler = async (_call, { node }) => upgradesOf(node()).status;

export const planUpgrade: Handler = async ({ body }, { node }) => {
  const target = body as PlanRequest;
  requireOneTarget(target);
  return upgradesOf(node()).plan({ ...target, isAsked: true });
};

export const startUpgrade: Handler = async ({ body, caller }, { node, audit }) => {
  const request = body as Omit<UpgradeRequest, 'by' | 'notAfter'>;
  requireOneTarget(request);
  const upgrades = upgradesOf(node());
  const by = caller.name;
  const { license: _, ...facts } = request;
  await audit?.record({ by, event: 'upgrade.asked', facts });
  return auditOutcome({ by, audit, action: 'start' }, () => upgrades.start({ ...request, by, isAsked: true }));
};

export const abortUpgrade: Handler = async ({ body, caller }, { node, audit }) => {
  const { keep = false } = body as UpgradeAbort;
  const upgrades = upgradesOf(node());
  const by = caller.name;
  await audit?.record({ by, event: 'upgrade.abort-asked', facts: { keep } });
  return auditOutcome({ by, audit, action: 'abort' }, () => upgrades.abort({ by, keep }));
};

interface AuditedRequest {
  readonly by: string;
  readonly audit: AuditLog | null;
  readonly action: 'start' | 'abort';
}

/** Performs a request that is already in the audit log, and records whether it was accepted. */
async function auditOutcome(
  { by, audit, action }: AuditedRequest,
  perform: () => Promise<UpgradeProgress>,
): Promise<UpgradeProgress> {
  // Ignore an audit failure here, because the caller needs to know whether the request took effect.
  const record = async (outcome: { event: string; facts: Record<string, JsonValue> }): Promise<void> =>
    audit?.record({ by, ...outcome }).catch(() => undefined);
  try {
    const progress = await perform();
    await record({ event: 'upgrade.accepted', facts: { action, id: progress.id, release: progress.release } });
    return progress;
  } catch (thrown) {
    await record({ event: 'upgrade.refused', facts: { action, code: errorFrom(thrown).code } });
    throw thrown;
  }
}

function requireOneTarget({ release, channel, tier, license, mechanism }: PlanRequest): void {
  if (tier === undefined && (license ?? mechanism) !== undefined)
    throw new HyperSyncError(codes.invalidRequest, 'The request may name a license or a mechanism only with a tier.');
  if (release !== undefined && channel !== undefined)
    throw new HyperSyncError(codes.invalidRequest, 'The request may name a release or a channel, but not both.');
}

/** @throws HS-2800 if an application embeds the node. */
function upgradesOf({ id, upgrades }: Node): Upgrades {
  if (upgrades !== null) return upgrades;
  throw new HyperSyncError(
    codes.upgradeNotPossible,
    `Node "${id}" is embedded in an application, so it takes no part in cluster upgrades.`,
    { hint: 'Run hyper-install upgrade on each host, and restart the applications one at a time.' },
  );
}
