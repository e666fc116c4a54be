import type { ConfigProblem, NodeId } from '@hypersync/interface';
import { integerProblems, withDefaults, type WeightTable } from '@hypersync/consensus-kit';

/**
 * The validated configuration. Times are in microseconds. Quorums are percentages of the weight; null is a majority.
 */
export interface Settings {
  readonly readPercent: number | null;
  readonly writePercent: number | null;
  readonly operationTimeout: number;
  readonly retransmit: number;
  readonly sealGrace: number;
  readonly maxPending: number;
  readonly repairInterval: number;
  readonly maxHints: number;
  readonly maxKeys: number;
  readonly maxBytes: number;
  /** Number of Byzantine replicas to tolerate. If it is 0, values are not signed. */
  readonly faultyStores: number;
}

const MICROS_PER_MS = 1_000;
export const DEFAULT_MAX_KEYS = 1_048_576;
export const DEFAULT_MAX_BYTES = 268_435_456;

/** These settings have no fixed default. If neither is set, both quorums are majorities. */
const QUORUM_SHARES = {
  readPercent: {
    min: 1,
    max: 100,
    reason: 'a read quorum is this share of the total weight; the default is a majority, or 101 minus writePercent',
  },
  writePercent: {
    min: 1,
    max: 100,
    reason: 'a write quorum is this share of the total weight; the default is a majority, or 101 minus readPercent',
  },
};

const SETTINGS = {
  operationTimeoutMs: {
    min: 10,
    max: 600_000,
    default: 10_000,
    reason: 'an operation that reaches no quorum fails after this time',
  },
  retransmitMs: {
    min: 1,
    max: 10_000,
    default: 100,
    reason: 'unanswered requests are resent at this interval, which should exceed a round trip plus an fsync',
  },
  sealGraceMs: {
    min: 0,
    max: 60_000,
    default: 2000,
    reason:
      'the end of an epoch waits this long for slow but reachable members after enough members have sent their registers',
  },
  maxPending: {
    min: 1,
    max: 65_536,
    default: 4096,
    reason: 'a node keeps this many operations open and rejects further ones as "overloaded"',
  },
  repairIntervalMs: {
    min: 10,
    max: 600_000,
    default: 1000,
    reason: 'members that missed a write are repaired at this interval',
  },
  maxHints: {
    min: 0,
    max: 1_048_576,
    default: 4096,
    reason: 'this many keys are tracked for hinted repair; further keys are repaired only by reads',
  },
  maxKeys: {
    min: 1,
    max: 16_777_216,
    default: DEFAULT_MAX_KEYS,
    reason: 'a replica holds this many registers; writes of further keys are rejected as "overloaded"',
  },
  maxBytes: {
    min: 1024,
    max: 68_719_476_736,
    default: DEFAULT_MAX_BYTES,
    reason: 'a replica holds this many bytes in memory; writes that need more are rejected as "overloaded"',
  },
  faultyStores: {
    min: 0,
    max: 341,
    default: 0,
    reason: 'this many Byzantine replicas are tolerated by signing values and enlarging quorums',
  },
};

/** Returns a problem for each unknown, mistyped or out-of-range key, and for quorums that might not intersect. */
export function validateConfig(config: Readonly<Record<string, unknown>>, nodes: number): readonly ConfigProblem[] {
  const problems = integerProblems({ ...QUORUM_SHARES, ...SETTINGS }, config);
  if (!Number.isInteger(nodes) || nodes < 1)
    problems.push({ key: 'nodes', allowed: 'at least 1', reason: 'a cluster needs at least one replica' });
  if (problems.length > 0) return problems;
  const { readPercent, writePercent, faultyStores } = readSettings(config);
  if (faultyStores > 0 && readPercent !== null)
    problems.push({
      key: 'faultyStores',
      allowed: '0 if readPercent or writePercent is set',
      reason: 'faultyStores determines the quorum sizes',
    });
  if (nodes <= 3 * faultyStores)
    problems.push({
      key: 'faultyStores',
      allowed: `0 to ${Math.floor((nodes - 1) / 3)} of ${nodes} members`,
      reason: 'tolerating f Byzantine replicas requires at least 3f + 1 members (Malkhi and Reiter 1998)',
    });
  if (readPercent !== null && writePercent !== null && readPercent + writePercent <= 100)
    problems.push({
      key: 'readPercent',
      allowed: 'readPercent + writePercent above 100',
      reason:
        'every read quorum must intersect every write quorum, or a read can miss a completed write (Gifford 1979)',
    });
  return problems;
}

/** Applies defaults. If only one quorum share is set, the other is the smallest that guarantees intersection. */
export function readSettings(config: Readonly<Record<string, unknown>>): Settings {
  const { operationTimeoutMs, retransmitMs, sealGraceMs, repairIntervalMs, ...limits } = withDefaults(SETTINGS, config);
  const { readPercent: read, writePercent: write } = config;
  const intersecting = (other: unknown): number | null => (typeof other === 'number' ? 101 - other : null);
  return {
    readPercent: typeof read === 'number' ? read : intersecting(write),
    writePercent: typeof write === 'number' ? write : intersecting(read),
    operationTimeout: operationTimeoutMs * MICROS_PER_MS,
    retransmit: retransmitMs * MICROS_PER_MS,
    sealGrace: sealGraceMs * MICROS_PER_MS,
    repairInterval: repairIntervalMs * MICROS_PER_MS,
    ...limits,
  };
}

/** Quorum predicates for weighted voting (Gifford 1979), in exact integer arithmetic. */
export interface Quorums {
  isRead(ids: Iterable<NodeId>): boolean;
  isWrite(ids: Iterable<NodeId>): boolean;
  /** Whether the set intersects every read and write quorum, so that freezing it blocks all operations. */
  isSeal(ids: Iterable<NodeId>): boolean;
}

/** Whether these members form both a read and a write quorum. */
export function canServe(quorums: Quorums, ids: readonly NodeId[]): boolean {
  return quorums.isRead(ids) && quorums.isWrite(ids);
}

type QuorumSettings = Pick<Settings, 'readPercent' | 'writePercent' | 'faultyStores'>;

/** Returns the quorum predicates for these members and settings. */
export function quorumsOf(table: WeightTable, settings: QuorumSettings): Quorums {
  if (settings.faultyStores > 0) return disseminationQuorums(table, settings.faultyStores);
  const enough = (percent: number | null, weight: number): boolean =>
    percent === null ? table.isMajority(weight) : weight * 100 >= percent * table.total;
  const { readPercent, writePercent } = settings;
  return {
    isRead: (ids) => enough(readPercent, table.tally(ids)),
    isWrite: (ids) => enough(writePercent, table.tally(ids)),
    isSeal: (ids) => {
      const outside = table.total - table.tally(ids);
      return !enough(readPercent, outside) && !enough(writePercent, outside);
    },
  };
}

/** Returns the total weight of the `faultyStores` heaviest members. */
function faultyWeight(table: WeightTable, faultyStores: number): number {
  const weights = table.ids.map((id) => table.tally([id])).sort((a, b) => b - a);
  return weights.slice(0, faultyStores).reduce((sum, weight) => sum + weight, 0);
}

/** Quorums that overlap by more than the faulty weight, so that any two share a correct member. */
function disseminationQuorums(table: WeightTable, faultyStores: number): Quorums {
  const faulty = faultyWeight(table, faultyStores);
  const enough = (weight: number): boolean => 2 * weight > table.total + faulty;
  const isQuorum = (ids: Iterable<NodeId>): boolean => enough(table.tally(ids));
  return {
    isRead: isQuorum,
    isWrite: isQuorum,
    // The other members must not form a quorum, even together with the faulty members of this set.
    isSeal: (ids) => !enough(table.total - table.tally(ids) + faulty),
  };
}
