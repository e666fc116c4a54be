import { codes, HyperSyncError } from '@hypersync/base';
import { isRecognised } from '../driver/key-ring.ts';
import { checkForm } from './state-transfer.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { estateFor } from '../epoch/state-import.ts';
import type { NodeParts } from './deps.ts';
import type { Rehearsal } from './preload.ts';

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
