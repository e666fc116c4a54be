import { SERIES_SETTINGS, settingProblems, withDefaults, type SeriesSettings } from '@hypersync/consensus-kit';
import { MECHANISM_FEATURES, type ConfigProblem, type Micros } from '@hypersync/interface';
import { Ball } from './ball.ts';
import type { CentreKind, CentreOptions } from './centre.ts';
import { MANIFOLDS, type ManifoldId } from './manifolds/index.ts';
import { stepsFor, type Topology } from './topology.ts';

export const MAX_NODES = 64;

/** Step limit of the centre search. It normally converges within 100 steps; stopping earlier gives a wrong centre. */
const MAX_STEPS = 1000;

const SETTINGS = {
  ...SERIES_SETTINGS,
  dimension: {
    min: 1,
    max: 16,
    default: 2,
    reason: 'this is the dimension of the manifold, or the matrix size for spd',
  },
  maxRounds: { min: 1, max: 10_000, default: 200, reason: 'this limits the number of steps in mode "iterate"' },
  quantizationBits: {
    min: 8,
    max: 48,
    default: 40,
    reason: 'output coordinates are rounded to this many binary places',
  },
  deltaMs: { min: 1, max: 60_000, default: 50, reason: 'this is the assumed message delay once the network is stable' },
} as const;

const NUMBERS = {
  epsilon: {
    default: 1e-6,
    min: 1e-12,
    max: 1,
    reason: 'this is the largest allowed distance between two outputs in mode "iterate"',
  },
  ballRadius: {
    default: 0.7,
    min: 1e-9,
    max: 1e6,
    reason: 'readings farther than this from the base point are rejected',
  },
  huberWidth: { default: 0.1, min: 1e-9, max: 1e6, reason: 'the Huber loss is quadratic up to this distance' },
} as const;

const CHOICES = {
  manifold: { allowed: Object.keys(MANIFOLDS), reason: 'readings are points on this manifold' },
  mode: {
    allowed: ['agree', 'iterate'],
    reason:
      '"agree" is exact and tolerates f < n/3 Byzantine members; "iterate" converges step by step and tolerates none',
  },
  centre: {
    allowed: ['median', 'mean', 'huber'],
    reason: 'this selects the estimator; one Byzantine member can bias the mean within the ball',
  },
  topology: {
    allowed: ['complete', 'ring'],
    reason: 'this selects the neighbors that a member moves towards in mode "iterate"',
  },
} as const;

/** The validated configuration for a cluster of a given size. */
export interface Config {
  readonly manifoldId: ManifoldId;
  readonly ball: Ball;
  readonly mode: 'agree' | 'iterate';
  readonly centre: CentreOptions;
  readonly topology: Topology;
  /** Used only in mode `iterate`. Mode `agree` is exact. */
  readonly epsilon: number;
  readonly maxRounds: number;
  readonly delta: Micros;
  /** Number of Byzantine members tolerated. */
  readonly f: number;
  readonly settings: SeriesSettings;
}

type Raw = Readonly<Record<string, unknown>>;

/** Returns the problems with a configuration for a cluster of this size. */
export function checkConfig(config: Raw, nodes: number): ConfigProblem[] {
  const problems = settingProblems({ integers: SETTINGS, numbers: NUMBERS, choices: CHOICES }, config);
  return problems.length > 0 ? problems : relationProblems(config, nodes);
}

/** Checks the constraints between settings, and those that depend on the cluster size. */
function relationProblems(config: Raw, nodes: number): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const manifoldId = (config['manifold'] as ManifoldId | undefined) ?? 'sphere';
  const { min, max } = MANIFOLDS[manifoldId];
  const dimension = dimensionOf(config, manifoldId);
  if (nodes > MAX_NODES)
    problems.push({
      key: 'nodes',
      allowed: `at most ${MAX_NODES}`,
      reason: `an agreement takes O(n^3) messages, which is too many for ${nodes} nodes`,
    });
  if (dimension < min || dimension > max)
    problems.push({
      key: 'dimension',
      allowed: min === max ? `${min}` : `${min} to ${max}`,
      reason: `the ${manifoldId} manifold supports only these dimensions`,
    });
  if (problems.length > 0) return problems;
  const { ball, centre, mode, epsilon, maxRounds, topology } = mergeConfig(config, nodes);
  const { mean, median } = ball.manifold.uniqueWithin;
  const unique = centre.kind === 'mean' && mode === 'agree' ? mean : median;
  const most = Math.min(MANIFOLDS[manifoldId].radius, unique);
  if (!(ball.radius < unique && ball.radius <= most))
    problems.push({
      key: 'ballRadius',
      allowed: unique <= MANIFOLDS[manifoldId].radius ? `less than ${unique}` : `at most ${most}`,
      reason:
        unique <= MANIFOLDS[manifoldId].radius
          ? `in a larger ball of the ${manifoldId} manifold the ${centre.kind} need not be unique (Afsari 2011)`
          : `coordinates farther from the base point of the ${manifoldId} manifold lose too much precision`,
    });
  const needed = mode === 'agree' ? 0 : stepsFor(nodes, topology, ball.manifold.curvatureScale, ball.radius, epsilon);
  if (needed > maxRounds)
    problems.push({
      key: 'maxRounds',
      allowed: `at least ${needed}`,
      reason: `${nodes} members that start ${2 * ball.radius} apart need this many steps to converge to within epsilon`,
    });
  return problems;
}

/** Returns the configured dimension. It defaults to 3 for rotations, which support no other. */
function dimensionOf(config: Raw, manifold: ManifoldId): number {
  const byDefault = manifold === 'rotations' ? 3 : SETTINGS.dimension.default;
  return (config['dimension'] as number | undefined) ?? byDefault;
}

/** Applies defaults. Each setting in `config` must be valid on its own. */
export function mergeConfig(config: Raw, nodes: number, featureVersion = 0): Config {
  const { maxRounds, quantizationBits, deltaMs, dimension: _, ...integers } = withDefaults(SETTINGS, config);
  const number = (key: keyof typeof NUMBERS): number => (config[key] as number | undefined) ?? NUMBERS[key].default;
  const choice = <T>(key: keyof typeof CHOICES, byDefault: T): T => (config[key] as T | undefined) ?? byDefault;
  const manifoldId = choice<ManifoldId>('manifold', 'sphere');
  const mode = choice<'agree' | 'iterate'>('mode', 'agree');
  const manifold = MANIFOLDS[manifoldId].make(dimensionOf(config, manifoldId));
  const isWhole = manifoldId === 'rotations' && featureVersion >= MECHANISM_FEATURES.anyRotation;
  // The centre search ends at an eighth of the quantization step.
  let tolerance = 0.125;
  for (let i = 0; i < quantizationBits; i++) tolerance /= 2;
  return {
    manifoldId,
    ball: new Ball(manifold, number('ballRadius'), quantizationBits, isWhole),
    mode,
    centre: {
      kind: choice<CentreKind>('centre', 'median'),
      huberWidth: number('huberWidth'),
      tolerance,
      maxSteps: MAX_STEPS,
      mayBeScattered: isWhole,
    },
    topology: choice<Topology>('topology', 'complete'),
    epsilon: number('epsilon'),
    maxRounds,
    delta: deltaMs * 1000,
    f: mode === 'agree' ? Math.floor((nodes - 1) / 3) : 0,
    settings: integers,
  };
}
