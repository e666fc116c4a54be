import { codes } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { beat, testForge, vote } from './fixture.ts';

const DUPLICATE = { code: codes.duplicateNodeId };

/** A heartbeat of a process such as "a-2", which is the second of node "a". */
const leaseBeat = (instanceId: string, leadingTerm: number | null = null) =>
  beat(instanceId.charAt(0), { method: 'consensus-lease', instanceId, leadingTerm });

/** Starts a forge at which process "a-1" leads with the fencing token 7. */
async function ledByA() {
  const forge = await testForge();
  const claim = async (instanceId: string, token: number | null) =>
    (await forge.client.heartbeat(leaseBeat(instanceId, token))).leader;
  await claim('a-1', 7);
  return { ...forge, claim };
}

describe('after a crash under consensus-lease, the forge', () => {
  it('lets only a higher token take the node ID of its leader at once', async () => {
    const { claim } = await ledByA();
    await expect(claim('a-2', null)).rejects.toMatchObject(DUPLICATE);
    await expect(claim('a-2', 7)).rejects.toMatchObject(DUPLICATE);
    expect(await claim('a-2', 8)).toMatchObject({ leader: 'a', instanceId: 'a-2', term: 8 });
    await expect(claim('a-1', 7)).rejects.toMatchObject(DUPLICATE);
  });

  it('drops the claim of the old leader, and admits its new process as a witness', async () => {
    const { claim, status, events } = await ledByA();
    await claim('b-1', 8);
    expect((await status()).nodes).toMatchObject([{ claimsLeadership: false }, { claimsLeadership: true }]);
    expect(await claim('a-2', null)).toMatchObject({ leader: 'b' });
    await expect(claim('a-1', 7)).rejects.toMatchObject(DUPLICATE);
    expect(await events()).toEqual(['leader-elected lease a 7', 'leader-elected lease b 8']);
  });

  it('follows the lower tokens of a new cluster once the old leader is silent, without an alarm', async () => {
    const { claim, advance, events } = await ledByA();
    await claim('b-1', 2);
    advance(20_000);
    expect(await claim('b-1', 2)).toMatchObject({ leader: 'a' });
    advance(10_001);
    await claim('b-1', 2);
    expect(await events()).toEqual(['leader-elected lease a 7', 'leader-elected lease b 2']);
  });
});

it('raises a split brain if the leaders of two clusters both stay in contact', async () => {
  const { claim, client, advance, status } = await ledByA();
  await claim('b-1', 2);
  advance(10_001);
  await client.leader(leaseBeat('a-1'));
  await claim('b-1', 2);
  expect(await status()).toMatchObject({ leader: 'a', splitBrain: { nodes: ['a', 'b'] } });
});

it('accepts the claim to an ended leadership only if it persists', async () => {
  const { claim, client, advance, status } = await ledByA();
  await client.leave(leaseBeat('a-1'));
  await claim('a-1', 7);
  expect(await status()).toMatchObject({ leader: null, nodes: [{ claimsLeadership: false }] });
  advance(10_001);
  expect(await claim('a-1', 7)).toMatchObject({ leader: 'a' });
});

it('follows at once a leader that was stale, or that has a lower token from a new cluster', async () => {
  const { claim, advance } = await ledByA();
  advance(300_001);
  expect(await claim('a-1', 7)).toMatchObject({ leader: 'a', term: 7 });
  expect(await claim('a-1', 2)).toMatchObject({ leader: 'a', term: 2 });
});

it('changes to consensus-lease once the killed agents are silent, and back only once they are stale', async () => {
  const { client, advance } = await testForge();
  await client.report(vote('a', { leadingTerm: 40 }));
  advance(30_001);
  expect(await client.heartbeat(leaseBeat('b-1', 3))).toMatchObject({
    activePeers: 1,
    leader: { leader: 'b', term: 3 },
  });
  advance(30_001);
  await expect(client.report(vote('c'))).rejects.toMatchObject({ code: codes.electionMethodConflict });
  advance(270_000);
  expect((await client.report(vote('c'))).leader).toMatchObject({ leader: 'c', term: 42 });
});
