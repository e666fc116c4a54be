import { expect, it } from 'vitest';
import { FEATURE_VERSION } from '../../src/epoch/epoch.ts';
import { TICK_MS } from '../../src/health/running-clock.ts';
import { StatusExchange } from '../../src/health/status-exchange.ts';

const DECLARATION = { t: 'supports', run: 1, runtime: FEATURE_VERSION, plugin: FEATURE_VERSION } as const;

/** A node whose peers are of this release, and have been introduced to it. */
function nodeWith(peerCount: number) {
  const peers = Array.from({ length: peerCount }, (_, i) => `p${i}`);
  const counters = { recordsAtStart: 0, records: 0, applied: 0 };
  const progress = {
    t: 'progress' as const,
    epoch: 1,
    run: 1,
    ...counters,
    hasQuorum: false,
    runtime: '',
    plugin: '',
    prepared: '',
  };
  const node = { now: 0, isQueueFull: false, receivers: [] as string[] };
  const exchange = new StatusExchange({
    now: () => node.now,
    own: () => ({ declaration: DECLARATION, starts: null, progress: { ...progress } }),
    peerCount: () => peerCount,
    connectedPeers: () => peers,
    send(to, { t }) {
      if (t === 'progress' && !node.isQueueFull) node.receivers.push(to);
      return !node.isQueueFull;
    },
  });
  for (const peer of peers) exchange.observe(peer, DECLARATION);
  /** Returns the receiver of each report of progress that is sent in this time. */
  const pass = (ms: number, beforeTick = () => {}) => {
    node.receivers = [];
    for (const end = node.now + ms; node.now < end; node.now += TICK_MS) {
      beforeTick();
      exchange.tick();
    }
    return node.receivers;
  };
  pass(2000);
  return { node, exchange, progress, pass };
}

it('an idle member sends no more reports to 23 peers than to 3', () => {
  expect(nodeWith(3).pass(80_000)).toHaveLength(240);
  expect(nodeWith(23).pass(80_000)).toHaveLength(230);
});

it.each([
  [3, 50],
  [23, 10],
])('a busy member with %i peers reports to each of them %i times in ten seconds', (peers, times) => {
  const { progress, pass } = nodeWith(peers);
  expect(pass(10_000, () => progress.applied++)).toHaveLength(peers * times);
});

it('a change of anything but the counters goes out at the next tick', () => {
  const { progress, pass } = nodeWith(23);
  pass(TICK_MS);
  progress.hasQuorum = true;
  expect(pass(TICK_MS)).toHaveLength(23);
});

it('a report that the transport has refused is sent again within a second', () => {
  const { node, progress, pass } = nodeWith(23);
  progress.applied++;
  node.isQueueFull = true;
  pass(2000);
  node.isQueueFull = false;
  expect(pass(1000)).toHaveLength(23);
});
