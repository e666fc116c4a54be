// @module-tag slow
import { codes, HyperSyncError } from '@hypersync/base';
import type { Log, NodeLimits } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor } from '@hypersync/testkit';
import { expect, it, onTestFinished, vi } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { licensedHost } from '../../../runtime/host/test/license/licensed-host.ts';
import { logLicenseChanges } from '../../src/service/license-notices.ts';
import { Workspace } from '../served-nodes.ts';

const terms = { customer: 'Acme', serial: 'L-1', tier: 'pro', nodes: 0, graceDays: 14, sequence: 1, floor: 0 };
const license = { ...terms, issuedAt: 0, notBefore: 0, expires: Date.UTC(2025, 0, 1) };
const limits: NodeLimits = { tier: 'pro', byTier: 0, byLicense: 0, license, latestSignedTime: 0, refusal: null };

it('names the expired license of every member, and lets the cluster keep or regain its size, but not grow', async () => {
  const followed = {
    ...(await licensedHost(await createFakeVendor({ mechanisms: [] }), 'pro', null)),
    limits: () => limits,
  };
  const space = new Workspace(Promise.resolve({ ...(await hostWith('raft')), limits, license: followed }));
  await space.certify(['a', 'b', 'c'], 'raft');
  const nodes = ['a', 'b', 'c'].map((id) => space.serve(space.on(id)));
  await Promise.all(nodes.map(({ started }) => started));
  const run = (line: string) => space.succeed(space.on('a'), line);
  await expect
    .poll(async () => (await run('status --wait 60')).out, { timeout: 60_000, interval: 300 })
    .toMatch(/On "a", "b", "c": The license L-1 of Acme expired on 2025-01-01\..*hypersync license set FILE/);
  checkOutput(JSON.parse((await run('status --wait 60 --output json')).out));

  await nodes[2]!.stop();
  const [add] = /hypersync members add.*/.exec(await space.certify(['d'], 'raft'))!;
  await space.serve(space.on('d')).started;
  await run('status --wait 60');
  await run(`${add.replace(' add ', ' replace c ')} --allow-weaker`);
  await space.succeed(space.on('d'), 'status --wait 60');

  await run('members remove d --allow-weaker');
  const addNode = async (id: string) => {
    const [command] = /hypersync members add.*/.exec(await space.certify([id], 'raft'))!;
    await space.serve(space.on(id)).started;
    await run('status --wait 60');
    return space.run(space.on('a'), command);
  };
  expect(await addNode('e')).toMatchObject({ code: 0 });
  expect((await addNode('f')).err).toContain('HS-1303');
});

it('logs each change of a warning once', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [host, warn] = [{ limits }, vi.fn<Log['warn']>()];
  logLicenseChanges(host, null, { warn } as unknown as Log, () => 3);
  vi.advanceTimersByTime(60_000);
  host.limits = { ...limits, nextRefusal: new HyperSyncError(codes.licenseRevoked, 'It was revoked.') };
  vi.advanceTimersByTime(60_000);
  expect(warn.mock.calls).toEqual([
    [{ event: 'license.expired' }, expect.stringContaining('hypersync license set FILE')],
    [{ event: 'license.unusable' }, expect.stringContaining('It was revoked.')],
  ]);
});
