import type { FormatRange, MechanismPlugin } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { Cluster } from '../src/clusters/log-cluster.ts';
import { descriptorProblems } from '../src/compliance/descriptor-rules.ts';
import { simulationOf } from '../src/compliance/options.ts';
import { runSimulation } from '../src/consensus.ts';
import { toySynod } from './fixtures/toy-synod.ts';

/** Returns the formats with which the members of a build were created. */
function formatsIn(formats: FormatRange, run: (plugin: MechanismPlugin<'total-order'>) => unknown): unknown[] {
  const toy = toySynod();
  const seen = new Set<number | undefined>();
  run({
    ...toy,
    descriptor: { ...toy.descriptor, formats },
    create(init, image) {
      seen.add(init.format);
      return toy.create(init, image);
    },
  });
  return [...seen];
}

const BRIEF = { nodes: 3, seed: 1, duration: 10_000, faults: 'none' } as const;

it.each([
  [{}, 3],
  [{ format: 2 }, 2],
  [{ format: 1 }, undefined],
  [{ featureVersion: 4 }, undefined],
])('with the options %j, the simulator and a scripted cluster pass the format %s', (options, format) => {
  const range = { min: 1, max: 3 };
  expect(formatsIn(range, (plugin) => runSimulation({ plugin, ...BRIEF, ...options }))).toEqual([format]);
  expect(formatsIn(range, (plugin) => new Cluster(plugin, ['n1'], options))).toEqual([format]);
});

it('a format that the build does not declare is refused', () => {
  expect(() => runSimulation({ plugin: toySynod(), ...BRIEF, format: 2 })).toThrow('cannot run format 2');
});

it('the conformance suite spreads its seeds over the declared formats, and gives most to the newest', () => {
  const toy = toySynod();
  const plugin = { ...toy, descriptor: { ...toy.descriptor, formats: { min: 2, max: 4 } } };
  const formats = Array.from({ length: 15 }, (_, i) => simulationOf({ plugin }, 3, i + 1).format);
  expect(formats.join('')).toBe('444334442244433');
});

it('the conformance suite names the missing field of a descriptor', () => {
  const { descriptor } = toySynod();
  const faults = { ...descriptor.faults, safety: undefined as never };
  expect(descriptorProblems({ ...descriptor, faults })).toEqual([expect.stringContaining('faults.safety is missing')]);
});
