// @module-tag slow
import { toUtf8 } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Cluster } from '../../src/embedded/cluster.ts';
import { startCluster } from '../../src/embedded/start-cluster.ts';
import { Node } from '../../src/node/node.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';

async function start(mechanism: string): Promise<Cluster> {
  const cluster = await startCluster({
    host: await fixtureHost([await realMechanism(mechanism)]),
    mechanism,
    nodes: 3,
  });
  onTestFinished(() => cluster.stop({ drainMs: 0 }));
  return cluster;
}

it('an embedded cluster passes the session token and trace context of a proposal to its node', async () => {
  const cluster = await start('vector-clock');
  const propose = vi.spyOn(Node.prototype, 'propose');
  onTestFinished(() => propose.mockRestore());
  const options = { after: { epoch: 1, seen: {} }, traceparent: `00-${'1'.repeat(32)}-${'2'.repeat(16)}-01` };
  await cluster.propose('value', options);
  expect(propose).toHaveBeenCalledWith('value', expect.objectContaining(options));
});

it('gossip explains that it has no keys, and publishes a value with an empty key', async () => {
  const cluster = await start('gossip');
  await expect(cluster.propose({ key: 'color', value: 'blue' })).rejects.toMatchObject({
    code: 'HS-2019',
    message: expect.stringContaining('does not store them under keys'),
  });
  expect(await cluster.propose({ key: '', value: 'blue' })).toMatchObject({ position: { class: 'convergent' } });
});

it('a failed comparison returns the current value, also for a delete', async () => {
  const cluster = await start('raft');
  expect(await cluster.propose({ key: 'lock', value: 'a', expected: null })).not.toHaveProperty('current');
  expect(await cluster.propose({ key: 'lock', value: null, expected: 'b' })).toMatchObject({ current: toUtf8('a') });
});
