import type { Rejection } from '@hypersync/consensus-kit';

export interface Refusal {
  readonly reason: Rejection;
  readonly detail?: string;
}

export const BACKLOG_FULL = {
  reason: 'overloaded',
  detail:
    'Too many events have not reached every member. Bring back or remove the absent members, and run hypersync feature-version raise to lift this limit.',
} as const satisfies Refusal;
