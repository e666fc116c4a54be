// @module-tag slow
import { expect, it } from 'vitest';
import { FEATURE_VERSION } from '../../../src/epoch/epoch.ts';
import { inWorld, type World } from '../../../../../../test/world/world.ts';
import { read, savedAt, TYPED, writeSiblings, writeTyped } from './samples.ts';

async function inCluster(mechanisms: string[], scenario: (world: World) => Promise<void>) {
  await inWorld({ mechanisms, nodes: ['a', 'b', 'c'] }, scenario);
}

it('siblings are dropped only with consent, and are saved', () =>
  inCluster(['vector-clock', 'raft'], async (world) => {
    const { migration } = world.node('a');
    await writeSiblings(world);
    await world.simulation.pass(100);
    expect(await migration.plan({ mechanism: 'raft' }, () => true)).toMatchObject({
      data: [{ kind: 'siblings', count: 1, examples: [{ key: 'cart', before: ['milk', 'eggs'], after: ['eggs'] }] }],
      stoppedOperations: expect.arrayContaining(['siblings.get', 'causal reads']),
    });
    expect((await migration.plan({ mechanism: 'raft' })).data).toEqual([{ kind: 'siblings', count: 1, examples: [] }]);
    await expect(migration.start({ mechanism: 'raft' })).rejects.toMatchObject({ code: 'HS-2055' });
    expect(await migration.start({ mechanism: 'raft' }, { allowWeaker: true })).toHaveProperty('savedTo');
    expect(await read(world, 'a', 'cart')).toEqual(['eggs']);
    expect(savedAt(world, 'a')).toEqual({ cart: ['eggs', 'milk'] });
  }));

it.for([
  ['raft', false],
  ['merkle-tree', true],
] as const)('a migration to %s is undone if siblings appear after its plan', ([mechanism, allowWeaker]) =>
  inCluster(['vector-clock', mechanism], async (world) => {
    world.onBoundary = (_, what) => {
      if (what !== 'before it stores its vote') return;
      world.onBoundary = () => {};
      void writeSiblings(world);
    };
    const refusal = { code: 'HS-2055', message: expect.stringMatching(/keeps "vector-clock".*1 sibling/) };
    await expect(world.migrate({ mechanism }, { allowWeaker })).rejects.toMatchObject(refusal);
    await world.simulation.pass(1000);
    for (const id of 'abc') expect(await read(world, id, 'cart')).toEqual(['eggs', 'milk']);
  }),
);

it('a member that crashes before it has saved the data saves it after its restart', () =>
  inCluster(['crdt', 'raft'], async (world) => {
    await writeTyped(world);
    world.onBoundary = (id, what) => {
      if (what === 'before it saves dropped data') world.kill(id);
    };
    const migrating = Promise.allSettled([world.migrate({ mechanism: 'raft' }, { allowWeaker: true })]);
    await world.waitFor(() => world.isDead('a'), 5000, 'nothing is saved');
    world.onBoundary = () => {};
    expect(world.node('a').epoch.number).toBe(1);
    for (const id of 'abc') await world.restart(id);
    await migrating;
    await world.waitFor(() => world.node('a').epoch.number === 2, 5000, 'the migration does not finish');
    expect(await read(world, 'a', 'visits')).toEqual(['42']);
    expect(savedAt(world, 'a')).toEqual(TYPED);
  }));

it('refuses a typed value that is too large for a plain one, and names its key', () =>
  inCluster(['crdt', 'merkle-tree'], async (world) => {
    const value = Buffer.concat([Buffer.of(7, 1, 0, 128, 128, 32), Buffer.alloc(2 ** 19, 'x')]);
    for (let i = 0; i < 3; i++) await world.node('a').propose({ kind: 'mutate', key: 'book', value });
    await expect(world.migrate({ mechanism: 'merkle-tree' }, { allowWeaker: true })).rejects.toThrow(/"book".*Split/);
  }));

it('a setting that seals a gossip epoch needs consent to the loss of its events, and saves them', () =>
  inCluster(['gossip'], async (world) => {
    const { migration } = world.node('a');
    const events = Array.from({ length: 100 }, (_, i) => `event ${i}`);
    for (const event of events) await world.node('a').propose(event);
    await migration.start({ mechanism: 'gossip', config: { maxUnstableRumours: 1000 } });
    const signed = { mechanism: 'gossip', config: { authentication: 'signatures' } };
    await expect(migration.start(signed)).rejects.toThrow('the history of 100 events');
    await migration.start(signed, { allowWeaker: true });
    expect(savedAt(world, 'a', 2)).toEqual({ value: events.toSorted() });
  }));

it.for(['geometric-consensus', 'riemannian-barycenter'])(
  'a new space under %s needs consent to the loss of the result, and saves it',
  async (mechanism) => {
    const nodes = ['a', 'b', 'c', 'd'];
    await inWorld({ mechanisms: [mechanism], nodes, featureVersion: FEATURE_VERSION }, async (world) => {
      const { migration, epoch } = world.node('a');
      const dimension = Number(epoch.config['dimension']);
      const point = Array.from({ length: dimension }, () => 0.25);
      await Promise.all(nodes.map((id) => world.node(id).propose(point, { timeoutMs: 60_000 })));
      const manifold = mechanism === 'riemannian-barycenter' && { manifold: 'rotations' };
      const target = { mechanism, config: { dimension: 3, ...manifold } };
      await expect(migration.start(target)).rejects.toMatchObject({ code: 'HS-2055' });
      await world.migrate(target, { allowWeaker: true });
      expect(savedAt(world, 'a')['value']).toHaveLength(1);
      await world.simulation.pass(2000);
      expect(await read(world, 'a', 'value')).toEqual([]);
    });
  },
);

/** Keys that a mechanism might mistake for a member, a property or a record of its own. */
const ODD_KEYS = ['value', 'a', '__proto__', 'constructor', '0', 'meta', 'clock', 'a/b', ' ', 'ключ'];

it.for([
  ['raft', 'gossip'],
  ['crdt', 'gossip'],
  ['merkle-tree', 'gossip'],
  ['vector-clock', 'gossip'],
  ['raft', 'crdt'],
  ['raft', 'merkle-tree'],
  ['raft', 'vector-clock'],
  ['raft', 'quorum'],
  ['crdt', 'raft'],
] as const)('from %s to %s, a key keeps its name, or the plan lists it and it is saved', ([from, mechanism]) =>
  inCluster([from, mechanism], async (world) => {
    const node = world.node('a');
    for (const key of ODD_KEYS) await node.propose({ key, value: `of ${key}` });
    await world.simulation.pass(100);
    const { data = [] } = await node.migration.plan({ mechanism }, () => true);
    const listed = data.filter(({ kind }) => kind === 'keys').flatMap(({ examples }) => examples.map(({ key }) => key));
    expect(listed).toEqual(mechanism === 'gossip' ? ['value'] : []);
    if (listed.length > 0) {
      const refusal = { code: 'HS-2055', message: expect.stringContaining('the key "value" becomes an event') };
      await expect(node.migration.start({ mechanism })).rejects.toMatchObject(refusal);
    }

    await world.migrate({ mechanism }, { allowWeaker: true });
    if (mechanism === 'gossip') await world.node('b').propose('an event');
    await world.simulation.pass(1000);
    for (const key of ODD_KEYS) {
      const found = listed.includes(key) ? savedAt(world, 'c')[key] : await read(world, 'c', key);
      expect(found, key).toEqual([`of ${key}`]);
    }
  }),
);
