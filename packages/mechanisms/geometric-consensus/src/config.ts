import { settingProblems, SERIES_SETTINGS, withDefaults, type SeriesSettings } from '@hypersync/consensus-kit';
import type { ConfigProblem } from '@hypersync/interface';
import { sweepLength, sweepsFor, type Validity } from './contraction.ts';
import { Grid, MAX_UNITS } from './grid.ts';

/** With more members, the safe area is too slow to compute, because it examines every subset of d points. */
export const MAX_NODES = 13;

const SETTINGS = {
  ...SERIES_SETTINGS,
  dimension: { min: 1, max: 5, default: 2, reason: 'beyond five dimensions the safe area takes too long to compute' },
  maxRounds: {
    min: 1,
    max: 256,
    default: 64,
    reason: 'this limits the rounds, and therefore the memory, of one agreement',
  },
} as const;

const NUMBERS = {
  epsilon: {
    default: 0.001,
    min: 1e-9,
    max: 1e9,
    reason: 'this is the largest allowed distance between two correct outputs',
  },
  diameterBound: {
    default: 1000,
    min: 1e-6,
    max: 1e12,
    reason: 'each coordinate of a reading must be within half this value of zero',
  },
} as const;

const CHOICES = {
  validity: {
    allowed: ['auto', 'hull', 'box'],
    reason:
      'hull requires n > (d + 2)f and box requires n > 3f; auto selects hull if it tolerates as many faults as box',
  },
} as const;

/** The validated configuration for a cluster of a given size. */
export interface Config {
  readonly grid: Grid;
  readonly epsilon: number;
  readonly validity: Validity;
  /** Number of Byzantine members tolerated. */
  readonly f: number;
  readonly maxRounds: number;
  readonly settings: SeriesSettings;
}

type Raw = Readonly<Record<string, unknown>>;

/** Returns the number of Byzantine members tolerated: n > (d + 2)f for hull (Vaidya, Garg 2013), n > 3f for box. */
export function faultsOf(validity: Validity, dimension: number, nodes: number): number {
  return Math.floor((nodes - 1) / (validity === 'hull' ? dimension + 2 : 3));
}

/** Returns the problems with a configuration for a cluster of this size. */
export function checkConfig(config: Raw, nodes: number): ConfigProblem[] {
  const problems = settingProblems({ integers: SETTINGS, numbers: NUMBERS, choices: CHOICES }, config);
  return problems.length > 0 ? problems : relationProblems(config, nodes);
}

/** Checks the constraints between settings, and those that depend on the cluster size. */
function relationProblems(config: Raw, nodes: number): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const { grid, validity, f, maxRounds } = mergeConfig(config, nodes);
  const { dimension } = grid;
  if (nodes > MAX_NODES)
    problems.push({
      key: 'nodes',
      allowed: `at most ${MAX_NODES}`,
      reason: `the safe area is too slow to compute for ${nodes} nodes, because it examines every subset of d points`,
    });
  if (validity === 'hull' && f === 0 && nodes > 3)
    problems.push({
      key: 'validity',
      allowed: `box or auto, or hull with at least ${dimension + 3} nodes`,
      reason: `hull validity in ${dimension} dimensions tolerates no fault with ${nodes} nodes`,
    });
  if (grid.limit > MAX_UNITS)
    problems.push({
      key: 'diameterBound',
      allowed: `at most ${MAX_UNITS * grid.spacing * 2} with this epsilon`,
      reason: 'coordinates must be exactly representable as integer multiples of the grid spacing',
    });
  const needed = 1 + sweepLength(validity, dimension) * sweepsFor(2 * grid.limit, grid.closeness);
  if (problems.length === 0 && needed > maxRounds)
    problems.push({
      key: 'maxRounds',
      allowed: `at least ${needed}`,
      reason: 'readings that are diameterBound apart need this many rounds to converge to within epsilon',
    });
  return problems;
}

/** Applies defaults and resolves `validity: auto`. Each setting in `config` must be valid on its own. */
export function mergeConfig(config: Raw, nodes: number): Config {
  const { dimension, maxRounds, ...integers } = withDefaults(SETTINGS, config);
  const epsilon = (config['epsilon'] as number | undefined) ?? NUMBERS.epsilon.default;
  const diameterBound = (config['diameterBound'] as number | undefined) ?? NUMBERS.diameterBound.default;
  const wanted = (config['validity'] as Validity | 'auto' | undefined) ?? 'auto';
  const isHullAsTolerant = faultsOf('hull', dimension, nodes) === faultsOf('box', dimension, nodes);
  const automatic = isHullAsTolerant ? 'hull' : 'box';
  const validity = wanted === 'auto' ? automatic : wanted;
  return {
    grid: new Grid(dimension, epsilon, diameterBound),
    epsilon,
    validity,
    f: faultsOf(validity, dimension, nodes),
    maxRounds,
    settings: integers,
  };
}
