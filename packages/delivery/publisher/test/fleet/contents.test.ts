// @module-tag slow
import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { codes } from '@hypersync/base';
import type { HostReport, Outcome } from '@hypersync/base/host-report';
import { beforeEach, expect, it } from 'vitest';
import { hostReport } from '../../../../../registry/test/host-reports.ts';
import { publish } from '../../src/index.ts';
import { setChannel } from '../../src/releases/channels.ts';
import { readHistory } from '../../src/releases/history.ts';
import { runCli, runSigning } from '../run-cli.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';
import { collectingVendor, storeReport } from './rollout-vendor.ts';

/** Release 2 of `stable` has a new crdt, 3 adds a new vector-clock, and 4, which is rolling out, a new gossip. */
async function vendorWithTwoSuspects(): Promise<VendorBox> {
  const made = await vendorThat('published');
  for (const [id, channel] of Object.entries({ crdt: 'stable', 'vector-clock': 'beta', gossip: 'beta' })) {
    await made.build('1.1.0', [id]);
    await publish(made.workspace, made.passphrase, { channel });
  }
  await setChannel(made.workspace, made.passphrase, { channel: 'stable', release: '4', percent: 5 });
  return made;
}

const COUNTED = { action: 'halt', failedCustomers: ['Globex', 'Initech'], succeededCustomers: ['Hooli'] };
const outcome = (release: number, result: Outcome['result']): Outcome => ({
  release,
  from: 2,
  result,
  code: null,
  at: '2030-01-01T00:00:00Z',
});

let vendor: VendorBox;
let failedFiles: readonly string[];

beforeEach(async () => {
  vendor = await collectingVendor(vendorWithTwoSuspects);
  failedFiles = [
    store('Globex', { release: 2, outcomes: [outcome(4, 'rolled-back')] }),
    store('Initech', { tier: null, release: null, outcomes: [outcome(4, 'self-test-failed')] }),
  ];
  store('Hooli', { release: 4, outcomes: [outcome(4, 'installed')] });
});

const store = (customer: string, fields: Partial<HostReport>): string =>
  storeReport(vendor, customer, hostReport(1, fields));
const rolling = (): number => readHistory(vendor.workspace).channels['stable']!.rollout!.release;
const recall = (id: string, level = 'warn'): Promise<void> => sign(`yank ${id}@1.1.0 --level ${level} --reason slow`);

async function sign(command: string): Promise<void> {
  const { code, stderr } = await runSigning(vendor, ...command.split(' '));
  expect(code, stderr).toBe(0);
}

async function decision(): Promise<unknown> {
  return (await runCli(vendor, ['fleet', 'advance', '--channel=stable', '--dry-run', '--output', 'json'])).json()[
    'rollouts'
  ]![0];
}

async function restart(): Promise<void> {
  const release = rolling();
  await sign('channel abort stable');
  await sign(`channel set stable ${release} --percent 5`);
}

it('outcomes survive the recall of a package that both sides have, but not that of a suspect', async () => {
  await recall('crdt');
  expect(rolling()).toBeGreaterThan(4);
  expect(await decision()).toMatchObject(COUNTED);
  const view = (await runCli(vendor, ['fleet', '--output', 'json'])).json();
  expect(view['releases']![0]).toMatchObject({ number: rolling(), failedCustomers: 2 });
  await recall('vector-clock');
  expect(await decision()).toMatchObject({ failedCustomers: [], succeededCustomers: [] });
});

it('outcomes survive a hotfix of both sides and new signatures, but not a hotfix of a suspect', async () => {
  await vendor.build('1.1.1', ['crdt', 'gossip']);
  await sign('publish crdt@1.1.1');
  await sign('keys rotate --role plugins --revoke plugins-1');
  expect(rolling()).toBeGreaterThan(4);
  expect(await decision()).toMatchObject(COUNTED);
  await sign('publish gossip@1.1.1');
  expect(await decision()).toMatchObject({ failedCustomers: [], succeededCustomers: [] });
});

it('a step that would drop a fix is refused, and another channel is halted all the same', async () => {
  await sign('channel set lts 2');
  await sign('channel set lts 3 --percent 5');
  await vendor.build('1.0.1', ['vector-clock']);
  await sign('publish vector-clock@1.0.1 --channel lts');
  await sign('yank vector-clock@1.0.0 --level warn --reason slow');
  const { stderr } = await runSigning(vendor, 'fleet', 'advance', '--step-time=0s', '--min-successes=0');
  expect(stderr).toContain(codes.fixDropped);
  expect(stderr).toContain('hyper-publish channel set lts 3 --percent 25');
  expect(await decision()).toMatchObject({ action: 'paused' });
});

it('outcomes count again for a copy, and moving between the two numbers is no failure', async () => {
  await recall('gossip');
  expect(await decision()).toMatchObject({ failedCustomers: [] });
  await recall('gossip', 'none');
  store('Hooli', { release: 4, outcomes: [outcome(rolling(), 'rolled-back')] });
  expect(await decision()).toMatchObject(COUNTED);
  store('Globex', { release: rolling(), outcomes: [outcome(4, 'rolled-back'), outcome(rolling(), 'installed')] });
  expect(await decision()).toMatchObject({ failedCustomers: ['Initech'] });
});

it('a restart accepts no failure, and what resuming has accepted stays accepted', async () => {
  await sign('fleet advance');
  await restart();
  expect(await decision()).toMatchObject(COUNTED);
  await sign('fleet advance');
  await sign('channel resume stable');
  await recall('crdt');
  await restart();
  expect(await decision()).toMatchObject({ failedCustomers: [], succeededCustomers: ['Hooli'] });
});

it('a halt that release 0.3.0 has recorded stays accepted', async () => {
  const halts = [{ channel: 'stable', release: 4, reports: failedFiles.map((file) => basename(file)) }];
  writeFileSync(join(vendor.workspace.directory, 'fleet-halts.json'), JSON.stringify({ schemaVersion: 1, halts }));
  expect(await decision()).toMatchObject({ failedCustomers: [] });
});
