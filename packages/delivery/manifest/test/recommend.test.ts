import { describe, expect, it } from 'vitest';
import {
  compareMechanisms,
  loadCatalog,
  messagesPerDecision,
  recommend,
  survives,
  usageOf,
  type Recommendation,
  type Requirements,
} from '../src/index.ts';

const catalog = loadCatalog();
const source = (id: string) => catalog.mechanisms.find((mechanism) => mechanism.id === id)!;

function recommendFor(wanted: Partial<Requirements>, from = catalog): readonly Recommendation[] {
  return recommend(from, {
    nodes: 3,
    consistency: 'order',
    faults: 'crash',
    failures: 1,
    roundTripMs: null,
    memoryBytes: null,
    cpuCores: null,
    tier: null,
    ...wanted,
  });
}

describe('recommend', () => {
  it.each([
    ['a replicated state machine', {}, 'raft'],
    ['linearizable keys', { consistency: 'linearizable' }, 'quorum'],
    ['linearizable keys with locks', { consistency: 'linearizable', needs: ['locks'] }, 'raft'],
    ['linearizable keys with watches', { consistency: 'linearizable', needs: ['watches'] }, 'raft'],
    ['eventual consistency with watches', { consistency: 'eventual', needs: ['watches'] }, 'merkle-tree'],
    ['its own state machine', { consistency: 'eventual', needs: ['state-machine'] }, 'raft'],
    ['distant members', { nodes: 5, roundTripMs: 300 }, 'raft'],
    ['distant members in CORE', { nodes: 5, roundTripMs: 300, tier: 'core' }, 'simple-bft'],
    ['Byzantine faults', { faults: 'byzantine', nodes: 4 }, 'hotstuff'],
    ['Byzantine faults in CORE', { faults: 'byzantine', nodes: 4, tier: 'core' }, 'simple-bft'],
    ['causal consistency', { consistency: 'causal' }, 'vector-clock'],
    ['approximate agreement', { consistency: 'approximate', faults: 'byzantine', nodes: 4 }, 'riemannian-barycenter'],
  ] as const)('picks the best mechanism for %s', (_, wanted, mechanism) => {
    const [first] = recommendFor(wanted);
    expect(first).toMatchObject({ mechanism, fits: true });
  });

  it('gives the reasons why each other mechanism does not fit', () => {
    const reasons = new Map(
      recommendFor({ faults: 'byzantine', nodes: 3, tier: 'basic', roundTripMs: 1500 }).map((one) => [
        one.mechanism,
        one.reasons,
      ]),
    );
    expect(reasons.get('raft')).toEqual([
      'does not tolerate Byzantine faults',
      'supports round-trip times up to 1000 ms',
    ]);
    expect(reasons.get('pbft')).toContain('needs at least 4 nodes');
    expect(reasons.get('pbft')).toContain('tolerates the loss of 0 of 3 nodes, not 1');
    expect(reasons.get('pbft')).toContain('needs the Advanced tier');
    expect(reasons.get('crdt')).toContain('provides only eventual consistency');
  });

  it('names longer timeouts only where the defaults are too short', () => {
    expect(recommendFor({ roundTripMs: 100 })[0]).not.toHaveProperty('settings');
    expect(recommendFor({ roundTripMs: 250 })[0]?.settings).toEqual({
      electionTimeoutMs: 3000,
      heartbeatIntervalMs: 300,
    });
  });

  it('reports zero tolerated failures for a mechanism without fault tolerance', () => {
    const raft = source('raft');
    const fixed = { ...raft, capabilities: { ...raft.capabilities, tolerates: 'none' } } as const;
    expect([1, 3, 25].map((nodes) => survives(fixed, nodes))).toEqual([0, 0, 0]);
  });

  it('names the lowest tier that allows the node count', () => {
    const [first] = recommendFor({ nodes: 13, tier: 'basic' }).filter(({ mechanism }) => mechanism === 'raft');
    expect(first).toMatchObject({ fits: false, tier: 'pro', reasons: ['needs the PRO tier for 13 nodes'] });
  });

  it('judges memory by the whole node, whatever a profile claims', () => {
    const gossip = source('gossip');
    const profile = { ...gossip.profile, memoryBytes: 2 ** 20 };
    for (const id of ['gossip', 'own'])
      expect(usageOf({ ...gossip, id, profile }).nodeMemoryBytes).toBeGreaterThan(2 ** 26);
    expect(recommendFor({ consistency: 'eventual', memoryBytes: 2 ** 26 }).filter(({ fits }) => fits)).toEqual([]);
  });

  it('offers the choice within the tier that keeps the guarantee, if nothing there fits', () => {
    const nearest = (all: readonly Recommendation[]) => all.filter(({ nearestIn }) => nearestIn !== undefined);
    const offer = [{ mechanism: 'simple-bft', nearestIn: 'core', fits: false }];
    expect(nearest(recommendFor({ tier: 'core' }))).toMatchObject(offer);
    expect(nearest(recommendFor({}, { ...catalog, installed: { tier: 'core', unplaced: [] } }))).toMatchObject(offer);
    expect(nearest(recommendFor({ tier: 'basic' }))).toEqual([]);
  });

  it('excludes mechanisms that need a larger machine', () => {
    const reasons = recommendFor({ memoryBytes: 2 ** 20, cpuCores: 0.1 }).flatMap((one) => one.reasons);
    expect(reasons).toContain(`needs ${usageOf(source('raft')).nodeMemoryBytes / 2 ** 20} MiB`);
    expect(reasons).toContain('needs 1 core');
  });
});

describe('messages per decision', () => {
  it('match the measurements, and are interpolated and extrapolated from them', () => {
    const raft = source('raft');
    for (const { nodes, messages } of raft.costs) expect(messagesPerDecision(raft, nodes)).toBeCloseTo(messages);
    const [at3, at6, at64] = [3, 6, 64].map((nodes) => messagesPerDecision(raft, nodes) ?? 0);
    const [at4, at8, , at32] = raft.costs.map(({ messages }) => messages);
    expect(at3).toBeGreaterThan(0.6 * at4!);
    expect(at3).toBeLessThan(at4!);
    expect(at6).toBeGreaterThan(at4!);
    expect(at6).toBeLessThan(at8!);
    expect(at64).toBeGreaterThan(1.5 * at32!);
    expect(messagesPerDecision(source('geometric-consensus'), 4)).toBeNull();
  });
});

describe('compare', () => {
  it('marks the best value of each aspect, and none if all are equal', () => {
    const aspects = compareMechanisms([source('raft'), source('pbft')], 4);
    const best = (title: string) => aspects.find((aspect) => aspect.title === title)?.values.map((value) => value.best);
    expect(best('fault model')).toEqual([false, true]);
    expect(best('messages per decision')).toEqual([true, false]);
    expect(best('guarantee')).toEqual([false, false]);
    expect(best('leader-based')).toEqual([false, false]);
  });
});
