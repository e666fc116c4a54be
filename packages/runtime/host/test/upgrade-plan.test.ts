import type { Offer, Selector } from '@hypersync/base/updater';
import { describe, expect, it } from 'vitest';
import { answerPeer, collectAnswers, planOf, selectorOf, upgradeFrom, type Answer } from '../src/upgrade/plan.ts';
import type { ClusterView } from '../src/upgrade/turn.ts';
import { ClusterUpgrades } from '../src/upgrade/upgrades.ts';

const CLUSTER: ClusterView = {
  fingerprint: '',
  members: ['a'],
  up: ['a'],
  connected: [],
  leader: 'a',
  isReady: true,
  fault: null,
  isMigrating: false,
  isQuorum: (members) => members.length > 0,
};

function problemsIfRemoving(id: string, channel: string | null): readonly string[] {
  const changes = [{ id, from: '1.1.0', to: null }];
  const about = { release: 3, name: null, notes: null, recalls: [], warnings: [] };
  const offer: Offer = { ...about, channel, changesChoice: false, generation: null, changes };
  const answer = { offer, problem: null, running: { generation: 1, release: 3 } };
  return planOf(new Map([['a', answer]]), CLUSTER, 'raft').problems;
}

it('refuses a plan that removes the running mechanism, and names a pin as the cause', () => {
  expect(problemsIfRemoving('raft', null)).toEqual([expect.stringMatching(/pinned.*raft.*--channel/)]);
  expect(problemsIfRemoving('raft', 'stable')).toEqual([expect.not.stringContaining('pinned')]);
  expect(problemsIfRemoving('paxos', null)).toEqual([]);
});

it('believes a recall only if enough Byzantine members report it', () => {
  const cluster = {
    ...CLUSTER,
    members: ['a', 'b', 'c', 'd'],
    canAuthorize: (ids: readonly string[]) => ids.length > 1,
  };
  const about = { release: 3, name: null, notes: null, channel: null, changesChoice: false, generation: null };
  const offer: Offer = { ...about, changes: [], warnings: [], recalls: [{ id: 'runtime', description: 'Recalled.' }] };
  const recallIfReportedBy = (...ids: string[]) =>
    planOf(new Map(ids.map((id) => [id, { offer, problem: null, running: null }])), cluster, 'pbft').recall;
  expect([recallIfReportedBy('a'), recallIfReportedBy('a', 'b')]).toEqual([null, 'Recalled.']);
});

it('asks for a release that was rolled back only if an operator names the channel', () => {
  const targets = [{ channel: 'stable', isAsked: true }, { channel: 'stable' }, { isAsked: true }];
  expect(targets.map((target) => selectorOf(target).isAsked)).toEqual([true, false, false]);
});

it('records which members do not run the release at the start', () => {
  const member = (id: string, from: number) => ({ id, from, changes: [], restarts: from !== 3, warnings: [] });
  const members = [member('a', 2), member('b', 3)];
  const plan = { ...planOf(new Map(), CLUSTER, 'raft'), release: 3, members, isPending: true, problems: [] };
  expect(upgradeFrom(plan, { by: 'admin' }, { number: 1, cluster: '', startedAt: 0 }).outdated).toEqual(['a']);
});

function answerOf(running: number, offered: Pick<Offer, 'release'> & Partial<Offer>): Answer {
  const about = { name: null, notes: null, channel: 'stable', changesChoice: false, generation: null };
  const offer = { ...about, changes: [], recalls: [], warnings: [], ...offered };
  return { offer, problem: null, running: { generation: 1, release: running } };
}

it('lets the updater say whether a release is behind, whatever its number', () => {
  const offers = [
    { release: 4, isBehind: false },
    { release: 6, isBehind: true },
  ];
  const plans = offers.map((offer) => planOf(new Map([['a', answerOf(5, offer)]]), CLUSTER, 'raft'));
  expect(plans.map(({ isBehind = false }) => isBehind)).toEqual([false, true]);
});

it('keeps a member on a required step until the others have passed it', async () => {
  const toStep = { release: 2, target: 3 };
  const answers = await collectAnswers(
    selectorOf({}),
    async ({ step }) =>
      new Map([
        ['a', answerOf(2, step === 2 ? toStep : { release: 3 })],
        ['b', answerOf(1, toStep)],
      ]),
  );
  const cluster = { ...CLUSTER, members: ['a', 'b'], up: ['a', 'b'] };
  expect(planOf(answers, cluster, 'raft')).toMatchObject({ ...toStep, problems: [] });
});

it.each([
  ['the others have rolled back', 'ab', 1, true, 1],
  ['only one host has rolled back', 'a', 1, true, 2],
  ['it still runs the release', 'ab', 2, true, 2],
  ['the others lack the weight', 'ab', 1, false, 2],
])(
  'a host learns to skip a release only from a rollback of the cluster: %s',
  async (_, knowing, runs, hasWeight, offered) => {
    const answers = await collectAnswers(
      selectorOf({}),
      async ({ declined }) => {
        const offerOf = (id: string) =>
          knowing.includes(id) || declined?.includes(2) ? { release: 1, declined: [2] } : { release: 2 };
        return new Map(['a', 'b', 'c'].map((id) => [id, answerOf(id === 'c' ? runs : 1, offerOf(id))]));
      },
      () => hasWeight,
    );
    expect(answers.get('c')?.offer?.release).toBe(offered);
  },
);

it.each([
  ['a', []],
  ['abc', [2]],
])('a Byzantine member declines a release on the word of enough members: %s', async (knowing, expected) => {
  const cluster = {
    ...CLUSTER,
    members: ['a', 'b', 'c', 'd'],
    canAuthorize: (ids: readonly string[]) => ids.length > 1,
  };
  const declining = (declined: readonly number[] = []) => answerOf(1, { release: 1, declined });
  const { offer } = await answerPeer(
    { ...selectorOf({}), declined: [2, 3] },
    cluster,
    async ({ declined }) => declining(declined),
    async (_, members) => new Map(members.map((id) => [id, declining(knowing.includes(id) ? [2] : [])])),
  );
  expect(offer?.declined).toEqual(expected);
});

it.each([
  ['stopped', 8],
  ['rolled-back', 8],
  ['cancelled', undefined],
] as const)('a plan after an upgrade that was %s has the hosts compare contents with: %s', async (outcome, sameAs) => {
  const earlier = planOf(new Map([['a', answerOf(7, { release: 8 })]]), CLUSTER, 'raft');
  const upgrade = upgradeFrom(earlier, { by: 'ops', allowDowntime: true }, { number: 1, cluster: '', startedAt: 0 });
  const offer = async ({ stopped, byContents }: Selector): Promise<Answer> =>
    answerOf(7, { release: 9, repeatsStopped: stopped === 8, generation: byContents ? 1 : null, installsOnly: true });
  const ignore = (): void => {};
  await using upgrades = new ClusterUpgrades(
    {
      self: 'a',
      generation: 1,
      release: 7,
      tier: 'pro',
      link: { run: 1, updater: null, tell: ignore, offer, onChange: ignore },
      calls: { call: async () => new Uint8Array(), serve: () => ignore },
      cluster: () => CLUSTER,
      mechanism: () => 'raft',
      save: async () => {},
      handOver: () => false,
      onChange: ignore,
      onError: ignore,
      monotonic: () => 0,
      wall: () => 0,
    },
    { upgrade, step: 'unchanged', stop: 'Aborted.', end: { outcome, at: 0 } },
  );
  const plan = await upgrades.plan({});
  expect(plan.sameAs).toBe(sameAs);
  expect(plan).toMatchObject({ isPending: true, installsOnly: true, needsDowntime: false });
});

it('members that run the same contents under different numbers share their rollbacks', async () => {
  const answers = await collectAnswers(selectorOf({}), async ({ declined }) => {
    const knowing = { release: 2, declined: [3], runs: 'same' };
    const joined = declined === undefined ? { release: 3, runs: 'same' } : knowing;
    return new Map([
      ['a', answerOf(1, knowing)],
      ['b', answerOf(2, joined)],
    ]);
  });
  expect(answers.get('b')?.offer?.release).toBe(2);
});

describe('a change to the tier Basic', () => {
  const sized = (id: string, minNodes = 1) => ({ id, minNodes, maxNodes: 0 });
  const basic = { id: 'basic', maxNodes: 12, mechanisms: [sized('raft'), sized('simple-bft', 4)] };
  const members = ['a', 'b', 'c'];
  const plan = (running: string, migratesTo?: string, offered: Partial<Offer> = { tier: basic }, runs = 'pro') => {
    const answer = { ...answerOf(7, { release: 7, ...offered }), running: { generation: 1, release: 7, tier: runs } };
    const cluster = { ...CLUSTER, members, up: members };
    return planOf(new Map(members.map((id) => [id, answer])), cluster, running, { tier: 'basic', migratesTo });
  };

  it('names the migration or the removals that must come first', () => {
    expect(plan('raft').problems).toEqual([]);
    expect(plan('paxos').problems).toEqual([expect.stringMatching(/Basic does not include paxos.*--mechanism.*raft/)]);
    expect(plan('raft', undefined, { tier: { ...basic, maxNodes: 1 } }).problems).toEqual([
      expect.stringMatching(/allows 1 .*remove 2 of them with hypersync members remove/),
    ]);
  });

  it('migrates first only if the tier lacks the running mechanism, and checks the other one', () => {
    expect(plan('paxos', 'raft')).toMatchObject({ migratesFirst: true, problems: [] });
    expect(plan('raft', 'simple-bft').migratesFirst).toBeUndefined();
    expect(plan('raft', 'simple-bft').problems).toEqual([expect.stringContaining('needs at least 4 members')]);
    expect(plan('raft', 'pbft').problems).toEqual([expect.stringContaining('does not include pbft')]);
  });

  it('is refused if an updater has ignored the tier', () => {
    expect(plan('raft', undefined, {}).problems).toEqual([expect.stringContaining('too old to change the tier')]);
  });

  it('counts a member with the same release and another tier as one that must change', () => {
    const start = { number: 1, cluster: '', startedAt: 0 };
    expect(upgradeFrom(plan('raft'), { by: 'ops', tier: 'Basic' }, start)).toMatchObject({
      selector: { tier: 'basic', release: null },
      outdated: ['b', 'c', 'a'],
    });
  });
});
