import type { Rejection } from '@hypersync/consensus-kit';

/** Why a request is rejected. */
export interface Refusal {
  readonly reason: Rejection;
  readonly detail?: string;
}

/** The refusal of a publish at a feature version that cannot evict the rumours which an absent member lacks. */
export const BACKLOG_FULL = {
  reason: 'overloaded',
  detail:
    'Too many events have not reached every member. Bring back or remove the absent members, and run hypersync feature-version raise to lift this limit.',
} as const satisfies Refusal;
