import { describe, expect, it } from 'vitest';
import type { MechanismPlugin } from '@hypersync/interface';
import {
  addTotals,
  campaignRun,
  runCampaign,
  sizeWithFaulty,
  unmet,
  type CampaignRun,
  type CampaignTotals,
  type ComplianceOptions,
} from '../src/consensus.ts';
import { possibleFaults } from '../src/compliance/campaign.ts';
import { FAULT_KINDS } from '../src/simulator/options.ts';
import { toySynod } from './fixtures/toy-synod.ts';

const options: ComplianceOptions<'total-order'> = { plugin: toySynod(), duration: 1_000_000 };

function withFaults(numerator: number, denominator: number, minNodes: number): MechanismPlugin<'total-order'> {
  const plugin = toySynod();
  const bound = { numerator, denominator };
  const faults = { model: 'byzantine', safety: bound, liveness: bound, minNodes } as const;
  return { ...plugin, descriptor: { ...plugin.descriptor, faults } };
}

const sizeOf = ({ nodes, members }: CampaignRun['options']) => nodes ?? members!.length;

describe('the scenario of a seed', () => {
  const runs = Array.from({ length: 200 }, (_, i) => campaignRun(options, i + 1));

  it('depends only on the seed', () => {
    const plain = (seed: number) => JSON.stringify(campaignRun(options, seed));
    expect(plain(7)).toBe(plain(7));
  });

  it('covers every size and fault mix, with attackers only for Byzantine mechanisms', () => {
    expect(new Set(runs.map((one) => sizeOf(one.options)))).toEqual(new Set([3, 5]));
    expect(new Set(runs.map(({ mix }) => mix))).toEqual(new Set(['swarm', 'bad network', 'restarts', 'no faults']));
    expect(runs.filter(({ options: run }) => run.attackers !== undefined)).toEqual([]);
  });

  it('keeps attackers within the declared bound', () => {
    const byzantine = { ...options, plugin: withFaults(1, 3, 4) };
    const attacked = runs.map((_, i) => campaignRun(byzantine, i + 1)).filter(({ options: run }) => run.attackers);
    expect(attacked.length).toBeGreaterThan(50);
    for (const { options: run, mix } of attacked) {
      expect(sizeOf(run)).toBe(3 * run.attackers!.length + 1);
      expect(mix).toContain(run.attackers![0]!.name);
    }
  });

  it('sometimes has unequal weights if they are supported, and keeps attackers within the weight bound', () => {
    const plugin = withFaults(1, 3, 4);
    const { capabilities } = plugin.descriptor;
    const descriptor = { ...plugin.descriptor, capabilities: { ...capabilities, weights: true } };
    const drawn = runs.map((_, i) => campaignRun({ ...options, plugin: { ...plugin, descriptor } }, i + 1));
    const weighed = drawn.filter(({ options: { members } }) => members !== undefined);
    expect(weighed.length).toBeGreaterThan(10);
    expect(weighed.length).toBeLessThan(50);
    for (const { options: run, variation } of weighed) {
      const falling = run.members!.map(({ weight }) => weight).toSorted((a, b) => b - a);
      const sum = (weights: readonly number[]) => weights.reduce((all, one) => all + one, 0);
      expect(new Set(falling).size).toBeGreaterThan(1);
      expect(3 * sum(falling.slice(0, run.attackers?.length ?? 0))).toBeLessThan(sum(falling));
      expect(variation).toEqual(['unequal weights']);
    }
  });

  it('sometimes uses a variant that is valid for its size, and is otherwise unchanged', () => {
    const validateConfig = ({ mode }: Readonly<Record<string, unknown>>, nodes: number) =>
      mode === 'five' && nodes < 5 ? [{ key: 'mode', allowed: '', reason: '' }] : [];
    const plugin = { ...options.plugin, validateConfig };
    const variants = [{ mode: 'any' }, { mode: 'five' }];
    const drawn = runs.map((_, i) => campaignRun({ ...options, plugin, config: { mode: '' }, variants }, i + 1));
    const modes = drawn.map(({ options: run }) => `${String(run.config?.['mode'])} of ${sizeOf(run)}`);
    expect(new Set(modes)).toEqual(new Set([' of 3', ' of 5', 'any of 3', 'any of 5', 'five of 5']));
    expect(modes.filter((mode) => mode.startsWith(' ')).length).toBeGreaterThan(120);
    for (const [i, { options: run }] of drawn.entries()) expect(run.faults).toEqual(runs[i]!.options.faults);
  });

  it.each([
    [1, 3, 4, 1, 4],
    [1, 3, 4, 2, 7],
    [1, 5, 4, 1, 6],
    [1, 3, 9, 1, 9],
  ])(
    'with a fault bound below %i/%i and at least %i nodes, %i faulty nodes need %i nodes in total',
    (n, d, least, f, size) => {
      expect(sizeWithFaulty({ plugin: withFaults(n, d, least) }, f)).toBe(size);
    },
  );
});

describe('the possible faults', () => {
  it('include every kind, except disk loss if no node may be lost', () => {
    const least = { numerator: 0, denominator: 1 };
    const { descriptor } = options.plugin;
    const plugin = {
      ...options.plugin,
      descriptor: { ...descriptor, faults: { ...descriptor.faults, liveness: least } },
    };
    expect(possibleFaults(options)).toEqual(FAULT_KINDS);
    expect(possibleFaults({ ...options, plugin })).toEqual(FAULT_KINDS.filter((kind) => kind !== 'bit-rot'));
    const none: CampaignTotals = { ...runCampaign(options, 1, 1), faults: {} };
    expect(unmet({ ...options, plugin }, none)).not.toContain('bit-rot');
  });
});

describe('a campaign', () => {
  it('gives the same totals whether it runs in one part or several', () => {
    const parts = [runCampaign(options, 1, 2), runCampaign(options, 3, 1), runCampaign(options, 4, 2)];
    const whole = runCampaign(options, 1, 5);
    expect(parts.reduce((sum, part) => addTotals(sum, part))).toEqual(whole);
    expect(whole.hashes).toHaveLength(5);
    expect(whole.events).toBeGreaterThan(5000);
  });

  it('stops at the first violation and reports it', () => {
    const totals = runCampaign({ ...options, plugin: toySynod('delivers-twice') }, 1, 20);
    expect(totals.broken).toMatchObject({ seed: totals.seeds, violation: { check: 'order' } });
    expect(totals.seeds).toBeLessThan(20);
  });
});

describe('coverage', () => {
  it('counts the runs that reached each goal, and lists the goals never reached', () => {
    const sometimes = [
      { name: 'a second round', seen: (node: { status: { term: number } | null }) => (node.status?.term ?? 0) > 1 },
      { name: 'an unreachable goal', seen: () => false },
    ];
    const totals = runCampaign({ ...options, sometimes }, 1, 4);
    expect(totals.coverage).toMatchObject({ 'a second round': 4, 'an unreachable goal': 0, 'term change': 4 });
    expect(unmet({ ...options, sometimes }, totals)).toContain('an unreachable goal');
    expect(unmet({ ...options, sometimes }, totals)).not.toContain('a second round');
  });

  it('requires the goals that the capabilities imply, and every kind of fault', () => {
    const none: CampaignTotals = { ...runCampaign(options, 1, 1), faults: {}, coverage: {} };
    const { descriptor } = options.plugin;
    const capabilities = { ...descriptor.capabilities, leader: true, snapshot: 'log', stop: 'stop-sign' } as const;
    const plugin = { ...options.plugin, descriptor: { ...descriptor, capabilities } };
    const missing = unmet({ ...options, plugin }, none);
    expect(missing).toEqual(
      expect.arrayContaining(['loss', 'power-cut', 'lost-writes', 'leader change', 'snapshot install', 'seal']),
    );
    const all = Object.fromEntries(missing.map((name) => [name, 1]));
    expect(unmet({ ...options, plugin }, { ...none, faults: all, coverage: all })).toEqual([]);
  });
});
