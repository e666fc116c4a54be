// Holds what the dashboard would show against what really happens in a life.
import { expect, it } from 'vitest';
import {
  viewOf,
  type Cluster,
  type ClusterView,
} from '../../packages/runtime/api/src/dashboard/status/cluster-view.ts';
import { leaderTermsOf } from '../../packages/runtime/api/src/dashboard/status/leader-terms.ts';
import type { Event } from '../../packages/runtime/api/src/rest.ts';
import { clusterAsJson, eventAsJson } from '../../packages/runtime/api/src/routes/cluster.ts';
import { commitsLocally } from '../../packages/runtime/host/src/epoch-kinds/kind-of.ts';
import { seedRange } from '../seed.ts';
import { IS_LONG } from '../strict.ts';
import { liveAtRandom } from './draw.ts';
import { expectPromisesKept } from './expect-life.ts';
import { live } from './life.ts';
import { parseScript, type Script } from './script.ts';
import type { Site } from './site.ts';

/** How long a node may take to notice that a host has died. */
const NOTICE_MS = 10_000;

interface Sight {
  readonly at: number;
  readonly cluster: Cluster;
  readonly view: ClusterView;
  /** The hosts that have been off for longer than `NOTICE_MS`. */
  readonly dead: readonly string[];
  readonly falsehoods: readonly string[];
}

/** Repeats a life, and opens the dashboard of each running node at every interval. */
async function watch({ setup, events }: Script, everyMs: number) {
  const sights: Sight[] = [];
  const life = await live(setup, ({ site }) => {
    const aliveAt = new Map(site.names.map((name) => [name, site.now]));
    const look = (): void => {
      for (const name of site.running) aliveAt.set(name, site.now);
      const dead = [...aliveAt].filter(([, at]) => site.now - at > NOTICE_MS).map(([name]) => name);
      for (const name of site.running)
        // A node without a status gets an error page instead.
        void sightOf(site, name, dead).then(
          (sight) => sights.push(sight),
          () => {},
        );
      site.world.simulation.clock.after(1000 * everyMs, look);
    };
    look();
    return events;
  });
  expect(sights.flatMap(({ falsehoods }) => falsehoods).slice(0, 5)).toEqual([]);
  expect(sights.some(({ view }) => view.tolerance !== null && view.health.state !== 'down')).toBe(true);
  return { life, sights };
}

async function sightOf(site: Site, name: string, deadBefore: readonly string[]): Promise<Sight> {
  const node = site.nodeOf(name)!;
  const cluster = (await clusterAsJson(node, Date)) as Cluster;
  const view = viewOf(cluster, (id) => id);
  const { leader, members, migration, health } = view;
  const now = Date.parse(cluster.at);
  const terms = leaderTermsOf(node.record.noted.map(eventAsJson) as Event[], leader, now);
  const descriptor = site.descriptorOf(cluster.mechanism.id);
  // A clone answers under the name of its original.
  const dead = deadBefore.filter((id) => !site.running.some((host) => host[0] === id));
  const weightOf = (some: typeof members): number => some.reduce((sum, { votingWeight }) => sum + votingWeight, 0);
  const deadMembers = members.filter(({ id }) => dead.includes(id));
  const hasLostQuorum = !commitsLocally(descriptor) && 2 * weightOf(deadMembers) > weightOf(members);
  const claims = {
    'a leader under a mechanism without one': leader !== null && !descriptor.capabilities.leader,
    'a dead leader': leader !== null && dead.includes(leader),
    'a leader without a quorum': leader !== null && hasLostQuorum,
    'no outage without a quorum': hasLostQuorum && health.state !== 'down',
    'a dead member as up': deadMembers.some(({ state }) => state === 'up'),
    'health with a dead member': deadMembers.length > 0 && health.state === 'healthy',
    'health at an unready node': health.state === 'healthy' && !cluster.health.ready,
    'a dead member as migrating': migration?.members.some(
      ({ id, progress }) => deadMembers.some((one) => one.id === id) && progress !== 'down',
    ),
    'a dead leader on the timeline': terms.some((term) => dead.includes(term.leader) && term.to === now),
    'a present leader on the timeline without one':
      leader === null && terms.some(({ to }) => to === now) && node.record.noted.at(-1)!.at < now,
  };
  const falsehoods = Object.entries(claims)
    .filter(([, isMade]) => isMade === true)
    .map(([claim]) => `${name} shows ${claim} at ${site.now} ms: ${health.headline}`);
  return { at: site.now, cluster, view, dead, falsehoods };
}

it('no node shows an outage while a healthy cluster migrates', async () => {
  const targets = ['paxos', 'pbft', 'gossip', 'raft', 'quorum'];
  const steps = targets.flatMap((to) => [`+500 migrate a ${to}`, '+1500 await-ready a b c d']);
  const script = ['mechanism raft', 'size 4', 'latency 30', '+0 await-ready a b c d', ...steps].join('\n');
  const { life, sights } = await watch(parseScript(script, 'migrations'), 40);
  expectPromisesKept(life);
  expect(life.mechanisms).toEqual(['raft', ...targets]);
  const since = sights.findLast(({ cluster }) => cluster.epoch === 1 && cluster.migration === 'idle')!.at;
  const outages = sights.filter(({ at, view }) => at > since && view.health.state === 'down');
  expect(outages.map(({ cluster }) => cluster.health.reason)).toEqual([]);
  expect(new Set(sights.map(({ view }) => view.migration?.phase))).toEqual(
    new Set([undefined, 'preparing', 'sealing', 'draining']),
  );
});

it('a migration is over without a dead member, and a lost quorum has no leader', async () => {
  const script = `mechanism raft
    size 3
    +0 await-ready a b c
    +100 power-cut c
    +3000 migrate a paxos
    +12000 power-cut b
    +12000 start b c`;
  const { life, sights } = await watch(parseScript(script, 'outage'), 500);
  expectPromisesKept(life);
  const firstWith = (...dead: string[]) => sights.find((one) => one.dead.join() === dead.join())!;
  expect(firstWith('c').cluster).toMatchObject({ epoch: 2, migration: 'draining' });
  expect(firstWith('c').view).toMatchObject({
    migration: null,
    health: { headline: 'The cluster is running without node "c".' },
  });
  expect(firstWith('b', 'c').view).toMatchObject({ leader: null, health: { state: 'down' } });
});

it.for(seedRange(IS_LONG ? 100 : 3))('the dashboard is true in the life of seed %i', async (seed) => {
  const { script } = await liveAtRandom(seed, { episodes: ['migrate', 'crash', 'network'] });
  await watch(script, 500);
});
