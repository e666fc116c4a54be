import type { HostReport, Outcome } from '@hypersync/base/host-report';
import { hostReport } from '../../../../../registry/test/host-reports.ts';
import { publish } from '../../src/index.ts';
import { setChannel } from '../../src/releases/channels.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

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

/** Returns the report of a host that has had these results with release 2. */
export function reportAfter(host: number, ...results: readonly Outcome['result'][]): HostReport {
  const outcomes = results.map((result) => {
    const code = result === 'self-test-failed' ? 'HS-1608' : null;
    return { release: 2, from: 1, result, code, at: '2030-01-01T00:00:00Z' };
  });
  const upgraded = { release: 2, packages: { '@hypersync/mechanism-gossip': '1.1.0' } };
  return hostReport(host, { outcomes, ...(results.at(-1) === 'installed' && upgraded) });
}
