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
 * Everything that entering the epoch will ask of this node: once the present one has ended there is no way back. Throws what speaks against it.
 * `present`: null for a newcomer.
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
      `${epoch.mechanism} signs, and the public key of ${self} is of another key.`,
    );
  const estate = present === null ? null : await estateFor(present, epoch, descriptor);
  await rehearsal.hold(plugin, epoch);
  if (estate !== null) await rehearsal.inherit(plugin, epoch, estate);
}

/**
 * What the next mechanism would have to hold from its first moment; null where that is nothing, or the same mechanism goes on as it was.
 * Registers are handed on by their members' word, in the next epoch.
 */
async function estateFor(member: EpochMember, next: Epoch, to: Descriptor): Promise<readonly KeyedValues[] | null> {
  const { descriptor, beginning, state } = member;
  if (!holdsState(to)) return null;
  if (descriptor.guarantee === 'total-order') return state.machine.entries?.() ?? [];
  const goesOn = descriptor.id === to.id && JSON.stringify(next.config) === JSON.stringify(beginning.epoch.config);
  return endsWithAll(descriptor) && !goesOn ? (await exportState(member)).entries : null;
}
