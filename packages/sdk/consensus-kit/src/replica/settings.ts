import type { IntegerSetting } from '../convergence/integer-settings.ts';

/** Ranges and defaults of the settings that the Byzantine mechanisms share. */
export const REPLICA_SETTINGS = {
  heartbeatMs: {
    default: 2000,
    min: 10,
    max: 600_000,
    reason: 'idle nodes check at this interval whether they are behind, or less often in a large cluster',
  },
  maxValueBytes: { default: 1_048_576, min: 1, max: 1_048_576, reason: 'this limits the size of a proposed value' },
  maxPending: {
    default: 4096,
    min: 1,
    max: 100_000,
    reason: 'this limits the pending client operations that a node holds in memory',
  },
  ticketTimeoutMs: {
    default: 30_000,
    min: 10,
    max: 3_600_000,
    reason: 'after this time, an undecided operation ends as "unknown"',
  },
} as const satisfies Record<string, IntegerSetting>;
