import { expect, it, onTestFinished, vi } from 'vitest';
import { Vendor } from '../harness/vendor.ts';
import { allRun, showLogsOnFailure, SOON, untilHealthy } from './checks.ts';
import { buildFragileRuntime } from './fragile-release.ts';
import { startHosts } from './hosts.ts';

const UPGRADE = ['upgrade', '--yes', '--soak', '1'];

it('all members run a required step before any goes beyond it', { timeout: 600_000 }, async () => {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  await vendor.publishAdvancedWith(['raft']);
  const [license, source] = await Promise.all([vendor.license('Advanced'), vendor.serveAt('127.0.0.1')]);
  const { release } = (await vendor.install('root', '--tier', 'Advanced', '--license', license, ...source)).json;
  const [step, target] = [release + 1, release + 2];
  for (let count = 0; count < 2; count++) {
    await buildFragileRuntime(vendor);
    await vendor.publishAdvancedWith(['raft']);
  }
  await vendor.publish('release', 'require', String(step));
  const hosts = await startHosts(vendor, { name: 'steps', mechanism: 'raft', ids: ['a', 'b', 'c'], source });
  onTestFinished(async () => {
    await Promise.all(hosts.map((host) => host.kill()));
  });
  showLogsOnFailure(hosts);
  await untilHealthy(hosts);

  // One member already runs the step, and another has only installed it.
  const [first, second] = [hosts[0]!, hosts[1]!];
  for (const host of [first, second]) expect((await host.install('upgrade', ...source)).json.release).toBe(step);
  await first.killNode('TERM');
  await first.startNode();
  await untilHealthy(hosts);

  expect((await first.hypersync(...UPGRADE, '--release', String(target))).stderr).toContain('HS-1624');
  expect((await first.hypersync(...UPGRADE)).json).toMatchObject({ plan: { target }, members: allRun(hosts, step) });
  for (const host of hosts) await vi.waitUntil(() => host.updaterLog.includes('has ended'), SOON);
  expect((await first.hypersync(...UPGRADE)).json).toMatchObject({ members: allRun(hosts, target) });
});
