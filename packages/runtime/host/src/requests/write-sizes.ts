/** @file The approximate sizes of writes, before they are encoded. */
import type { StateRequest } from '@hypersync/interface';
import type { Proposal } from '@hypersync/state';

const lengthOf = (part: unknown): number => (typeof part === 'string' || part instanceof Uint8Array ? part.length : 0);

/** Returns the bytes in a proposal. The proposal has not been validated yet, so it may have any form. */
export function sizeOfProposal(proposal: Proposal): number {
  const { key, value, expected } = Object(proposal) as Record<string, unknown>;
  return lengthOf(proposal) + lengthOf(key) + lengthOf(value) + lengthOf(expected);
}

export function isDelete(proposal: Proposal): boolean {
  if (typeof proposal !== 'object' || !('key' in proposal)) return false;
  return 'kind' in proposal ? proposal.kind === 'delete' : proposal.value === null;
}

/** Returns by how many bytes a request can grow the state. */
export function sizeOfStateRequest(request: StateRequest): number {
  if (request.type === 'call') return JSON.stringify(request.input).length;
  if (request.type !== 'import') return 0;
  const parts = request.entries.flatMap(({ key, values }) => [key, ...values.map(({ value }) => value)]);
  return parts.reduce((sum, { length }) => sum + length, 0);
}
