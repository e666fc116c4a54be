import { assertOptions, type OptionRules } from '@hypersync/base/options';
import type { Prng } from '@hypersync/consensus-kit';
import { formatsOf, type Complexity, type Guarantee, type Micros } from '@hypersync/interface';
import { ATTACKERS, type AttackerName } from '../attackers/attackers.ts';
import { misreporting } from '../attackers/misreporting.ts';
import type { ExploreOptions } from '../explorer/options.ts';
import type { Attacker, SimulationOptions } from '../simulator/options.ts';

type Shared<G extends Guarantee> = Pick<
  SimulationOptions<G>,
  | 'plugin'
  | 'config'
  | 'duration'
  | 'recoverWithin'
  | 'workload'
  | 'invariants'
  | 'sometimes'
  | 'latency'
  | 'diskLatency'
  | 'clockError'
  | 'reportsCrashes'
  | 'space'
>;

/** A bounded scenario for the explorer to search exhaustively. See `explore`. */
export type SmallWorld = Pick<
  ExploreOptions,
  'nodes' | 'budget' | 'proposers' | 'timers' | 'atOnce' | 'order' | 'config' | 'operations'
>;

/** A run that a mechanism draws for itself. Its `config` is merged over the mechanism's. */
export type Scenario = Required<Pick<SimulationOptions, 'members' | 'config' | 'faults'>> &
  Pick<SimulationOptions, 'cutHonest'>;

/** Describes how to test a mechanism, for the conformance suite, the long searches and the explorer. */
export interface ComplianceOptions<G extends Guarantee = Guarantee> extends Shared<G> {
  /** Configurations that `validateConfig` must reject. A configuration with an unknown key is always tested as well. */
  readonly badConfigs?: readonly Readonly<Record<string, unknown>>[];
  /** Merged over `config` in the tests of continued epochs. Choose a backlog so small that an absence overflows it. */
  readonly lineageConfig?: Readonly<Record<string, unknown>>;
  /**
   * Protocol variants, each merged over `config`. Some campaign seeds pick one that is valid for their cluster size.
   */
  readonly variants?: readonly Readonly<Record<string, unknown>>[];
  /**
   * Returns whether the mechanism uses the members' weights unchanged under this configuration. Campaigns draw unequal
   * weights only if it does. By default, it always does.
   */
  readonly countsAsGiven?: (config: Readonly<Record<string, unknown>>) => boolean;
  /**
   * Cluster sizes for the runs with faults. The default is n and n + 2, where n is 3 (4 for Byzantine mechanisms) or
   * `minNodes` if that is larger.
   */
  readonly sizes?: readonly number[];
  /**
   * Number of runs with faults. Raise it if runs are cheap.
   * @default 16, or 8 for Byzantine mechanisms
   */
  readonly seeds?: number;
  /**
   * Number of runs that concentrate on crashes with slow disks.
   * @default 10, or 5 for Byzantine mechanisms
   */
  readonly restarts?: number;
  /**
   * Runs every test with the fewest seeds that cover its scenarios: one per attacker, and up to three otherwise. It
   * overrides `seeds` and `restarts`, and shortens `duration` except in the tests of random faults, attackers and
   * snapshots. Use it for a slow mechanism whose full suite runs on a schedule.
   * @default false
   */
  readonly short?: boolean;
  /**
   * The attackers to test a Byzantine mechanism against. Each gets `seeds` / 8 runs, and at least two.
   * @default all of `ATTACKERS`
   */
  readonly byzantine?: readonly AttackerName[];
  /** An additional, protocol-specific attacker, for messages that wrapping the honest code cannot produce. */
  readonly ownAttacker?: Attacker;
  /**
   * Draws a protocol-specific run, for situations that the standard mixes cannot produce. One campaign seed in five
   * uses it.
   * @internal
   */
  readonly ownScenario?: (random: Prng) => Scenario;
  /** Whether the mechanism uses the kit's `QuorumReads`. It then also faces an attacker that falsifies its replies. */
  readonly quorumReads?: boolean;
  /**
   * How many nodes the evidence must prove faulty after f + 1 colluding nodes cause a fork: more than a third
   * (`third`), at least one (`some`), or possibly none (`none`). Use the weaker values only if evidence does not span
   * views, and document that in the mechanism's README. Evidence must never accuse an honest node.
   * @default 'third'
   */
  readonly namesAfterFork?: 'third' | 'some' | 'none';
  /**
   * Allowed growth of bytes per decision. The default is `cost.normal` for crash-tolerant total orders and registers.
   * For other mechanisms it is n times that, because their messages carry n votes or n counters.
   */
  readonly byteCost?: Complexity;
  /** The scenarios that `npm run explore` searches. The default is a standard set for the smallest cluster. */
  readonly worlds?: readonly SmallWorld[];
  /**
   * The factor by which messages and bytes per decision may exceed their declared growth between two cluster sizes.
   * @default 1.6
   */
  readonly costSlack?: number;
  /**
   * Time in which a fault-free cluster must serve a write on every node and converge at the end of a run, in
   * microseconds.
   * @default 20000000
   */
  readonly progressWithin?: Micros;
}

/** Returns the attackers to test this mechanism against. */
export function attackersOf({ byzantine, ownAttacker, quorumReads }: ComplianceOptions): readonly Attacker[] {
  const known = byzantine?.map((name) => ATTACKERS[name]) ?? Object.values(ATTACKERS);
  return [
    ...known,
    ...(ownAttacker === undefined ? [] : [ownAttacker]),
    ...(quorumReads === true ? [misreporting] : []),
  ];
}

const SMALL_WORLD: OptionRules<SmallWorld> = {
  nodes: 'nonnegative',
  config: 'object?',
  budget: {
    proposals: 'number?',
    timeouts: 'number?',
    crashes: 'number?',
    losses: 'number?',
    reads: 'number?',
    stops: 'number?',
    mutes: 'number?',
    late: 'number?',
    lies: 'number?',
  },
  order: ['any', 'links', 'prompt', undefined],
  proposers: 'array?',
  atOnce: 'array?',
  timers: 'array?',
  operations: 'array?',
};

export const COMPLIANCE_OPTIONS: OptionRules<ComplianceOptions> = {
  badConfigs: 'array?',
  lineageConfig: 'object?',
  variants: 'array?',
  countsAsGiven: 'function?',
  sizes: 'array?',
  seeds: 'nonnegative?',
  restarts: 'number?',
  short: 'boolean?',
  byzantine: 'array?',
  ownAttacker: 'object?',
  ownScenario: 'function?',
  quorumReads: 'boolean?',
  namesAfterFork: ['none', 'some', 'third', undefined],
  byteCost: ['O(1)', 'O(log n)', 'O(n log n)', 'O(n)', 'O(n^2)', 'O(n^3)', undefined],
  worlds: 'array?',
  costSlack: 'number?',
  progressWithin: 'number?',
  plugin: 'object',
  config: 'object?',
  duration: 'nonnegative?',
  recoverWithin: 'number?',
  workload: {
    clients: 'number?',
    keys: 'number?',
    think: 'array?',
    readPercent: 'number?',
    timeout: 'number?',
    valueBytes: 'number?',
    maxOperations: 'number?',
    operation: 'function?',
  },
  invariants: 'array?',
  sometimes: 'array?',
  latency: 'array?',
  diskLatency: 'array?',
  clockError: 'number?',
  reportsCrashes: 'boolean?',
  space: 'function?',
};

/** Combines a mechanism's simulation options and a scenario into the options for `explore`. */
export function worldOf(simulation: ComplianceOptions, world: SmallWorld): ExploreOptions {
  assertOptions('worldOf', simulation, COMPLIANCE_OPTIONS);
  assertOptions('worldOf', world, SMALL_WORLD);
  const { plugin, config, invariants = [], space } = simulation;
  return {
    ...world,
    plugin,
    config: { ...config, ...world.config },
    invariants,
    ...(space === undefined ? {} : { space }),
  };
}

/**
 * Returns the seeds 1 to `count`. `HYPERSYNC_SEED` replaces them with one seed, to replay a failure.
 * `HYPERSYNC_SEEDS=n` multiplies their number by n.
 */
export function seedsOf(count: number): readonly number[] {
  const { HYPERSYNC_SEED: one, HYPERSYNC_SEEDS: times } = process.env;
  if (one !== undefined && /^\d{1,10}$/.test(one)) return [Number(one)];
  const factor = times !== undefined && /^[1-9]\d{0,4}$/.test(times) ? Number(times) : 1;
  return Array.from({ length: count * factor }, (_, i) => i + 1);
}

/**
 * Returns the format of a seed's run. Three seeds in five use the newest format, and the other two take turns on the
 * older formats. Each older format gets an even and an odd seed, because the suite derives other choices from a seed's
 * remainders by 2 and 3.
 */
export function formatOfSeed({ plugin }: Pick<ComplianceOptions, 'plugin'>, seed: number): number {
  const { min, max } = formatsOf(plugin.descriptor);
  if (min === max || (seed + 1) % 5 > 1) return max;
  return max - 1 - (Math.floor(Math.abs(seed - 4) / 5) % (max - min));
}

/** Returns a span of simulated time, halved in the short form. */
export function scaled({ short }: Pick<ComplianceOptions, 'short'>, time: Micros): Micros {
  return short === true ? Math.ceil(time / 2) : time;
}

/** Returns the options of one simulated run of the conformance suite. */
export function simulationOf<G extends Guarantee>(
  options: ComplianceOptions<G>,
  nodes: number,
  seed: number,
): SimulationOptions<G> {
  const { plugin, config, duration, recoverWithin, workload, invariants, sometimes } = options;
  const { latency, diskLatency, clockError, reportsCrashes, space } = options;
  return {
    plugin,
    nodes,
    seed,
    format: formatOfSeed(options, seed),
    duration: scaled(options, duration ?? 3_000_000),
    ...(config === undefined ? {} : { config }),
    ...(recoverWithin === undefined ? {} : { recoverWithin }),
    ...(workload === undefined ? {} : { workload }),
    ...(invariants === undefined ? {} : { invariants }),
    ...(sometimes === undefined ? {} : { sometimes }),
    ...(latency === undefined ? {} : { latency }),
    ...(diskLatency === undefined ? {} : { diskLatency }),
    ...(clockError === undefined ? {} : { clockError }),
    ...(reportsCrashes === undefined ? {} : { reportsCrashes }),
    ...(space === undefined ? {} : { space }),
  };
}
