import { codes, HyperSyncError } from '@hypersync/base';
import type { Descriptor, KeyedValues } from '@hypersync/interface';
import { hasMatchingKey } from '../driver/key-ring.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { needsAllToSeal } from '../epoch/fault-model.ts';
import { canContinueWith } from '../epoch/lineage.ts';
import { storesOwnState } from '../plugins/state-capacity.ts';
import { readEntries, transfersReadableValues, withoutTypes } from '../migration/data/inspect.ts';
import type { NodeDeps } from './deps.ts';
import type { Preloader } from './preload.ts';
import { exportState } from './state-export.ts';
import { exportedEntries, exportProblem, memoryProblem, quotaProblem, valueProblem } from './state-fit.ts';
import { checkTransferSupport } from './state-transfer.ts';

/**
 * Checks everything that entering the epoch will require of this node, and preloads its mechanism. This happens in
 * advance because the end of the current epoch cannot be undone. Throws the first problem found.
 *
 * @param current This node's member in the current epoch; null for a joining node.
 */
export async function preflight(
  epoch: Epoch,
  current: EpochMember | null,
  { self, admit, keys, machine, plugin: pluginOf }: NodeDeps,
  preloader: Preloader,
): Promise<void> {
  const plugin = pluginOf(epoch.mechanism);
  const { descriptor } = plugin;
  admit(epoch, (current?.genesis.epoch ?? epoch).members.length);
  checkTransferSupport(machine, current?.descriptor ?? descriptor, descriptor);
  const signs = descriptor.authentication === 'signed' && epoch.members.some(({ id }) => id === self);
  if (signs && !(await hasMatchingKey(keys(epoch.members), self)))
    throw new HyperSyncError(
      codes.memberCannotSign,
      `Mechanism "${epoch.mechanism}" signs its messages, but the public key of node "${self}" does not match its signing key.`,
    );
  if (current !== null) await checkStateFits(current, epoch, descriptor);
  const entries = current === null ? null : await entriesToImport(current, epoch, descriptor);
  await preloader.preload(plugin, epoch, { keepsLog: current !== null && canContinueWith(current, epoch) });
  if (entries !== null) await preloader.requireImport(plugin, epoch, entries);
}

/** @throws HS-2053 if the state is too large for the next epoch, or has a key that its mechanism cannot hold. */
async function checkStateFits(member: EpochMember, next: Epoch, to: Descriptor): Promise<void> {
  const problem =
    (await quotaProblem(member, next, to)) ??
    exportProblem(member.state.machine, next, to) ??
    memoryProblem(member, to);
  if (problem !== null) throw new HyperSyncError(codes.migrationNotPossible, problem);
}

/**
 * Returns the entries that the next mechanism would have to import, or null if there are none or the same mechanism
 * continues unchanged. It is also null for registers, whose state the members propose in the next epoch.
 */
async function entriesToImport(
  member: EpochMember,
  next: Epoch,
  to: Descriptor,
): Promise<readonly KeyedValues[] | null> {
  const { descriptor, genesis, state } = member;
  if (descriptor.guarantee === 'total-order') return storesOwnState(to) ? exportedEntries(state.machine, to) : null;
  const isUnchanged = descriptor.id === to.id && JSON.stringify(next.config) === JSON.stringify(genesis.epoch.config);
  if (!needsAllToSeal(descriptor) || isUnchanged || canContinueWith(member, next)) return null;
  if (descriptor.id === to.id || !transfersReadableValues(member, next))
    return storesOwnState(to) ? (await exportState(member)).entries : null;

  const entries = await readEntries(member);
  const problem = valueProblem(entries, next, to);
  if (problem !== null) throw new HyperSyncError(codes.migrationNotPossible, problem);
  return storesOwnState(to) ? withoutTypes(entries) : null;
}
