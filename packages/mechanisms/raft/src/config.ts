import { integerProblems, withDefaults } from '@hypersync/consensus-kit';
import type { ConfigProblem } from '@hypersync/interface';

/** The validated configuration. Durations are in microseconds. */
export interface Settings {
  /** T: a follower starts a pre-vote after hearing from no leader for a random time in [T, 2T). */
  readonly electionTimeout: number;
  readonly heartbeatInterval: number;
  readonly proposalTimeout: number;
  /** Duration of the leader lease; 0 disables leases. */
  readonly lease: number;
  readonly maxAppendBytes: number;
  readonly maxInflightAppends: number;
  readonly maxInflightBytes: number;
  readonly maxUncommittedBytes: number;
  readonly maxPending: number;
  readonly snapshotChunkBytes: number;
  readonly maxSnapshotBytes: number;
  readonly retainedBytes: number;
}

const MICROS_PER_MS = 1_000;
const KIB = 1024;
const MIB = 1024 * KIB;

const SETTINGS = {
  electionTimeoutMs: {
    min: 10,
    max: 60_000,
    default: 1000,
    reason: 'the timeout must be many times a round trip plus an fsync; a longer one slows failover',
  },
  heartbeatIntervalMs: {
    min: 1,
    max: 10_000,
    default: 100,
    reason: 'a leader sends heartbeats at this interval, or up to half as often while it is idle',
  },
  proposalTimeoutMs: {
    min: 10,
    max: 600_000,
    default: 10_000,
    reason: 'after this time, a pending proposal ends as "unknown" and a pending read as "no-quorum"',
  },
  leaseMs: {
    min: 0,
    max: 60_000,
    default: 0,
    reason:
      'a lease lets the leader serve reads locally, but writes wait this long after a leader crash; 0 disables leases',
  },
  maxAppendBytes: {
    min: KIB,
    max: 2 * MIB,
    default: 256 * KIB,
    reason: 'a batch of entries plus one large entry must fit in a 4 MiB message',
  },
  maxInflightAppends: {
    min: 1,
    max: 4096,
    default: 64,
    reason: 'this limits the unacknowledged batches per follower',
  },
  maxInflightBytes: {
    min: KIB,
    max: 256 * MIB,
    default: 8 * MIB,
    reason: 'this limits the unacknowledged bytes per follower',
  },
  maxUncommittedBytes: {
    min: KIB,
    max: 1024 * MIB,
    default: 32 * MIB,
    reason: 'above this size, the leader rejects proposals as "overloaded", which bounds its log when it has no quorum',
  },
  maxPending: {
    min: 1,
    max: 65_536,
    default: 4096,
    reason:
      'this limits pending proposals, and separately pending reads, per node; further ones are rejected as "overloaded"',
  },
  snapshotChunkBytes: {
    min: 16,
    max: 2 * MIB,
    default: 256 * KIB,
    reason: 'a snapshot chunk must fit in a 4 MiB message',
  },
  maxSnapshotBytes: {
    min: KIB,
    max: 1024 * MIB,
    default: 256 * MIB,
    reason: 'a follower buffers a whole snapshot in memory; if the state is larger than this, the log is not compacted',
  },
  retainedBytes: {
    min: 0,
    max: 256 * MIB,
    default: 2 * MIB,
    reason: 'this much log is kept after compaction, so that a slightly lagging follower needs no snapshot',
  },
};

const MIN_HEARTBEATS_PER_TIMEOUT = 5;

/** Returns the interval between heartbeats while nothing has to be resent, and they only prevent elections. */
export function idleHeartbeatInterval({ heartbeatInterval, electionTimeout }: Settings): number {
  return Math.min(2 * heartbeatInterval, Math.floor(electionTimeout / MIN_HEARTBEATS_PER_TIMEOUT));
}

/** Returns a problem for each unknown, mistyped or out-of-range key, and for settings that conflict. */
export function validateConfig(config: Readonly<Record<string, unknown>>, nodes: number): readonly ConfigProblem[] {
  const problems = integerProblems(SETTINGS, config);
  if (!Number.isInteger(nodes) || nodes < 1)
    problems.push({ key: 'nodes', allowed: 'at least 1', reason: 'a cluster needs at least one voter' });
  if (problems.length > 0) return problems;
  const settings = readSettings(config);
  if (settings.electionTimeout < MIN_HEARTBEATS_PER_TIMEOUT * settings.heartbeatInterval)
    problems.push({
      key: 'electionTimeoutMs',
      allowed: `at least ${MIN_HEARTBEATS_PER_TIMEOUT} times heartbeatIntervalMs`,
      reason: 'a few lost heartbeats must not trigger an election',
    });
  return problems;
}

/** Applies defaults and converts milliseconds to microseconds. `config` must have passed `validateConfig`. */
export function readSettings(config: Readonly<Record<string, unknown>>): Settings {
  const { electionTimeoutMs, heartbeatIntervalMs, proposalTimeoutMs, leaseMs, ...sizes } = withDefaults(
    SETTINGS,
    config,
  );
  return {
    electionTimeout: electionTimeoutMs * MICROS_PER_MS,
    heartbeatInterval: heartbeatIntervalMs * MICROS_PER_MS,
    proposalTimeout: proposalTimeoutMs * MICROS_PER_MS,
    lease: leaseMs * MICROS_PER_MS,
    ...sizes,
  };
}
