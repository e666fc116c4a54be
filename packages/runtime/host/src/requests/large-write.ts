/** @file Turns a write to one key that exceeds a proposal into a transaction, which can span several. */
import { LIMITS, toUtf8 } from '@hypersync/base';
import { encodeWrite, type Comparison, type KeyWrite, type TxnRequest } from '@hypersync/kv-model';
import { writeOf, type Proposal } from '@hypersync/state';

/** A UTF-16 code unit has at most three bytes, so a write with values of this length fits with any valid key. */
const SMALL_LENGTH = LIMITS.proposalBytes / 4;

/** Returns the write to a key that a proposal stands for, if that does not fit into one log entry. */
export function findLargeWrite(proposal: Proposal): KeyWrite | null {
  if (typeof proposal !== 'object' || 'kind' in proposal || !('key' in proposal)) return null;
  const length = (proposal.value?.length ?? 0) + (proposal.expected?.length ?? 0);
  if (length <= SMALL_LENGTH || !proposal.key.isWellFormed()) return null;

  const write = writeOf(proposal);
  const bytes = encodeWrite({ ...write, value: null }).length + (write.value?.length ?? 0);
  return bytes > LIMITS.proposalBytes ? write : null;
}

/** Returns a transaction that has the effect of a write, and succeeds if its comparison holds. */
export function transactionOf({ key: text, value, expected }: KeyWrite): TxnRequest {
  const key = toUtf8(text);
  return {
    type: 'txn',
    compare: expected === undefined ? [] : [comparisonOf(key, expected)],
    success: [value === null ? { type: 'delete', key } : { type: 'put', key, value }],
    failure: [],
  };
}

function comparisonOf(key: Uint8Array, expected: Uint8Array | null): Comparison {
  if (expected === null) return { key, target: 'version', operator: '=', operand: 0 };
  return { key, target: 'value', operator: '=', operand: expected };
}
