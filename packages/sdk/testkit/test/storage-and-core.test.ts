// @module-tag slow
import { describe, expect, it } from 'vitest';
import type { MechanismPlugin } from '@hypersync/interface';
import { runSimulation, simulate, type SimulationOptions } from '../src/consensus.ts';
import { capture } from '../src/compliance/captured.ts';
import { imageProblem } from '../src/compliance/state-checks.ts';
import { execute } from '../src/simulator/execute.ts';
import { toySynod } from './fixtures/toy-synod.ts';

type Options = SimulationOptions<'total-order'>;

/** What a program does that did not expect the data it reads. */
function stumble(): never {
  throw new TypeError("Cannot read properties of undefined (reading 'length')");
}

function traceOf(options: Options): string[] {
  const { world, report } = execute(options, true);
  expect(report.violation).toBeNull();
  return world.trace.lines.map(({ text }) => text);
}

describe('a failed flush', () => {
  const options = (seed: number): Options => ({ plugin: toySynod(), nodes: 3, seed, faults: { 'sync-error': 4 } });

  it('stops its node at once, which restarts from what is on disk', () => {
    const trace = traceOf(options(3));
    const failed = trace.findIndex((text) => text.includes('fsync fails'));
    const node = /n\d/.exec(trace[failed]!)![0];
    expect(trace[failed + 1]).toMatch(new RegExp(`^node ${node} crashes, losing`));
    const next = trace.slice(failed + 2).find((text) => text.startsWith(`node ${node} `));
    expect(next).toMatch(new RegExp(`^node ${node} starts from`));
  });
});

describe('a corrupt record', () => {
  const rotten: Options = { plugin: toySynod(), nodes: 5, seed: 2, faults: { 'bit-rot': 9, crash: 2 } };

  it('takes down its node, but never more nodes than the declared fault bound', () => {
    const trace = traceOf(rotten);
    const lost = trace.filter((text) => text.includes('has a corrupt record')).map((text) => /n\d/.exec(text)![0]);
    expect(lost).toHaveLength(2);
    for (const node of lost) {
      const after = trace.slice(trace.findIndex((text) => text.includes(`${node} has a corrupt record`)));
      expect(after.filter((text) => text.startsWith(`node ${node} starts`))).toEqual([]);
    }
  });

  it('loses no acknowledged write on the other nodes', () => {
    for (let seed = 1; seed <= 10; seed++) simulate({ ...rotten, seed });
  });
});

describe('a quorum that recovers before the other nodes', () => {
  const options: Options = { plugin: toySynod(), nodes: 5, seed: 1, duration: 1_000_000, core: true };

  it('serves requests and has all data until the others return', () => {
    const trace = traceOf(options);
    const away = /^nodes kept down until the core recovers: (.*)$/
      .exec(trace.find((text) => text.includes('kept down'))!)![1]!
      .split(', ');
    expect(away.length).toBeLessThanOrEqual(2);
    const [from, to] = ['recovery: core-serving', 'recovery: serving'].map((text) => trace.indexOf(text));
    const meanwhile = trace.slice(from, to);
    for (const node of away) {
      expect(meanwhile.filter((text) => text.startsWith(`node ${node} starts`))).toEqual([]);
      expect(trace.slice(0, to).findLast((text) => text.startsWith(`node ${node} starts`))).toBeDefined();
    }
    expect(meanwhile.some((text) => text.includes('recovery: core-settling'))).toBe(true);
  });

  it('exposes a mechanism that overstates its fault tolerance', () => {
    const plugin = toySynod();
    const faults = { ...plugin.descriptor.faults, liveness: { numerator: 1, denominator: 1 } };
    const boastful: MechanismPlugin<'total-order'> = { ...plugin, descriptor: { ...plugin.descriptor, faults } };
    const violations = Array.from(
      { length: 8 },
      (_, i) => runSimulation({ ...options, plugin: boastful, seed: i + 1, recoverWithin: 2_000_000 }).violation,
    );
    expect(violations.find((violation) => violation !== null)).toMatchObject({
      kind: 'liveness',
      message: expect.stringContaining('(phase core-serving). These nodes acknowledged no write'),
    });
  });
});

describe('a corrupt durable image', () => {
  const captured = capture({ plugin: toySynod() }, 3, 11);

  it('may be rejected with an explicit error', () => {
    const refusing: MechanismPlugin<'total-order'> = {
      ...toySynod(),
      create(init, image) {
        for (const [key, bytes] of image)
          if (captured.image.get(key)?.join() !== bytes.join()) throw new RangeError(`${key} is damaged`);
        if (image.size !== captured.image.size) throw new RangeError('a record is missing');
        return toySynod().create(init, image);
      },
    };
    expect(imageProblem(refusing, captured)).toBeNull();
  });

  it.each([
    ['throws an unrelated error at startup', stumble, /create failed with TypeError/],
    [
      'rejects an intact image',
      (): never => {
        throw new RangeError('no');
      },
      /threw on an intact image/,
    ],
  ])('fails the check for a mechanism that %s', (name, fail, message) => {
    const plugin: MechanismPlugin<'total-order'> = {
      ...toySynod(),
      create(init, image) {
        const damaged = [...captured.image].some(([key, bytes]) => image.get(key)?.join() !== bytes.join());
        if (damaged || name.startsWith('rejects')) fail();
        return toySynod().create(init, image);
      },
    };
    expect(imageProblem(plugin, captured)).toMatch(message);
  });

  it('fails the check for a mechanism that starts but later throws or delivers with a gap', () => {
    const wrap = (step: (effects: ReturnType<ReturnType<typeof toySynod>['create']>['step']) => typeof effects) => {
      const plugin: MechanismPlugin<'total-order'> = {
        ...toySynod(),
        create(init) {
          const inner = toySynod().create({ ...init, applied: 0 }, captured.image);
          return Object.assign(Object.create(inner) as typeof inner, { step: step(inner.step.bind(inner)) });
        },
      };
      return imageProblem(plugin, captured);
    };
    expect(wrap(() => stumble)).toMatch(/started, but then step threw TypeError/);
    expect(wrap((step) => step)).toMatch(/started, but then delivered index 1 after \d+/);
  });
});
