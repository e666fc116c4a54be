/** @file A host whose vendor publishes additional evidence. */
import { loadGeneration } from '@hypersync/store';
import { createFakeVendor } from '@hypersync/testkit';
import { withEvidence } from './evidence-vendor.ts';
import { Host, ROOT, writeSecret } from '../fixture.ts';

export async function setUp(options: { isAnchored?: boolean } = {}) {
  const host = new Host(await createFakeVendor({ mechanisms: ['gossip', 'paxos'] }));
  const evidence = await withEvidence(host, options);
  const token = await host.vendor.license('pro');
  const pro = ['--tier', 'PRO', '--license', writeSecret(token)];
  const outcome = async (...argv: string[]): Promise<string> => (await host.json(...argv)).json.error?.code ?? 'ok';
  const load = () => loadGeneration({ root: ROOT, anchor: host.overrides.anchor ?? host.vendor.anchor, fs: host.disk });
  const proven = async () => (await load()).plugins.get('paxos')?.additionalEvidence;
  return { host, evidence, token, pro, outcome, load, proven };
}
