import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { createRegistryServer, runProgram } from '../../../../../registry/src/index.ts';
import { postReport } from '../../../../../registry/test/host-reports.ts';
import { IS_LONG } from '../../../../../test/strict.ts';
import { startAzurite, startSeaweed } from '../../../object-store/test/servers.ts';
import { issueWorkspaceLicense, licenseToken, moveTree } from '../../src/index.ts';
import { cloneOf } from '../licenses/clones.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { NOW } from '../test-vendor.ts';
import { HOUR, reportAfter, vendorWithRollout } from './rollout-vendor.ts';

const STORES = [
  ['SeaweedFS', startSeaweed],
  ['Azurite', startAzurite],
] as const;

// The tests of object-store check both drivers against one contract on every change.
it.for(IS_LONG ? STORES : STORES.slice(0, 1))(
  'reports to two servers on %s halt a rollout, and survive the maintenance of the tree',
  async ([, start]) => {
    await using service = await start();
    const { env } = service;
    const made = await vendorWithRollout();
    onTestFinished(() => made.remove());
    const vendor = { ...made, workspace: { ...made.workspace, env } };
    const { workspace, passphrase, clock } = vendor;
    const location = service.newLocation();
    await moveTree(workspace, { location });
    const stale = cloneOf(vendor);
    const advance = async () =>
      (await runSigning(vendor, 'fleet', 'advance', '--min-successes=0', '--output', 'json')).json();
    clock.set(NOW + 25 * HOUR);
    expect(await advance()).toMatchObject({ error: { code: codes.reportsUnreadable } });

    const reportFailure = async (customer: string): Promise<void> => {
      const reports = { location: { location: `${location}/reports`, env } };
      const server = await createRegistryServer({ tree: '', store: { location, env }, reports, clock });
      await using _running = { [Symbol.asyncDispose]: () => server.close() };
      const { terms } = await issueWorkspaceLicense(workspace, passphrase, { customer, tier: 'core', days: 9 });
      const token = licenseToken(workspace, terms.serial);
      expect(await postReport(await server.listen(), reportAfter(1, 'self-test-failed'), token)).toEqual({
        status: 204,
      });
    };
    await reportFailure('Globex');
    expect(await advance()).toMatchObject({ rollouts: [{ action: 'widen', to: 25, failedCustomers: ['Globex'] }] });
    expect((await runSigning(stale, 'fleet', 'advance', '--steps=5')).stderr).toContain(codes.storedTreeConflict);
    await reportFailure('Initech');
    // Pruning must keep the successor, which `verify` then looks for.
    expect((await runSigning(vendor, 'license', 'renew', '--customer', 'Initech')).code).toBe(0);
    // It must also accept that a revocation has deleted the successors of the previous snapshot.
    for (const command of ['issue --customer Hooli --tier basic --serial H-1', 'renew H-1', 'revoke H-1'])
      expect((await runSigning(vendor, 'license', ...command.split(' '))).code, command).toBe(0);

    const output = { write: () => {} };
    for (const argv of [['prune', '--keep', '2'], ['verify'], ['backup', '--to', join(vendor.box, 'backup')]]) {
      const environment = { stdout: output, stderr: output, clock, env, stop: async () => {} };
      expect(await runProgram({ ...environment, argv: [...argv, '--tree', location] }), argv[0]).toBe(0);
    }
    expect(await advance()).toMatchObject({ rollouts: [{ action: 'halt', failedCustomers: ['Globex', 'Initech'] }] });
    expect((await runCli(vendor, ['fleet', '--output', 'json'])).json()).toMatchObject({
      rollouts: [{ percent: 25, paused: true }],
      hosts: [{ customer: 'Globex' }, { customer: 'Initech' }],
    });
  },
);
