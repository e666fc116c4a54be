/**
 * @file A customer's year on three hosts, by the commands of the guide "Changing a customer's plan", while one
 * application writes. The cluster starts on a trial of PRO, and ends on Basic and raft.
 */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { blocksOf } from '../e2e/harness/manual.ts';
import type { BackgroundProcess } from '../harness/process.ts';
import type { Host } from './harness/host.ts';
import type { Site } from './harness/site.ts';
import type { SiteVendor } from './harness/vendor.ts';

const PAGE = 'packages/docs/operations/changing-plan.md';
export const CUSTOMER = ['--customer', 'Globex'];

export interface Subscription {
  readonly site: Site;
  readonly vendor: SiteVendor;
  readonly hosts: readonly Host[];
}

/** Adds the steps to a suite whose cluster is running. Only the first host's updater looks for renewals often. */
export function subscriptionSteps(current: () => Subscription): void {
  let application: BackgroundProcess;
  const host = (index: number) => current().hosts[index]!;

  /** Runs a command of the vendor, and returns the serial number of the license that it has issued. */
  async function license(...args: string[]): Promise<string> {
    return (await current().vendor.workspace.publish('license', ...args, '--output', 'json')).json.serial;
  }

  async function json(on: Host, command: string) {
    const value = JSON.parse(await on.run(`${command} --output json`));
    checkOutput(value);
    return value;
  }

  async function untilSaved(serial: string, hosts = current().hosts): Promise<void> {
    for (const one of hosts) await one.until(`hyper-install license | grep ${serial}`);
  }

  /** Runs the vendor's command below a heading of the guide, and returns the new license and the customer's command. */
  async function changePlan(heading: string): Promise<{ serial: string; command: string }> {
    const [vendors, customers] = blocksOf(PAGE, heading);
    const serial = await license(...vendors!.split(' --passphrase-file')[0]!.split(' ').slice(2));
    return { serial, command: `${customers!.trim()} --yes --soak 1s` };
  }

  async function expectCluster(tier: string, mechanism: string, serial: string): Promise<void> {
    await untilSaved(serial);
    const { running } = await json(host(2), 'hypersync status --wait 60');
    expect(running).toMatchObject({
      mechanism: { id: mechanism },
      members: current().hosts.map(() => ({ tier, release: 1 })),
    });
  }

  it('goes from the trial to Basic with one command, and keeps its release', async () => {
    const { site, vendor, hosts } = current();
    await host(0).run('hypersync clients issue shop --out /root/shop');
    const folder = `${site.folder}/credentials`;
    mkdirSync(folder);
    await host(0).get('/root/shop', folder);
    const writer = fileURLToPath(new URL('harness/writer.ts', import.meta.url));
    const addresses = hosts.map(({ address }) => `${address}:7100`);
    application = site.onBridge(process.execPath, [writer, `${folder}/shop`, ...addresses]);
    await application.firstLine();

    await vendor.publishRuntime(() => {});
    const serial = await license('issue', ...CUSTOMER, '--tier', 'Basic');
    await host(1).until('hypersync status | grep "sudo hypersync upgrade --tier Basic"');
    expect(await json(host(1), 'hypersync upgrade --tier Basic --yes --soak 1s')).toMatchObject({ changed: true });
    await expectCluster('basic', 'raft', serial);
  });

  it('renews without a command or a restart, also on a member that was down', async () => {
    const pid = await host(1).unit('hypersync@h2', 'MainPID');
    await host(2).run('systemctl stop hypersync@h3');
    const serial = await license('renew', ...CUSTOMER);
    await untilSaved(serial, [host(0), host(1)]);
    await host(1).until('{ hypersync status || true; } | grep "The members use different licenses"');
    await host(2).run('systemctl start hypersync@h3');
    await expectCluster('basic', 'raft', serial);
    expect(await host(1).unit('hypersync@h2', 'MainPID')).toBe(pid);
  });

  it('moves to PRO and paxos with one command, which a second run finds done', async () => {
    const { serial, command } = await changePlan('Move up');
    expect(await json(host(1), command)).toMatchObject({ changed: true, migration: { from: 'raft', to: 'paxos' } });
    await expectCluster('pro', 'paxos', serial);
    expect(await json(host(1), command)).toMatchObject({ changed: false, upgrade: null });
  });

  it('goes back to Basic and raft with one command, and no write has failed', async () => {
    const { serial, command } = await changePlan('Move down');
    const refused = await host(2).attempt('hypersync upgrade --tier Basic --yes');
    expect(refused.stderr).toMatch(/Basic does not include paxos.*--mechanism.*raft/);
    expect(await json(host(2), command)).toMatchObject({ changed: true, plan: { migratesFirst: true } });
    await expectCluster('basic', 'raft', serial);

    await application.stop();
    const report = JSON.parse(application.output().trim().split('\n').at(-1)!);
    console.log(`The application made ${report.written} writes, and the longest took ${report.longestMs} ms.`);
    expect(report).toMatchObject({ failures: [], missing: 0 });
  });
}
