import type { NodeId } from '@hypersync/interface';
import { ATTACKERS, type AttackerName } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import { inWorld, type World } from './world.ts';

const MECHANISMS = ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake'];
/** Leads first: what it says with two faces differs at once. */
const FAULTY = 'a';
const HONEST = ['b', 'c', 'd'];
const PATIENCE = 60_000;

/** A cluster in which one member attacks, with the names of those against whom somebody honest has shown proof. */
async function underAttack(
  mechanisms: readonly string[],
  attack: AttackerName,
  scenario: (world: World, guilty: ReadonlySet<NodeId>) => Promise<void>,
): Promise<void> {
  const faulty = { [FAULTY]: ATTACKERS[attack].wrap };
  await inWorld({ mechanisms, nodes: [FAULTY, ...HONEST], faulty }, (world) => {
    const guilty = new Set<NodeId>();
    world.onEvent = (event) => {
      if (event.type === 'evidence' && event.report.provable) guilty.add(event.report.culprit);
    };
    return scenario(world, guilty);
  });
}

/** Each honest member has something decided. */
async function write(world: World): Promise<void> {
  const options = { timeoutMs: PATIENCE };
  await Promise.all(HONEST.map((id) => world.node(id).propose({ key: id, value: 'v' }, options)));
}

/** Ends the epoch; with whom each honest member goes on. */
async function nextMembers(world: World, mechanism: string): Promise<NodeId[][]> {
  const honest = HONEST.map((id) => world.node(id));
  await Promise.all(honest.slice(0, 2).map((node) => node.migration.start({ mechanism }, { timeoutMs: PATIENCE })));
  expect(await world.news.until(() => honest.every((node) => node.epoch.number === 2), PATIENCE)).toBe(true);
  return honest.map((node) => node.epoch.members.map(({ id }) => id));
}

describe.each(MECHANISMS)('%s', (mechanism) => {
  it('goes into the next epoch without a member that is proven guilty', async () => {
    await underAttack([mechanism], 'double-voting', async (world, guilty) => {
      while (!guilty.has(FAULTY)) await write(world); // two faces show once there is something to say
      await write(world); // by now the proof is in the log
      expect(await nextMembers(world, mechanism)).toEqual([HONEST, HONEST, HONEST]);
      await write(world);
    });
  });
});

/** The judgement is the same in all of them. */
it('pbft loses nobody to a member that accuses the others falsely', async () => {
  await underAttack(['pbft'], 'impersonating', async (world, guilty) => {
    await write(world);
    const members = await nextMembers(world, 'pbft');
    for (const next of members) expect(next).toEqual(expect.arrayContaining(HONEST));
    expect(HONEST.filter((id) => guilty.has(id))).toEqual([]);
  });
});
