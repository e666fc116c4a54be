// @module-tag slow
import { randomBytes } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { allConnected, eventually, introduce, openMember } from './members.ts';

const TURN_MS = 15;
/** With the smallest frames, the message takes over 350 turns. It takes about 35 if they grow. */
const MAX_TURNS = 150;

it.for(['dialing', 'accepting'])('the %s side does not take a busy event loop for a slow link', async (side, test) => {
  const options = { heartbeatInterval: 1000 };
  const [n1, n2] = [await openMember('n1', options), await openMember('n2', options)];
  test.onTestFinished(async () => {
    await Promise.all([n1, n2].map(({ transport }) => transport.close({ drainMs: 0 })));
  });
  introduce(n1, n2);
  await eventually(() => expect([n1, n2].map(allConnected)).toEqual([true, true]));

  const [sender, receiver] = side === 'dialing' ? [n1, n2] : [n2, n1];
  sender.transport.send(receiver.transport.self, 1, randomBytes(1_000_000), 'bulk');
  for (let turn = 0; turn < MAX_TURNS && receiver.received.length === 0; turn++) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TURN_MS);
    await nextTurn();
  }
  expect(receiver.received).toHaveLength(1);
});
