import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportName, REPORTS_MARKER } from '@hypersync/base/host-report';
import type { HostReport, Outcome, StoredReport } from '@hypersync/base/host-report';
import { onTestFinished } from 'vitest';
import { hostReport } from '../../../../../registry/test/host-reports.ts';
import { publish } from '../../src/index.ts';
import { setChannel } from '../../src/releases/channels.ts';
import { copyOfTemplate, NOW, vendorThat, type VendorBox } from '../test-vendor.ts';

export const HOUR = 3_600_000;

/** A vendor whose release 2, with gossip 1.1.0, is rolling out to 5% of `stable`. */
export async function vendorWithRollout(): Promise<VendorBox> {
  const vendor = await vendorThat('published');
  const { workspace, passphrase } = vendor;
  await vendor.build('1.1.0', ['gossip']);
  await publish(workspace, passphrase, { channel: 'beta' });
  await setChannel(workspace, passphrase, { channel: 'stable', release: '2', percent: 5 });
  return vendor;
}

/** Returns a copy of a vendor for the current test, with an empty folder for reports. */
export async function collectingVendor(make: () => Promise<VendorBox> = vendorWithRollout): Promise<VendorBox> {
  const vendor = await copyOfTemplate(make.name, make);
  onTestFinished(() => vendor.remove());
  const folder = join(vendor.workspace.directory, 'reports');
  mkdirSync(folder);
  writeFileSync(join(folder, REPORTS_MARKER), '{}');
  return vendor;
}

export interface Receipt {
  readonly serial?: string;
  readonly received?: number;
}

/** Stores a report as a registry does, and returns its file. */
export function storeReport(
  { workspace }: VendorBox,
  customer: string | null,
  report: HostReport,
  { serial = 'L-1', received = NOW }: Receipt = {},
): string {
  const stored: StoredReport = {
    schemaVersion: 1,
    kind: 'stored-report',
    license: customer === null ? null : { customer, serial },
    received: new Date(received).toISOString(),
    report,
  };
  const file = join(workspace.directory, 'reports', reportName(stored));
  writeFileSync(file, JSON.stringify(stored));
  return file;
}

/** Returns the report of a host that has had these results with release 2. */
export function reportAfter(host: number, ...results: readonly Outcome['result'][]): HostReport {
  const outcomes = results.map((result) => {
    const code = result === 'self-test-failed' ? 'HS-1608' : null;
    return { release: 2, from: 1, result, code, at: '2030-01-01T00:00:00Z' };
  });
  const upgraded = { release: 2, packages: { '@hypersync/mechanism-gossip': '1.1.0' } };
  return hostReport(host, { outcomes, ...(results.at(-1) === 'installed' && upgraded) });
}
