import { codes, HyperSyncError } from '@hypersync/base';
import { requireApplication } from '@hypersync/state';
import { hasMatchingKey } from '../driver/key-ring.ts';
import { largestSize } from '../epoch/epoch-history.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { applicationOf } from '../epoch/features.ts';
import { canContinueWith } from '../epoch/lineage.ts';
import { buildOf, pendingDefaults } from '../epoch/settings.ts';
import type { AdmittedPlugin } from '../plugins/admission.ts';
import { successorOf } from '../epoch-kinds/kind-of.ts';
import { memoryProblem, type StateBound } from '../requests/state-memory.ts';
import type { NodeDeps } from './deps.ts';
import type { Preloader } from './preload.ts';

/**
 * Checks everything that entering the epoch will require of this node, and preloads its mechanism. This happens in
 * advance because the end of the current epoch cannot be undone. Throws the first problem found.
 *
 * @param current This node's member in the current epoch; null for a joining node.
 * @param bound The member of the epoch that has the least memory. That member may be down, and so unable to object by
 * itself.
 */
export async function preflight(
  epoch: Epoch,
  current: EpochMember | null,
  { self, admit, keys, machine, plugin: pluginOf }: NodeDeps,
  preloader: Preloader,
  bound: StateBound,
): Promise<void> {
  const plugin = pluginOf(epoch.mechanism);
  const { descriptor } = plugin;
  const next = successorOf(epoch, descriptor);
  const mostMembersSoFar = largestSize(current?.genesis ?? { epoch });
  admit(epoch, { mostMembersSoFar, needsMinimum: current !== null && needsMinimum(current.genesis.epoch, epoch) });
  requireApplication(applicationOf(epoch, machine), machine);
  if (current !== null && current.descriptor.id !== plugin.id) requireKnownSettings(plugin, epoch);
  const method = current?.kind.methodNeededFor(next.kind) ?? null;
  if (method !== null && !(method in machine))
    throw new HyperSyncError(
      codes.migrationNotPossible,
      "This migration transfers the state as key-value entries, but the application's state machine lacks the method for it: entries() to export, load() to import.",
    );
  const signs = descriptor.authentication === 'signed' && epoch.members.some(({ id }) => id === self);
  if (signs && !(await hasMatchingKey(keys(epoch.members), self)))
    throw new HyperSyncError(
      codes.memberCannotSign,
      `Mechanism "${epoch.mechanism}" signs its messages, but the public key of node "${self}" does not match its signing key.`,
    );
  const problem = current && ((await next.kind.fitProblem(current, next)) ?? memoryProblem(current, next, bound));
  if (problem !== null) throw new HyperSyncError(codes.migrationNotPossible, problem);
  const entries = current === null ? null : await current.kind.entriesToImport(current, next);
  const keepsLog = current !== null && canContinueWith(current, epoch);
  await preloader.preload(plugin, epoch, { keepsLog, current: current?.genesis.epoch });
  if (entries !== null) await preloader.requireImport(plugin, epoch, entries);
}

/**
 * Whether a change shrinks the cluster or takes another mechanism. A node that has missed epochs cannot tell, and
 * leaves the check to the present members.
 */
function needsMinimum(current: Epoch, next: Epoch): boolean {
  if (next.number !== current.number + 1) return false;
  return next.mechanism !== current.mechanism || next.members.length < current.members.length;
}

/**
 * Refuses an epoch with a setting that only a later release knows. This member would ignore the setting, and so run
 * with other settings than its peers.
 */
function requireKnownSettings(plugin: AdmittedPlugin, epoch: Epoch): void {
  const unknown = pendingDefaults(buildOf(plugin), epoch).find((setting) => setting.default === null);
  if (unknown === undefined) return;
  throw new HyperSyncError(
    codes.migrationNotPossible,
    `Its release has no setting ${unknown.name} for "${plugin.id}". Install the same release on every member first.`,
  );
}
