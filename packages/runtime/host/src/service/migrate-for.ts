import { errorFrom } from '@hypersync/base';
import type { AuditLog } from '../audit/audit-log.ts';
import { securityDigest } from '../epoch/security-settings.ts';
import {
  requireApproval,
  type MigrationOptions,
  type MigrationPlan,
  type MigrationTarget,
} from '../migration/coordinator.ts';
import type { Node } from '../node/node.ts';

/**
 * Calls {@link Migration.start} on behalf of an administrator. The request is durable in the audit log before the
 * migration starts, and the result is logged afterwards. A dry run makes the same checks, and changes and logs nothing.
 *
 * @throws HS-2027 if the audit log cannot be written. If the request could not be logged, the migration does not start.
 * @throws The errors of `Migration.start`.
 */
export async function migrateFor(
  { by, audit }: { readonly by: string; readonly audit: AuditLog | null },
  node: Node,
  target: MigrationTarget,
  { dryRun = false, ...options }: MigrationOptions & { readonly dryRun?: boolean | undefined } = {},
): Promise<MigrationPlan> {
  if (dryRun) {
    if (!node.isInOldEpoch) node.upgrades?.requireIdle();
    const planned = await node.migration.plan(target);
    requireApproval(planned, options.allowWeaker === true);
    return planned;
  }
  const { mechanism: from, number } = node.epoch;
  const members = target.members === undefined ? {} : { members: target.members.map(({ id }) => id) };
  const governance = target.governance === undefined ? {} : { governance: JSON.stringify(target.governance) };
  const unattended = target.unattended === undefined ? {} : { unattended: JSON.stringify(target.unattended) };
  const security = target.security === undefined ? {} : { security: securityDigest(target.security) };
  const addresses = target.addresses === undefined ? {} : { addresses: JSON.stringify(target.addresses) };
  const replaces = target.replaces === undefined ? {} : { replaces: [...target.replaces] };
  const format = target.format === undefined ? {} : { format: target.format };
  const changes = { ...format, ...members, ...replaces, ...addresses, ...governance, ...unattended, ...security };
  const credentials = target.credentials && { credentials: target.credentials.map(({ name }) => name) };
  const facts = { from, to: target.mechanism, epoch: number + 1, ...changes, ...credentials };
  await audit?.record({ by, event: 'migration.asked', facts });
  let plan: MigrationPlan;
  try {
    if (!node.isInOldEpoch) node.upgrades?.requireIdle();
    plan = await node.migration.start(target, options);
  } catch (error) {
    const failure = errorFrom(error);
    const { code } = failure;
    node.emit({ type: 'migration-failed', node: node.id, to: target.mechanism, error: failure });
    // Ignore an audit failure here, because the caller needs the migration's own error.
    await audit?.record({ by, event: 'migration.failed', facts: { ...facts, code } }).catch(() => undefined);
    throw error;
  }
  await audit?.record({ by, event: 'migration.done', facts: { ...facts, epoch: plan.to.number } });
  return plan;
}
