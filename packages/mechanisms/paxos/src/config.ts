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

interface Range {
  readonly byDefault: number;
  readonly low: number;
  readonly high: number;
  readonly reason: string;
}

const KIB = 1024;
const MIB = 1024 * KIB;
/** Marks an unset quorum size, which is derived from the cluster size so that the two quorums intersect. */
const UNSET = 0;

const RANGES: Readonly<Record<string, Range>> = {
  readQuorum: {
    byDefault: UNSET,
    low: 1,
    high: 1024,
    reason:
      'this many members must promise a ballot; the default is a majority, or the smallest size that intersects writeQuorum',
  },
  writeQuorum: {
    byDefault: UNSET,
    low: 1,
    high: 1024,
    reason:
      'this many members must accept an entry; the default is a majority, or the smallest size that intersects readQuorum',
  },
  electionTimeoutMs: {
    byDefault: 500,
    low: 10,
    high: 60_000,
    reason: 'this is the length of an election round; a failed leader is replaced within four rounds',
  },
  heartbeatIntervalMs: {
    byDefault: 100,
    low: 1,
    high: 10_000,
    reason: 'unanswered messages are resent at this interval, which should exceed a round trip plus an fsync',
  },
  proposalTimeoutMs: {
    byDefault: 10_000,
    low: 10,
    high: 600_000,
    reason: 'after this time, a pending proposal ends as "unknown" and a pending read as "no-quorum"',
  },
  maxAcceptBytes: {
    byDefault: 256 * KIB,
    low: KIB,
    high: 2 * MIB,
    reason: 'a batch of entries plus one large entry must fit in a 4 MiB message',
  },
  maxInflightBytes: {
    byDefault: 8 * MIB,
    low: KIB,
    high: 256 * MIB,
    reason: 'this limits the unacknowledged bytes per follower',
  },
  maxUndecidedBytes: {
    byDefault: 32 * MIB,
    low: KIB,
    high: 1024 * MIB,
    reason: 'above this size, the leader rejects proposals as "overloaded", which bounds its log when it has no quorum',
  },
  maxPending: {
    byDefault: 4096,
    low: 1,
    high: 65_536,
    reason:
      'this limits pending proposals, and separately pending reads, per node; further ones are rejected as "overloaded"',
  },
  snapshotChunkBytes: {
    byDefault: 256 * KIB,
    low: 16,
    high: 2 * MIB,
    reason: 'a snapshot chunk must fit in a 4 MiB message',
  },
  maxSnapshotBytes: {
    byDefault: 256 * MIB,
    low: KIB,
    high: 1024 * MIB,
    reason: 'a member buffers a whole snapshot in memory; if the state is larger than this, the log is not compacted',
  },
  retainedBytes: {
    byDefault: 4 * MIB,
    low: 0,
    high: 256 * MIB,
    reason: 'this much log is kept after compaction, so that a slightly lagging member needs no snapshot',
  },
};

const RATIO = 3;

/** Returns a problem for each unknown, mistyped or out-of-range key, and for conflicts such as disjoint quorums. */
export function validateConfig(config: Readonly<Record<string, unknown>>, nodes: number): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  for (const key of Object.keys(config)) {
    const range = Object.hasOwn(RANGES, key) ? RANGES[key] : undefined;
    if (range === undefined)
      problems.push({ key, allowed: Object.keys(RANGES).join(', '), reason: 'Paxos has no such setting' });
    else if (!isWithin(config[key], range))
      problems.push({ key, allowed: `an integer from ${range.low} to ${range.high}`, reason: range.reason });
  }
  if (!Number.isInteger(nodes) || nodes < 1)
    problems.push({ key: 'nodes', allowed: 'at least 1', reason: 'a cluster needs at least one acceptor' });
  return problems.length > 0 ? problems : validateCombination(readSettings(config, nodes), nodes);
}

function validateCombination(settings: Settings, nodes: number): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const { readQuorum, writeQuorum } = settings;
  for (const [key, size] of Object.entries({ readQuorum, writeQuorum }))
    if (size < 1 || size > nodes)
      problems.push({ key, allowed: `1 to ${nodes}, the number of members`, reason: RANGES[key]!.reason });
  if (readQuorum + writeQuorum <= nodes)
    problems.push({
      key: 'readQuorum',
      allowed: `readQuorum + writeQuorum above ${nodes}`,
      reason: 'every read quorum must intersect every write quorum, or a new leader could lose decided entries',
    });
  if (settings.electionTimeout < RATIO * settings.heartbeatInterval)
    problems.push({
      key: 'electionTimeoutMs',
      allowed: `at least ${RATIO} times heartbeatIntervalMs`,
      reason: 'a lost heartbeat must be resent within the same election round',
    });
  return problems;
}

/** Applies defaults and converts milliseconds to microseconds. `config` must have passed `validateConfig`. */
export function readSettings(config: Readonly<Record<string, unknown>>, nodes: number): Settings {
  const value = (key: string): number => (config[key] as number | undefined) ?? RANGES[key]!.byDefault;
  const quorum = (key: string, other: string): number => {
    if (value(key) !== UNSET) return value(key);
    return value(other) === UNSET ? Math.floor(nodes / 2) + 1 : Math.max(1, nodes + 1 - value(other));
  };
  return {
    readQuorum: quorum('readQuorum', 'writeQuorum'),
    writeQuorum: quorum('writeQuorum', 'readQuorum'),
    electionTimeout: value('electionTimeoutMs') * 1000,
    heartbeatInterval: value('heartbeatIntervalMs') * 1000,
    proposalTimeout: value('proposalTimeoutMs') * 1000,
    maxAcceptBytes: value('maxAcceptBytes'),
    maxInflightBytes: value('maxInflightBytes'),
    maxUndecidedBytes: value('maxUndecidedBytes'),
    maxPending: value('maxPending'),
    snapshotChunkBytes: value('snapshotChunkBytes'),
    maxSnapshotBytes: value('maxSnapshotBytes'),
    retainedBytes: value('retainedBytes'),
  };
}

function isWithin(value: unknown, range: Range): boolean {
  return typeof value === 'number' && Number.isInteger(value) && value >= range.low && value <= range.high;
}
