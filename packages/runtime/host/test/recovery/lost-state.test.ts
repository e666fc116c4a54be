import { beforeAll, expect, it } from 'vitest';
import type { Host } from '../../src/plugins/host.ts';
import { decodePeerMessage, PEER_CHANNEL } from '../../src/epoch/peer-messages.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { faultyNodes } from '../faulty-nodes.ts';

let host: Host;
beforeAll(async () => {
  host = await fixtureHost([await realMechanism('raft')]);
});

it('a member sends its storage ID on each lane before any mechanism message, in every epoch', async () => {
  const [shown, spoken, unknown] = [new Set<string>(), new Set<string>(), new Set<string>()];
  await using nodes = await faultyNodes(host, 'raft', (to, { network }) => ({
    network: (handlers) =>
      network({
        ...handlers,
        message: (from, channel, bytes, lane) => {
          const way = `${from} to ${to}, ${lane}`;
          const decoded = channel === PEER_CHANNEL ? decodePeerMessage(bytes) : null;
          if (decoded?.t === 'handshake') shown.add(`${way} ${decoded.epoch}`);
          if (decoded === null) (shown.has(`${way} ${channel}`) ? spoken : unknown).add(`${lane} ${channel}`);
          handlers.message(from, channel, bytes, lane);
        },
      }),
  }));
  await nodes[0].migration.start({ mechanism: 'raft' });
  await nodes[0].propose({ key: 'color', value: 'blue' });
  expect([...unknown]).toEqual([]);
  expect([...spoken].toSorted()).toEqual(['bulk 1', 'bulk 2', 'control 1', 'control 2']);
});

it('a member that has lost its state stays excluded after a restart, even if no peer reports it', async () => {
  await using nodes = await faultyNodes(host, 'raft', (id, { storage }) => {
    if (id === 'n3') storage.storageIds.setIdentity({ ...storage.storageIds.identity, lostIn: 1 });
    return {};
  });
  await nodes[0].propose({ key: 'color', value: 'blue' });
  expect([nodes[2].ended?.code, nodes[2].fault?.code]).toEqual(['HS-2024', 'HS-2024']);
});
