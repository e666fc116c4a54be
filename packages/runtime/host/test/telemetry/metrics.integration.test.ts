import { spawnSync } from 'node:child_process';
import { issueCertificates } from '@hypersync/network';
import { expect, it } from 'vitest';
import { Metrics } from '../../src/metrics/metrics.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

it('the metrics of a node pass promtool', async () => {
  const host = await fixtureHost([await realMechanism('pbft')]);
  const { nodes } = issueCertificates({ nodes: [{ id: 'n1', hosts: ['127.0.0.1'] }] });
  await using running = await startNodes({ host, mechanism: 'pbft', nodes: 4 });
  const node = running.nodes[0]!;
  await node.until(() => node.peers.every(({ connected }) => connected), 20_000);
  const metrics = new Metrics({ host, certificates: () => ({ peers: nodes.get('n1')!.certificate }) });
  await node.propose('a', { timeoutMs: 20_000 });
  const checked = spawnSync('promtool', ['check', 'metrics'], { input: await metrics.text(node), encoding: 'utf8' });
  expect(checked).toMatchObject({ status: 0, stderr: '' });
});
