/** @file Records the state that release 0.5.0, the last to serve every feature version, reads from stored clusters. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasRevisions } from '../content.ts';
import { Cluster } from '../harness/cluster.ts';
import { fixture } from '../harness/fixture.ts';
import { stateHashesPath, stateHashOf } from '../harness/state-hash.ts';
import { RELEASES, type Release } from '../releases.ts';

export async function writeStateHashes(release: Release): Promise<void> {
  const reader = RELEASES.find(({ version }) => version === '0.5.0')!;
  const root = join(await fixture(reader, 'delivery'), 'host');
  const clusters = await fixture(release, 'clusters');
  const hashes: Record<string, string> = {};
  for (const name of readdirSync(clusters).filter(hasRevisions).sort()) {
    await using cluster = await Cluster.open(join(clusters, name), root);
    await cluster.start(cluster.ids, root);
    hashes[name] = await stateHashOf(cluster, 'n1');
  }
  writeFileSync(stateHashesPath(release), `${JSON.stringify(hashes, null, 2)}\n`);
}
