import { isLargeWrite, SMALL_WRITE_LENGTH, type KeyWrite } from '@hypersync/kv-model';
import { writeOf, type Proposal } from '@hypersync/state';

/** Returns the write to a key that a proposal stands for, if that does not fit into one log entry. */
export function findLargeWrite(proposal: Proposal): KeyWrite | null {
  if (typeof proposal !== 'object' || 'kind' in proposal || !('key' in proposal)) return null;
  const length = (proposal.value?.length ?? 0) + (proposal.expected?.length ?? 0);
  if (length <= SMALL_WRITE_LENGTH || !proposal.key.isWellFormed()) return null;
  const write = writeOf(proposal);
  return isLargeWrite(write) ? write : null;
}
