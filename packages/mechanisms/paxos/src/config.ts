import { integerProblems, withDefaults } from '@hypersync/consensus-kit';
import type { ConfigProblem } from '@hypersync/interface';

/** The validated configuration. Durations are in microseconds, and quorum sizes are member counts. */
export interface Settings {
  /** Promises needed to lead a ballot (Q1 in Flexible Paxos). `writeQuorum` is the accepts needed to decide (Q2). */
  readonly readQuorum: number;
  readonly writeQuorum: number;
  /** Duration of one Ballot Leader Election round. */
  readonly electionTimeout: number;
  readonly heartbeatInterval: number;
  readonly proposalTimeout: number;
  readonly maxAcceptBytes: number;
  readonly maxInflightBytes: number;
  readonly maxUndecidedBytes: number;
  readonly maxPending: number;
  readonly snapshotChunkBytes: number;
  readonly maxSnapshotBytes: number;
  readonly retainedBytes: number;
}

const MICROS_PER_MS = 1_000;
const KIB = 1024;
const MIB = 1024 * KIB;

/** These settings have no fixed default, because the two quorums must intersect at every cluster size. */
const QUORUM_SIZES = {
  readQuorum: {
    min: 1,
    max: 1024,
    reason:
      'this many members must promise a ballot; the default is a majority, or the smallest size that intersects writeQuorum',
  },
  writeQuorum: {
    min: 1,
    max: 1024,
    reason:
      'this many members must accept an entry; the default is a majority, or the smallest size that intersects readQuorum',
  },
};

const SETTINGS = {
  electionTimeoutMs: {
    min: 10,
    max: 60_000,
    default: 500,
    reason: 'this is the length of an election round; a failed leader is replaced within four rounds',
  },
  heartbeatIntervalMs: {
    min: 1,
    max: 10_000,
    default: 100,
    reason: 'unanswered messages are resent at this interval, which should exceed a round trip plus an fsync',
  },
  proposalTimeoutMs: {
    min: 10,
    max: 600_000,
    default: 10_000,
    reason: 'after this time, a pending proposal ends as "unknown" and a pending read as "no-quorum"',
  },
  maxAcceptBytes: {
    min: KIB,
    max: 2 * MIB,
    default: 256 * KIB,
    reason: 'a batch of entries plus one large entry must fit in a 4 MiB message',
  },
  maxInflightBytes: {
    min: KIB,
    max: 256 * MIB,
    default: 8 * MIB,
    reason: 'this limits the unacknowledged bytes per follower',
  },
  maxUndecidedBytes: {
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
    reason: 'a member buffers a whole snapshot in memory; if the state is larger than this, the log is not compacted',
  },
  retainedBytes: {
    min: 0,
    max: 256 * MIB,
    default: 4 * MIB,
    reason: 'this much log is kept after compaction, so that a slightly lagging member needs no snapshot',
  },
};

const MIN_HEARTBEATS_PER_ROUND = 3;

/** Returns a problem for each unknown, mistyped or out-of-range key, and for conflicts such as disjoint quorums. */
export function validateConfig(config: Readonly<Record<string, unknown>>, nodes: number): readonly ConfigProblem[] {
  const problems = integerProblems({ ...QUORUM_SIZES, ...SETTINGS }, config);
  if (!Number.isInteger(nodes) || nodes < 1)
    problems.push({ key: 'nodes', allowed: 'at least 1', reason: 'a cluster needs at least one acceptor' });
  return problems.length > 0 ? problems : validateCombination(readSettings(config, nodes), nodes);
}

function validateCombination(settings: Settings, nodes: number): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const { readQuorum, writeQuorum } = settings;
  for (const key of ['readQuorum', 'writeQuorum'] as const)
    if (settings[key] < 1 || settings[key] > nodes)
      problems.push({ key, allowed: `1 to ${nodes}, the number of members`, reason: QUORUM_SIZES[key].reason });
  if (readQuorum + writeQuorum <= nodes)
    problems.push({
      key: 'readQuorum',
      allowed: `readQuorum + writeQuorum above ${nodes}`,
      reason: 'every read quorum must intersect every write quorum, or a new leader could lose decided entries',
    });
  if (settings.electionTimeout < MIN_HEARTBEATS_PER_ROUND * settings.heartbeatInterval)
    problems.push({
      key: 'electionTimeoutMs',
      allowed: `at least ${MIN_HEARTBEATS_PER_ROUND} times heartbeatIntervalMs`,
      reason: 'a lost heartbeat must be resent within the same election round',
    });
  return problems;
}

/** Applies defaults and converts milliseconds to microseconds. `config` must have passed `validateConfig`. */
export function readSettings(config: Readonly<Record<string, unknown>>, nodes: number): Settings {
  const { electionTimeoutMs, heartbeatIntervalMs, proposalTimeoutMs, ...sizes } = withDefaults(SETTINGS, config);
  const { readQuorum: read, writeQuorum: write } = config;
  const intersecting = (other: unknown): number =>
    typeof other === 'number' ? Math.max(1, nodes + 1 - other) : Math.floor(nodes / 2) + 1;
  return {
    readQuorum: typeof read === 'number' ? read : intersecting(write),
    writeQuorum: typeof write === 'number' ? write : intersecting(read),
    electionTimeout: electionTimeoutMs * MICROS_PER_MS,
    heartbeatInterval: heartbeatIntervalMs * MICROS_PER_MS,
    proposalTimeout: proposalTimeoutMs * MICROS_PER_MS,
    ...sizes,
  };
}
