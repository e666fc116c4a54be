import { globSync } from 'node:fs';
import { join } from 'node:path';
import { nodeFileSystem } from '@hypersync/store';
import { describe, expect, it } from 'vitest';
import { readLocalNode } from '../../installer/src/nodes/data-directory.ts';
import { storedClusters } from './content.ts';
import { fixture } from './harness/fixture.ts';
import { isSince030, RELEASES } from './releases.ts';

describe.for(RELEASES)("the installer's check of the data directories of $version", (release) => {
  it("reads each node's name, mechanism, cluster size and feature version", async () => {
    const clusters = await fixture(release, 'clusters');
    for (const { name, mechanism, featureVersion } of storedClusters(release)) {
      const ids = globSync('n[0-9]', { cwd: join(clusters, name) });
      expect(ids).toContain('n1');
      for (const id of ids) {
        const dataDir = join(clusters, name, id, 'data');
        const expected = { name: id, dataDir, mechanism, members: ids.length, featureVersion, format: 1 };
        expect(readLocalNode(nodeFileSystem, dataDir)).toEqual({ ...expected, hasAdoptedSecurity: false });
      }
    }
  });

  if (isSince030(release)) {
    it('tells that a cluster decides its security settings', async () => {
      const dataDir = join(await fixture(release, 'clusters'), 'secured/n1/data');
      expect(readLocalNode(nodeFileSystem, dataDir)?.hasAdoptedSecurity).toBe(true);
    });
  }

  it('reads the newest epoch of a cluster that migrated from paxos', async () => {
    const { featureVersion } = release;
    const dataDir = join(await fixture(release, 'clusters'), `migrated-v${featureVersion}/n1/data`);
    expect(readLocalNode(nodeFileSystem, dataDir)).toMatchObject({ name: 'n1', mechanism: 'raft', featureVersion });
  });
});
