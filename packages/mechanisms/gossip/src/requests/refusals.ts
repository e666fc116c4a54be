import type { Rejection } from '@hypersync/consensus-kit';

export interface Refusal {
  readonly reason: Rejection;
  readonly detail?: string;
}

export const JOINING = {
  reason: 'no-quorum',
  detail: 'This member is still fetching the state from another. Try again, or use another member.',
} as const satisfies Refusal;

export const BACKLOG_FULL = {
  reason: 'overloaded',
  detail:
    'Too many events have not reached every member. Bring back or remove the absent members, and run hypersync feature-version raise to lift this limit.',
} as const satisfies Refusal;
