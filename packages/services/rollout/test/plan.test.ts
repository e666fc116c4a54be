import { describe, expect, it } from 'vitest';
import { budgetOf, planStep, refusalsOf, type ClusterHealth, type Facts } from '../src/plan.ts';
import type { Pod } from '../src/pods.ts';
import { ids, OUTSIDE, podsOf, SILENT } from './fixtures.ts';

const settings = { name: 'hs', allowDowntime: false, minReadySeconds: 5 };
const OLD = { isCurrent: false };
const DOWN = { isReady: false, answer: SILENT, node: 'stopped' } as const;
const failure = { kind: 'blocked', message: 'it exits' } as const;
const BAD = { ...DOWN, isCurrent: true, wasReady: false, node: 'crashing', failure } as const;

/** Unless the changes say otherwise, every pod is a member, the ready ones are up, and the quorum is a majority. */
function factsOf(
  pods: readonly Pod[],
  changes: Partial<Facts> = {},
  health: Partial<ClusterHealth> & { spare?: number } = {},
): Facts {
  const { members = ids(pods.length) } = health;
  const { replicas = pods.length } = changes;
  const { up = pods.filter(({ id, isReady }) => isReady && members.includes(id)).map(({ id }) => id) } = health;
  const { spare = up.length - Math.floor(members.length / 2) - 1 } = health;
  const quorum = { isQuorum: (some: readonly string[]) => some.length >= up.length - spare, hasQuorum: spare >= 0 };
  const judged = {
    members,
    up,
    ...quorum,
    leader: 'hs-0',
    isMigrating: false,
    needsRaise: false,
    minMembers: 1,
    ...health,
  };
  return {
    settings,
    replicas,
    wanted: replicas,
    isNew: false,
    pods,
    held: [],
    generated: [],
    surplusSeconds: 0,
    refusal: null,
    license: null,
    migration: null,
    volumes: null,
    health: judged,
    ...changes,
  };
}

function next(...args: Parameters<typeof factsOf>): string {
  const step = planStep(factsOf(...args));
  if ('pod' in step) return `${step.kind} ${step.pod.name}`;
  if ('id' in step) return `${step.kind} ${step.id}`;
  return 'replicas' in step ? `scale ${step.replicas}` : step.kind;
}

describe('a rolling upgrade', () => {
  it('replaces the highest ordinal first, and the leader last', () => {
    expect(next(podsOf(3, OLD))).toBe('evict hs-2');
    expect(next(podsOf(3, OLD), {}, { leader: 'hs-2' })).toBe('evict hs-1');
    expect(next(podsOf(3, {}, { 0: OLD }))).toBe('evict hs-0');
    expect(next(podsOf(3))).toBe('done');
  });

  it('replaces a pod that is down first, and no other until it is back', () => {
    expect(next(podsOf(3, OLD, { 0: DOWN }))).toBe('delete hs-0');
    expect(next(podsOf(3, OLD, { 0: { ...DOWN, isCurrent: true } }))).toBe('waiting');
  });

  it.each([
    ['a ready pod is behind', { up: ids(2), spare: 0 }],
    ['a member outside Kubernetes is down', { members: [...ids(3), 'elsewhere'] }],
    ['a migration is in progress', { isMigrating: true }],
  ])('waits while %s', (_, health) => expect(next(podsOf(3, OLD), {}, health)).toBe('waiting'));

  it('stops at a failing pod, although the quorum could spare another', () =>
    expect(next(podsOf(5, OLD, { 4: BAD }))).toBe('blocked'));

  it('does not give a bad revision to a pod that is restarting or has lost its quorum', () =>
    expect(next(podsOf(3, OLD, { 0: { isReady: false }, 1: DOWN, 2: BAD }))).toBe('blocked'));

  it('does not give a revision that never becomes ready to a pod that is restarting', () =>
    expect(next(podsOf(5, OLD, { 1: DOWN, 4: { isCurrent: true, isReady: false } }))).toBe('waiting'));

  it('replaces every pod that cannot start, because none is ready without the others', () =>
    expect(next(podsOf(3, { ...BAD, ...OLD }, { 0: { isCurrent: true, node: 'not-started' } }))).toBe('delete hs-1'));

  it('gives a new pod time to crash, and more if it has', () => {
    expect(next(podsOf(3, OLD, { 2: { isCurrent: true, steadySeconds: 2 } }))).toBe('waiting');
    expect(next(podsOf(3, OLD, { 2: { isCurrent: true, steadySeconds: 9 } }))).toBe('evict hs-1');
    expect(next(podsOf(3, OLD, { 2: { isCurrent: true, steadySeconds: 9, restarts: 1 } }))).toBe('waiting');
  });

  it('needs allowDowntime if the quorum depends on one member, also because of its weight', () => {
    expect(next(podsOf(2, OLD))).toBe('blocked');
    expect(next(podsOf(3, OLD), {}, { spare: 0 })).toBe('blocked');
    expect(next(podsOf(2, OLD), { settings: { ...settings, allowDowntime: true } })).toBe('evict hs-1');
  });
});

describe('a cluster whose feature version current nodes must raise first', () => {
  const needsRaise = { needsRaise: true };
  const consent = { settings: { ...settings, allowDowntime: true } };
  const WAITING = { isCurrent: true, isReady: false, wasReady: false };

  it('keeps every pod without allowDowntime, also one that is down', () => {
    expect(next(podsOf(3, OLD), {}, needsRaise)).toBe('blocked');
    expect(next(podsOf(3, OLD, { 1: { ...DOWN, node: 'crashing' } }), {}, needsRaise)).toBe('blocked');
  });

  it('needs no consent once no pod has served for longer than an election takes', () => {
    expect(next(podsOf(3, { ...OLD, isReady: false, steadySeconds: 1 }), {}, needsRaise)).toBe('blocked');
    expect(next(podsOf(3, { ...OLD, isReady: false }), {}, needsRaise)).toBe('delete hs-0');
  });

  it('replaces each pod once the one before has started, although none becomes ready', () => {
    expect(next(podsOf(3, OLD), consent, needsRaise)).toBe('delete hs-0');
    expect(next(podsOf(3, OLD, { 0: { ...WAITING, answer: SILENT } }), consent, needsRaise)).toBe('waiting');
    expect(next(podsOf(3, OLD, { 0: BAD }), consent, needsRaise)).toBe('blocked');
    expect(next(podsOf(3, OLD, { 0: WAITING, 1: WAITING }), consent, needsRaise)).toBe('delete hs-2');
  });
});

it('replaces a crashing pod once, so that its installation is checked', () => {
  expect(next(podsOf(3, {}, { 1: { ...BAD, wasReady: true } }))).toBe('delete hs-1');
  expect(next(podsOf(3, {}, { 1: BAD }))).toBe('blocked');
});

it('is blocked by the first pod of a new cluster, and gives it a new start after each change', () => {
  const first = (pod: Partial<Pod>) => next(podsOf(1, { ...BAD, ...pod }), { isNew: true }, { members: [] });
  expect(first({})).toBe('blocked');
  expect(first({ failure: { ...failure, kind: 'failing' } })).toBe('failing');
  expect(first({ node: 'not-started', predatesChange: true })).toBe('delete hs-0');
  expect(next(podsOf(3, {}, { 1: { ...BAD, node: 'running', predatesChange: true } }))).toBe('blocked');
});

describe('another mechanism', () => {
  const asked = (refusal: { isLasting: boolean; isUnfit: boolean } | null = null) => ({
    migration: { mechanism: 'paxos', refusal: refusal && { ...refusal, message: 'No.' } },
  });
  const UNFIT = asked({ isLasting: true, isUnfit: true });

  it('is tried before any pod or member changes, once all members are up', () => {
    expect(next(podsOf(3, OLD), asked())).toBe('migrate');
    expect(next(podsOf(4), { ...asked(), wanted: 3 }, { minMembers: 4 })).toBe('migrate');
    expect(next(podsOf(3, {}, { 1: DOWN }), asked())).toBe('waiting');
  });

  it('waits for the pods and the members that it needs, and is blocked if it still does not fit', () => {
    expect(next(podsOf(3, OLD), UNFIT)).toBe('evict hs-2');
    expect(next(podsOf(3, OLD, { 2: { isCurrent: true, steadySeconds: 1 } }), UNFIT)).toBe('waiting');
    expect(next(podsOf(4, {}, { 3: { isReady: false, answer: OUTSIDE } }), UNFIT, { members: ids(3) })).toBe(
      'add hs-3',
    );
    expect(next(podsOf(3), UNFIT)).toBe('blocked');
  });

  it('replaces no pod while it lacks consent, because the new tier may lack the running mechanism', () =>
    expect(next(podsOf(3, OLD), asked({ isLasting: true, isUnfit: false }))).toBe('blocked'));
});

it('is done only when the volumes are as wanted', () =>
  expect(next(podsOf(3), { volumes: { kind: 'blocked', message: 'It cannot grow.' } })).toBe('blocked'));

describe('scaling', () => {
  const NEW = { isReady: false, answer: OUTSIDE, isCurrent: true };

  it('adds pods in the order of their ordinals', () => {
    expect(next(podsOf(5, {}, { 3: NEW, 4: NEW }), {}, { members: ids(3) })).toBe('add hs-3');
    expect(next(podsOf(5, {}, { 3: DOWN, 4: NEW }), {}, { members: ids(3) })).toBe('waiting');
  });

  it('replaces outdated pods before it adds one, unless the cluster is too small for that', () => {
    expect(next(podsOf(4, OLD, { 3: NEW }), {}, { members: ids(3) })).toBe('evict hs-2');
    expect(next(podsOf(3, NEW, { 0: { ...OLD, isReady: true } }), {}, { members: ids(1) })).toBe('add hs-1');
  });

  it('removes surplus members one at a time, first those that are down, but none at zero replicas', () => {
    expect(next(podsOf(3), { replicas: 1 })).toBe('remove hs-2');
    expect(next(podsOf(3), {}, { members: ids(5) })).toBe('remove hs-3');
    expect(next(podsOf(3), { wanted: 0 })).toBe('scale 0');
    expect(next(podsOf(3), { replicas: 0 })).toBe('waiting');
    expect(next([], { replicas: 0 }, { members: ids(3) })).toBe('done');
  });

  it('restores the replicas if the members cannot be removed, and lowers them once they are', () => {
    expect(next(podsOf(4), { replicas: 3 }, { minMembers: 4 })).toBe('scale 4');
    expect(next(podsOf(3), { replicas: 1, refusal: { message: 'No.', isLasting: true } })).toBe('scale 3');
    expect(next(podsOf(5, {}, { 0: DOWN }), { replicas: 3 })).toBe('waiting');
    expect(next(podsOf(5, {}, { 0: DOWN }), { replicas: 3, surplusSeconds: 30 })).toBe('scale 5');
    expect(next(podsOf(5), { wanted: 3 })).toBe('remove hs-4');
    expect(next(podsOf(5), { wanted: 3 }, { members: ids(3) })).toBe('scale 3');
  });

  it('removes each member before its pod, and keeps every pod while the cluster cannot shrink', () => {
    expect(next(podsOf(5), { wanted: 3 }, { members: ids(4) })).toBe('scale 4');
    expect(next(podsOf(4), { wanted: 3 }, { minMembers: 4 })).toBe('blocked');
    expect(next(podsOf(5, {}, { 0: DOWN }), { wanted: 3, surplusSeconds: 30 })).toBe('waiting');
    expect(next(podsOf(3, DOWN), { wanted: 1 }, { members: [] })).toBe('waiting');
  });

  it('restores the replicas that Kubernetes has reset, and neither removes nor revokes a member', () => {
    const pods = podsOf(3, { isTerminating: true }, { 0: { isTerminating: false } });
    expect(next(pods, { replicas: 1, wanted: 3, generated: ids(3) })).toBe('scale 3');
    expect(next([], { replicas: 0, wanted: 3 }, { members: ids(3) })).toBe('scale 3');
  });

  it('creates the other pods of a new cluster once the first has installed its release', () => {
    const installing = podsOf(1, { ...DOWN, node: 'not-started' });
    const facts = { wanted: 3, isNew: true, generated: ids(3) };
    expect(next(installing, facts, { members: [] })).toBe('waiting');
    expect(next(podsOf(1, { ...DOWN, node: 'running' }), facts, { members: [] })).toBe('scale 3');
    expect(next(installing, { ...facts, isNew: false }, { members: [] })).toBe('scale 3');
  });

  it('lets a deleted pod that is still a member stop only if the quorum can spare it', () => {
    const held = ['uid-2'];
    expect(next(podsOf(3, {}, { 2: { isTerminating: true } }), { held })).toBe('release hs-2');
    expect(next(podsOf(3, {}, { 1: DOWN, 2: { isTerminating: true } }), { held })).toBe('waiting');
  });

  it('tells Helm which smaller sizes to refuse', () => {
    expect(refusalsOf(factsOf(podsOf(3)))).toEqual({});
    expect(Object.keys(refusalsOf(factsOf(podsOf(5, {}, { 2: DOWN }))))).toEqual(['3', '4']);
    expect(Object.keys(refusalsOf(factsOf(podsOf(5), {}, { minMembers: 4 })))).toEqual(['1', '2', '3']);
    expect(Object.keys(refusalsOf(factsOf(podsOf(3, {}, { 1: { isGuarded: false } }))))).toEqual(['1']);
  });
});

it.each([
  ['three healthy members', factsOf(podsOf(3)), 1],
  ['three pods of five members', factsOf(podsOf(3), {}, { members: ids(5) }), 0],
  ['three members of which one is down', factsOf(podsOf(3, {}, { 0: DOWN })), 0],
  ['five members of which one is down', factsOf(podsOf(5, {}, { 0: DOWN })), 2],
  ['three members and a pod that is none', factsOf(podsOf(4, {}, { 3: DOWN }), {}, { members: ids(3) }), 2],
])('sets the disruption budget of %s', (_, facts, maxUnavailable) =>
  expect(budgetOf(facts, false)).toBe(maxUnavailable),
);

it('revokes the keys of a pod only once a quorum says that it is no member', () => {
  const generated = ids(4);
  expect(planStep(factsOf(podsOf(3), { generated }))).toMatchObject({ kind: 'revoke', ids: ['hs-3'] });
  expect(next(podsOf(3), { generated }, { members: ids(4) })).toBe('remove hs-3');
  expect(next(podsOf(3), { generated, replicas: 4 })).toBe('waiting');
  expect(next(podsOf(3, DOWN), { generated })).toBe('waiting');
  expect(next(podsOf(3, { answer: SILENT }), { generated })).toBe('done');
  expect(next([], { generated })).toBe('done');
});

describe('a refused license', () => {
  const stepWith = (kind: 'invalid' | 'unfit', pods: Partial<Pod>) =>
    planStep(factsOf(podsOf(3, pods), { license: { kind, message: 'The license is refused.' } })).kind;

  it('blocks the end of a rollout', () => {
    expect([stepWith('invalid', {}), stepWith('unfit', {})]).toEqual(['blocked', 'blocked']);
  });

  it('holds pods back only if it is invalid, because it may fit their new tier', () => {
    expect([stepWith('invalid', OLD), stepWith('unfit', OLD)]).toEqual(['blocked', 'evict']);
  });
});
