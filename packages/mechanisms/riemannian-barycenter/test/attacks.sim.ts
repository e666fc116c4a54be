import { describe, expect, it } from 'vitest';
import { attacker, ATTACKERS, simulate, type Attacker } from '@hypersync/testkit/consensus';
import type { Op } from '@hypersync/interface';
import { IS_LONG } from '../../../../test/strict.ts';
import { simulation } from './simulation.ts';
import { referenceOf } from './spaces.ts';

/** An attacker that follows the protocol but keeps submitting readings at or creeping towards the edge of the ball. */
function lying(name: string, size: (n: number) => number): Attacker {
  return attacker(name, ({ init }) => {
    let next = init.now + 5000;
    let wishes = 0;
    const reference = referenceOf(String(init.config['manifold']), Number(init.config['dimension']));
    return {
      inputs(inputs, now) {
        if (now < next) return inputs;
        next = now + 15_000;
        const radius = Number(init.config['ballRadius'] ?? 0.7) * 0.999 * size(wishes);
        const velocity = Array.from({ length: reference.dimension }, (_, i) => (i === 0 ? -radius : 0));
        const op = { kind: 'input', value: reference.fromTangent(velocity) } as Op as never;
        return [...inputs, { t: 'propose', ticket: 2 ** 40 + wishes++, op, session: 0, sequence: 0 }];
      },
      nextDeadline: () => next,
    };
  });
}

const ADVERSARIES: Readonly<Record<string, Attacker>> = {
  extremal: lying('extremal', () => 1),
  jumping: lying('jumping', (n) => (n % 2 === 0 ? 1 : -1)),
  drifting: lying('drifting', (n) => Math.min(1, n / 40) * 2 - 1),
  equivocating: ATTACKERS.equivocating,
};

const CLUSTERS: readonly (readonly [manifold: string, dimension: number, nodes: number])[] = [
  ['euclidean', 2, 4],
  ['sphere', 2, 4],
  ['rotations', 3, 4],
  ['spd', 2, 4],
  ['hyperbolic', 2, 7],
];

describe.each(Object.entries(ADVERSARIES))('a member that is %s', (name, adversary) => {
  const names = Object.keys(ADVERSARIES);
  // Outside the scheduled run, the adversaries divide the manifolds among themselves.
  const clusters = CLUSTERS.filter((_, i) => IS_LONG || names[i % names.length] === name);

  it.each(clusters)(
    'cannot move the median away from the honest readings on %s %d, %d members',
    (manifold, dimension, nodes) => {
      const report = simulate({
        plugin: simulation.plugin,
        config: { ...simulation.config, manifold, dimension },
        space: simulation.space!,
        invariants: simulation.invariants!,
        nodes,
        seed: 11,
        attackers: nodes === 7 ? [adversary, adversary] : [adversary],
        duration: 300_000,
        faults: { loss: 0.02 },
      });
      expect(report.decisions).toBeGreaterThan(2);
    },
  );
});
