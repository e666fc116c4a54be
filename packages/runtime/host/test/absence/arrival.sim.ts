// @module-tag slow
import { describe, expect, it } from 'vitest';
import { NETWORKED, ready, startBlank } from '../identity/cluster.ts';
import { ALL, inFleet, type Fleet } from './fleet.ts';

/** Leaves b readmitted and not ready. It has the state of c, which lacks most writes, and waits for those of a. */
async function rejoinWithOlderState(fleet: Fleet) {
  const { world } = fleet;
  await ready(world, 'abc');
  await fleet.write('a', 2);
  await world.simulation.pass(500);
  world.kill('c');
  await fleet.write('a', 40);
  await world.simulation.pass(500);
  world.loses = ({ from }) => from === 'a';
  await Promise.all([startBlank(world, 'b'), world.restart('c')]);
  await world.waitFor(() => world.node('b').isMember, 10_000, 'b is not readmitted');
  await world.simulation.pass(2000);
  expect(world.node('b').health.reason?.message).toBe(
    'Node "b" is behind the cluster: it is fetching the state from "a".',
  );
}

/** Lets b become ready while a is down, and leaves it waiting again once a has returned. */
async function awaitReturnedPeer(fleet: Fleet) {
  const { world } = fleet;
  await rejoinWithOlderState(fleet);
  world.kill('a');
  await ready(world, 'b');
  await world.restart('a');
  await world.waitFor(() => !world.node('b').isReady, 10_000, 'b stays ready');
}

async function expectReadyWithAllWrites(fleet: Fleet, id: string) {
  const expected = [...fleet.acknowledged];
  await fleet.world.waitFor(() => fleet.world.node(id).isReady, 15_000, `${id} is not ready`);
  expect(await fleet.valuesAt(id)).toEqual(expect.arrayContaining(expected));
}

describe.for(ALL)('a new member under %s', (mechanism) => {
  const inCluster = (scenario: (fleet: Fleet) => Promise<void>) => inFleet(mechanism, scenario, NETWORKED);

  it('serves nothing before it has the writes of every peer that it reaches, also after a restart', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await rejoinWithOlderState(fleet);
      await expect(fleet.write('b')).rejects.toThrow('still fetching the state');
      expect(world.node('c').health.members[1]).toMatchObject({ id: 'b', state: 'behind' });
      await world.restart('b');
      for (let waitedMs = 0; waitedMs < 3000; waitedMs += 20) {
        expect(world.node('b').isReady).toBe(false);
        await world.simulation.pass(20);
      }
      world.loses = () => false;
      await expectReadyWithAllWrites(fleet, 'b');
    }));

  it('does not wait for a peer that is gone, but waits again if that returns', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await awaitReturnedPeer(fleet);
      world.loses = () => false;
      await expectReadyWithAllWrites(fleet, 'b');
    }));

  it('keeps waiting for a peer that has returned, after a new epoch and a restart', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await awaitReturnedPeer(fleet);
      const { number } = world.node('b').epoch;
      await startBlank(world, 'c');
      await world.waitFor(() => world.node('b').epoch.number > number, 10_000, 'c is not readmitted');
      await world.restart('b');
      await world.simulation.pass(2000);
      expect(world.node('b').health.reason?.message).toContain('it is fetching the state from "a"');
      world.loses = () => false;
      await expectReadyWithAllWrites(fleet, 'b');
    }));

  it('does not wait for a peer that is gone when it restarts', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await rejoinWithOlderState(fleet);
      world.kill('a');
      await world.restart('b');
      await ready(world, 'b');
      await fleet.write('b');
    }));

  it('becomes ready under steady writes, and then restarts without its peers', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await ready(world, 'abc');
      await startBlank(world, 'b');
      for (let i = 0; i < 500 && !world.node('b').isReady; i++)
        await Promise.all([fleet.write('a'), fleet.write('c'), world.simulation.pass(20)]);
      expect(world.node('b').isReady).toBe(true);

      await world.simulation.pass(100);
      world.separate(['b']);
      await world.restart('b');
      await ready(world, 'b');
    }));

  it('has the writes and is ready when the command that adds it ends', () =>
    inCluster(async (fleet) => {
      const { world } = fleet;
      await ready(world, 'abc');
      await fleet.write('c', 5);
      await world.join('d');
      const members = ['a', 'b', 'c', 'd'].map((id) => world.member(id));
      await world.node('a').migration.start({ mechanism, members });
      expect(world.node('d').isReady).toBe(true);
      expect(await fleet.valuesAt('d')).toEqual(expect.arrayContaining(fleet.acknowledged));
    }));
});
