import { expect, it, onTestFinished, vi } from 'vitest';
import { decodePeerMessage, encodePeerMessage } from '../../../src/epoch/peer-messages.ts';
import { Joiners } from '../../../src/migration/joiners.ts';
import { PATIENCE_MS, storeCluster, Writer } from '../../../../../../test/world/store-cluster.ts';
import { inWorld } from '../../../../../../test/world/world.ts';

/** It sorts before the other members, so it would be the first to lead. */
const JOINER = '0';
const TIMEOUT_MS = 30_000;

it.each([
  ['raft', { electionTimeoutMs: TIMEOUT_MS }],
  ['paxos', { electionTimeoutMs: TIMEOUT_MS }],
  ['pbft', { viewChangeTimeoutMs: TIMEOUT_MS }],
])('%s: writes do not wait for a timeout while a new member fetches the state', async (mechanism, config) => {
  // The member fetches nothing in advance, as if the state had changed completely since.
  const catchUp = vi.spyOn(Joiners.prototype, 'catchUp').mockResolvedValue(false);
  onTestFinished(() => catchUp.mockRestore());
  await inWorld({ ...storeCluster(mechanism), config, joiners: [JOINER] }, async (world) => {
    const writer = new Writer(world);
    await writer.write('a', 8);
    await world.join(JOINER);
    world.forge = ({ bytes }) => {
      const message = decodePeerMessage(bytes);
      return message?.t === 'blob' ? encodePeerMessage({ ...message, bytes: new Uint8Array() }) : bytes;
    };
    const { members } = world.node('a').epoch;
    const joiner = { ...members[0]!, id: JOINER, publicKey: JOINER };
    await world.migrate({ mechanism, config, members: [joiner, ...members] }, {});
    const began = performance.now();
    await writer.write('a', 8);
    expect(performance.now() - began).toBeLessThan(TIMEOUT_MS / 10);

    world.forge = ({ bytes }) => bytes;
    await world.waitFor(() => world.node(JOINER).isMember, PATIENCE_MS, 'the new member does not join');
    await writer.write(JOINER, 4);
  });
});
