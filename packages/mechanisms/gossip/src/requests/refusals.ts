import type { Rejection } from '@hypersync/consensus-kit';

/** Why a request is rejected. */
export interface Refusal {
  readonly reason: Rejection;
  readonly detail?: string;
}

/** Returns the error for a publish that fits only by evicting events that must be kept. */
export function backlogFull({ evicts }: { readonly evicts: boolean }): Required<Refusal> {
  const detail = evicts
    ? 'Too many events of this member have not reached another member. Bring back or remove the absent members, or publish at another member.'
    : 'Too many events have not reached every member. Bring back or remove the absent members, and run hypersync feature-version raise to lift this limit.';
  return { reason: 'overloaded', detail };
}
