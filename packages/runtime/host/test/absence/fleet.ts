import { fromUtf8 } from '@hypersync/base';
import { expect } from 'vitest';
import { FEATURE_VERSION } from '../../src/epoch/epoch.ts';
import type { MigrationOptions } from '../../src/migration/coordinator.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';

export const KEYED = ['crdt', 'vector-clock', 'merkle-tree'];
export const ALL = [...KEYED, 'gossip'];

/** A simulated cluster without total order, and the writes that it has acknowledged. */
export class Fleet {
  readonly world: World;
  readonly acknowledged: string[] = [];
  readonly #mechanism: string;
  #written = 0;

  constructor(world: World, mechanism: string) {
    this.world = world;
    this.#mechanism = mechanism;
  }

  async write(id: string, count = 1) {
    for (let i = 0; i < count; i++) {
      const name = `${id}/${this.#written++}`;
      const node = this.world.node(id);
      await node.propose(this.#mechanism === 'gossip' ? name : { key: name, value: name }, { timeoutMs: 2000 });
      if (node.ended === null && !this.world.isDead(id)) this.acknowledged.push(name);
    }
  }

  /** Asks a node to make these the members. Each letter is a name. */
  setMembers(asked: string, ids: string, options: MigrationOptions = {}) {
    const members = ids.split('').map((id) => ({ id, address: '', weight: 1, publicKey: '' }));
    return this.world.node(asked).migration.start({ mechanism: this.#mechanism, members }, options);
  }

  membersAt(id: string) {
    return this.world
      .node(id)
      .epoch.members.map((member) => member.id)
      .join('');
  }

  async valuesAt(id: string) {
    const { entries } = await this.world.node(id).entries();
    return entries.flatMap(({ values }) => values.map((value) => fromUtf8(value)));
  }

  /** Checks that these nodes reach one epoch, of which they are the members, with every acknowledged write. */
  async expectConverged(ids: string) {
    await this.world.simulation.pass(6000);
    for (const id of ids) {
      expect(this.membersAt(id)).toBe(ids);
      expect(this.world.node(id).epoch).toEqual(this.world.node(ids[0]!).epoch);
      expect(await this.valuesAt(id), id).toEqual(expect.arrayContaining(this.acknowledged));
    }
    const { members } = await this.world.node(ids[0]!).integrity.check();
    expect(members.map(({ state, problem }) => problem ?? state)).toEqual(members.map(() => 'agrees'));
  }
}

/** Runs a scenario with the members a, b and c. The nodes d and e can join. */
export async function inFleet(
  mechanism: string,
  scenario: (fleet: Fleet) => Promise<void>,
  more: Partial<WorldOptions> = {},
) {
  const options = {
    mechanisms: [mechanism, 'raft'],
    nodes: ['a', 'b', 'c'],
    joiners: ['d', 'e'],
    reporting: true,
  } as const;
  await inWorld({ ...options, featureVersion: FEATURE_VERSION, ...more }, async (world) => {
    await world.simulation.pass(500);
    return scenario(new Fleet(world, mechanism));
  });
}
