import { settingProblems, withDefaults, type IntegerSetting } from '@hypersync/consensus-kit';
import { REPLICA_SETTINGS } from '@hypersync/consensus-kit/replica';
import type { ConfigProblem } from '@hypersync/interface';

/** PBFT settings. Durations are in milliseconds and sizes in bytes. */
export interface Config {
  /** A backup starts a view change when a request waits this long. Doubles with each consecutive failed view. */
  readonly viewChangeTimeoutMs: number;
  /** Interval between STATUS messages while the replica is waiting for something. */
  readonly retransmitMs: number;
  /** Interval between STATUS messages while the replica is idle. */
  readonly heartbeatMs: number;
  /** K in the paper: the number of sequence numbers between checkpoints. */
  readonly checkpointInterval: number;
  /** L in the paper: the distance between the low and high watermarks. */
  readonly watermarkWindow: number;
  /** Number of checkpoint intervals kept for lagging replicas after a snapshot covers them. */
  readonly checkpointRetention: number;
  /** Maximum number of requests in a batch. */
  readonly maxBatch: number;
  readonly maxBatchBytes: number;
  /** How long the primary waits for a batch to fill while other batches are in flight. */
  readonly batchDelayMs: number;
  /** Maximum number of batches that the primary has in flight. */
  readonly maxPipeline: number;
  /** Flow control's target for the time from proposal to execution. */
  readonly targetLatencyMs: number;
  readonly maxValueBytes: number;
  readonly maxPending: number;
  readonly ticketTimeoutMs: number;
  /** A primary this many times slower than the best recent primary is replaced; 0 disables the check. */
  readonly slowPrimaryFactor: number;
  /** How PRE-PREPARE, PREPARE and COMMIT are authenticated: by signature, or by the transport's session MACs. */
  readonly authentication: 'signatures' | 'channel';
}

const CHOICES = {
  authentication: {
    allowed: ['signatures', 'channel'],
    reason:
      '"channel" relies on the transport instead of signatures in the normal case, so equivocation cannot be proven',
  },
} as const;

type NumberKey = Exclude<keyof Config, keyof typeof CHOICES>;

const SETTINGS = {
  ...REPLICA_SETTINGS,
  viewChangeTimeoutMs: {
    default: 2000,
    min: 10,
    max: 600_000,
    reason: 'a short timeout replaces correct primaries, and a long one delays replacing a failed primary',
  },
  retransmitMs: { default: 250, min: 1, max: 60_000, reason: 'lost messages are retransmitted at this interval' },
  checkpointInterval: {
    default: 128,
    min: 1,
    max: 4096,
    reason: 'a checkpoint is taken after this many batches, which allows the message log to be garbage-collected',
  },
  watermarkWindow: {
    default: 256,
    min: 2,
    max: 8192,
    reason: 'the window bounds the message log and the size of a view change',
  },
  checkpointRetention: {
    default: 1,
    min: 0,
    max: 64,
    reason: 'this many checkpoint intervals are kept in memory for lagging replicas',
  },
  maxBatch: { default: 256, min: 1, max: 1024, reason: 'this limits the number of requests in a batch' },
  maxBatchBytes: {
    default: 2_097_152,
    min: 16_384,
    max: 2_097_152,
    reason: 'a batch must fit in a 4 MiB message',
  },
  batchDelayMs: { default: 2, min: 0, max: 1000, reason: 'waiting for a batch to fill adds latency' },
  maxPipeline: { default: 32, min: 1, max: 4096, reason: 'this limits the number of batches in flight' },
  targetLatencyMs: {
    default: 25,
    min: 1,
    max: 60_000,
    reason: 'flow control targets this time from proposal to execution',
  },
  maxPending: { ...REPLICA_SETTINGS.maxPending, default: 8192 },
  slowPrimaryFactor: {
    default: 8,
    min: 0,
    max: 1000,
    reason: 'a primary this many times slower than the best recent one is replaced; 0 disables the check',
  },
} satisfies Record<NumberKey, IntegerSetting>;

/** Bytes that a batch needs in addition to one value, for the request's header and signature. */
const BATCH_OVERHEAD = 10_240;
/** Maximum number of entries across the VIEW-CHANGEs in a NEW-VIEW. At 80 bytes each, they must fit in one message. */
const MAX_NEW_VIEW_ENTRIES = 40_000;

/** Returns a problem for each unknown or invalid setting, or else for each pair of settings that conflict. */
export function checkConfig(config: Readonly<Record<string, unknown>>, nodes: number): ConfigProblem[] {
  const problems = settingProblems({ integers: SETTINGS, numbers: {}, choices: CHOICES }, config);
  return problems.length > 0 ? problems : relationProblems(mergeConfig(config), nodes);
}

function relationProblems(config: Config, nodes: number): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const atLeast = (key: NumberKey, least: number, words: string, reason: string): void => {
    if (config[key] < least) problems.push({ key, allowed: `at least ${words} = ${least}`, reason });
  };
  const { checkpointInterval, maxValueBytes, watermarkWindow } = config;
  atLeast(
    'watermarkWindow',
    2 * checkpointInterval,
    '2 * checkpointInterval',
    'ordering must be able to continue while a checkpoint becomes stable',
  );
  atLeast(
    'maxBatchBytes',
    maxValueBytes + BATCH_OVERHEAD,
    `maxValueBytes + ${BATCH_OVERHEAD}`,
    'the largest value must fit in a batch',
  );
  const most = Math.max(2, Math.floor(MAX_NEW_VIEW_ENTRIES / Math.max(1, nodes)));
  if (watermarkWindow > most)
    problems.push({
      key: 'watermarkWindow',
      allowed: `at most ${most} with ${nodes} nodes`,
      reason: 'a NEW-VIEW must fit in one message',
    });
  return problems;
}

/** Applies defaults. `config` must have passed `checkConfig`. */
export function mergeConfig(config: Readonly<Record<string, unknown>>): Config {
  const authentication = config['authentication'] === 'channel' ? 'channel' : 'signatures';
  return { ...withDefaults(SETTINGS, config), authentication };
}
