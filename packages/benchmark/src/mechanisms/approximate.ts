import type { MechanismPlugin } from '@hypersync/interface';
import { pluginOf } from '../plugins.ts';
import { median, type BenchmarkRow } from '../result.ts';
import { seededIntegers } from '../random.ts';
import { AgreementCluster } from './agreement-cluster.ts';
import { writeApproximatePage, type Cell, type Curves } from './approximate-page.ts';

type Plugin = MechanismPlugin<'approximate'>;

const SIZES = [4, 7, 10, 13];
const DIMENSIONS = [1, 2, 3, 4, 5];
/** Number of agreements measured per cluster size, after `WARM_UP_MS` of CPU time. */
const AGREEMENTS = 3;
const WARM_UP_MS = 400;
const GRAINS = 1 << 20;

/** The manifolds to measure. `velocity` is the number of coordinates of a tangent vector. */
const MANIFOLDS: readonly { readonly manifold: string; readonly dimension: number; readonly velocity: number }[] = [
  { manifold: 'euclidean', dimension: 2, velocity: 2 },
  { manifold: 'euclidean', dimension: 16, velocity: 16 },
  { manifold: 'sphere', dimension: 2, velocity: 2 },
  { manifold: 'sphere', dimension: 16, velocity: 16 },
  { manifold: 'rotations', dimension: 3, velocity: 3 },
  { manifold: 'spd', dimension: 2, velocity: 3 },
  { manifold: 'spd', dimension: 4, velocity: 10 },
  { manifold: 'spd', dimension: 6, velocity: 21 },
  { manifold: 'hyperbolic', dimension: 2, velocity: 2 },
  { manifold: 'hyperbolic', dimension: 16, velocity: 16 },
];
const RADIUS = 0.7;

/**
 * Measures CPU time per member and round by cluster size and dimension, and writes a page per mechanism. Runs have no
 * faults, variable link delays, and readings spread over the allowed range.
 */
export async function approximateRows(): Promise<readonly BenchmarkRow[]> {
  const geometric = geometricCurves((await pluginOf('geometric-consensus')) as Plugin);
  const riemannian = riemannianCurves((await pluginOf('riemannian-barycenter')) as Plugin);
  return [geometric, riemannian].flatMap((curves) => {
    writeApproximatePage(curves);
    return curves.lines.flatMap(({ name, cells }) =>
      cells.map(({ nodes, milliseconds }) => ({
        group: 'approximate',
        what: `${curves.id}, ${name}: n = ${nodes}`,
        unit: 'ms',
        ours: milliseconds,
        peer: null,
        budget: null,
      })),
    );
  });
}

function geometricCurves(plugin: Plugin): Curves {
  const curve = (validity: 'hull' | 'box', dimension: number) => {
    // Tolerating one Byzantine member with a convex hull in d dimensions takes d + 3 members.
    const sizes = SIZES.filter((nodes) => validity === 'box' || nodes >= dimension + 3);
    const config = { dimension, validity, maxRounds: 256 };
    return {
      name: `${validity}, ${dimension} dimension${dimension === 1 ? '' : 's'}`,
      cells: sizes.map((nodes) => measure(plugin, nodes, config, 'first round', () => readings(nodes, dimension, 499))),
    };
  };
  const hull = DIMENSIONS.map((dimension) => curve('hull', dimension));
  const box = DIMENSIONS.map((dimension) => curve('box', dimension));
  return {
    id: plugin.descriptor.id,
    title: 'Geometric Consensus',
    round:
      'Only the first round is timed. In it, members broadcast their values, report which values they received, and move to the\ncenter of the safe area. If all received the same values, later rounds have little to compute.',
    lines: [...hull, ...box],
  };
}

function riemannianCurves(plugin: Plugin): Curves {
  const curve = (mode: 'agree' | 'iterate', { manifold, dimension, velocity }: (typeof MANIFOLDS)[number]) => {
    const config = { manifold, dimension, mode, ballRadius: RADIUS, maxRounds: 1000 };
    return {
      name: `${mode}, ${manifold} ${dimension}`,
      cells: SIZES.map((nodes) =>
        measure(plugin, nodes, config, mode === 'agree' ? 'agreement' : 'step', () =>
          readings(nodes, velocity, (0.99 * RADIUS) / Math.sqrt(velocity)),
        ),
      ),
    };
  };
  const agree = MANIFOLDS.map((manifold) => curve('agree', manifold));
  const iterate = MANIFOLDS.map((manifold) => curve('iterate', manifold));
  return {
    id: plugin.descriptor.id,
    title: 'Riemannian Barycenter',
    round:
      'In `agree` mode, a round is one agreement on the set of readings and its median. In `iterate` mode, it is one step\ntowards the values of the other members.',
    lines: [...agree, ...iterate],
  };
}

/** The unit of work that CPU time is reported for. */
type Per = 'first round' | 'agreement' | 'step';

function measure(
  plugin: Plugin,
  nodes: number,
  config: Readonly<Record<string, unknown>>,
  per: Per,
  readingsOf: () => readonly (readonly number[])[],
): Cell {
  const cluster = new AgreementCluster(plugin, nodes, config, draw);
  const times: number[] = [];
  const counts: number[] = [];
  for (let spent = 0; spent < WARM_UP_MS;) spent += cluster.agree(readingsOf()).cpu;
  for (let agreement = 0; agreement < AGREEMENTS; agreement++) {
    const { cpu, firstRound, rounds } = cluster.agree(readingsOf());
    const steps = rounds.reduce((sum, count) => sum + count, 0);
    times.push(per === 'first round' ? firstRound / nodes : cpu / (per === 'agreement' ? nodes : steps));
    counts.push(per === 'agreement' ? 1 : steps / nodes);
  }
  return { nodes, milliseconds: median(times), rounds: median(counts) };
}

const draw = seededIntegers(9);

/** Draws `count` readings whose coordinates lie between -`most` and `most`. */
function readings(count: number, dimension: number, most: number): number[][] {
  const coordinate = (): number => most * ((2 * draw(GRAINS)) / GRAINS - 1);
  return Array.from({ length: count }, () => Array.from({ length: dimension }, coordinate));
}
