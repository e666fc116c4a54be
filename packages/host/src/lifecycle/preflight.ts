import { codes, HyperSyncError } from '@hypersync/base';
import type { Descriptor, KeyedValues } from '@hypersync/interface';
import { isRecognised } from '../driver/key-ring.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { endsWithAll } from '../epoch/fault-model.ts';
import { holdsState } from '../epoch/state-import.ts';
import type { NodeParts } from './deps.ts';
import type { Rehearsal } from './preload.ts';
import { exportState } from './state-export.ts';
import { checkForm } from './state-transfer.ts';

/**
 * Checks everything that entering the epoch will require of this node, and preloads its mechanism. This happens in
 * advance because the end of the current epoch cannot be undone. Throws the first problem found.
 *
 * @param current This node's member in the current epoch; null for a joining node.
 */
export async function rehearse(
  epoch: Epoch,
  present: EpochMember | null,
  { self, admit, keys, machine, plugin: pluginOf }: NodeParts,
  rehearsal: Rehearsal,
): Promise<void> {
  const plugin = pluginOf(epoch.mechanism);
  const { descriptor } = plugin;
  admit(epoch, (present?.beginning.epoch ?? epoch).members.length);
  checkForm(machine, present?.descriptor ?? descriptor, descriptor);
  const signs = descriptor.authentication === 'signed' && epoch.members.some(({ id }) => id === self);
  if (signs && !(await isRecognised(keys(epoch.members), self)))
    throw new HyperSyncError(
      codes.memberCannotSign,
      `Mechanism "${epoch.mechanism}" signs its messages, but the public key of node "${self}" does not match its signing key.`,
    );
  const estate = present === null ? null : await estateFor(present, epoch, descriptor);
  await rehearsal.hold(plugin, epoch);
  if (estate !== null) await rehearsal.inherit(plugin, epoch, estate);
}

/**
 * Returns the entries that the next mechanism would have to import, or null if there are none or the same mechanism
 * continues unchanged. It is also null for registers, whose state the members propose in the next epoch.
 */
async function estateFor(member: EpochMember, next: Epoch, to: Descriptor): Promise<readonly KeyedValues[] | null> {
  const { descriptor, beginning, state } = member;
  if (!holdsState(to)) return null;
  if (descriptor.guarantee === 'total-order') return state.machine.entries?.() ?? [];
  const goesOn = descriptor.id === to.id && JSON.stringify(next.config) === JSON.stringify(beginning.epoch.config);
  return endsWithAll(descriptor) && !goesOn ? (await exportState(member)).entries : null;
}
