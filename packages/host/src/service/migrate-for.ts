import { errorFrom } from '@hypersync/base';
import type { AuditLog } from '../audit/audit-log.ts';
import type { MigrationPlan, MigrationTarget } from '../migration/coordinator.ts';
import type { Node } from '../node/node.ts';

/**
 * `Migration.start` for an administrator: who asked for what is durable before it begins, and how it ended is written after it. Throws
 * as that does, and HS-2027 where nothing can be written: then nothing is done.
 */
export async function migrateFor(
  { by, audit }: { readonly by: string; readonly audit: AuditLog | null },
  node: Node,
  target: MigrationTarget,
  options: { readonly allowWeaker?: boolean } = {},
): Promise<MigrationPlan> {
  const { mechanism: from, number } = node.epoch;
  const members = target.members === undefined ? {} : { members: target.members.map(({ id }) => id) };
  const facts = { from, to: target.mechanism, epoch: number + 1, ...members };
  await audit?.record({ by, event: 'migration.asked', facts });
  let plan: MigrationPlan;
  try {
    plan = await node.migration.start(target, options);
  } catch (error) {
    const { code } = errorFrom(error);
    // What stood in its way is what the caller has to hear, whatever the disk says.
    await audit?.record({ by, event: 'migration.failed', facts: { ...facts, code } }).catch(() => undefined);
    throw error;
  }
  await audit?.record({ by, event: 'migration.done', facts });
  return plan;
}
