import { globSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { nodeFileSystem, nodeLockFiles } from '@hypersync/store';
import { describe, expect, it } from 'vitest';
import { readLocalNode } from '../../installer/src/nodes/data-directory.ts';
import { copyTree } from '../e2e/harness/vendor.ts';
import { storedClusters } from './content.ts';
import { CURRENT } from './harness/checkout.ts';
import { Cluster } from './harness/cluster.ts';
import {
  currentInstallation,
  installedPackages,
  releasedDeployment,
  upgradedDeployment,
} from './harness/deployment.ts';
import { fixture } from './harness/fixture.ts';
import { output, runtimeOf } from './harness/programs.ts';
import { isSince030, NEWEST, RELEASES } from './releases.ts';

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

describe('an upgrade of a node that runs at feature version 4', () => {
  const REFUSAL = /feature version 4.*0\.5\.0.*--allow-downtime/s;
  const storedAt = async (version: number): Promise<string> =>
    join(await fixture(NEWEST, 'clusters'), `raft-v${version}`);

  /** Holds the lock of a data directory, as its node does. */
  function running(dataDir: string): Disposable {
    return { [Symbol.dispose]: nodeLockFiles.acquire(join(dataDir, 'lock'), 'exclusive')! };
  }

  it("is refused when the released installer runs the self-test, and goes ahead with the current one's consent", async () => {
    const upgraded = await upgradedDeployment(NEWEST);
    using host = (await releasedDeployment(NEWEST)).copy();
    const dataDir = join(host.root, 'nodes/n1');
    mkdirSync(dataDir, { recursive: true });
    copyTree(join(await storedAt(4), 'n1/data'), dataDir);
    using _node = running(dataDir);
    const runtimeVersion = (): string => installedPackages(host.root)[0]!.version;

    await host.shell.withRegistry(CURRENT, upgraded.tree, async (url) => {
      await expect(host.install(host.installer, 'upgrade', '--registry', url)).rejects.toThrow(REFUSAL);
      expect(runtimeVersion()).toBe(NEWEST.version);
      // The released installer has declined the release, so it must be named.
      await host.install(upgraded.installer, 'upgrade', '--release', '2', '--allow-downtime', '--registry', url);
    });
    expect(runtimeVersion()).not.toBe(NEWEST.version);
  });

  it('is refused when an updater asks the runtime, unless the node is stopped or at version 5', async () => {
    const root = await currentInstallation();
    const check = ({ directory }: Cluster): Promise<unknown> =>
      output(
        runtimeOf(root),
        'serve',
        '--check-generation',
        '2',
        '--root',
        root,
        '--config',
        join(directory, 'n1/node.yaml'),
      );
    await using old = await Cluster.open(await storedAt(4), root);
    await check(old);
    using _old = running(join(old.directory, 'n1/data'));
    await expect(check(old)).rejects.toThrow(REFUSAL);

    await using raised = await Cluster.open(await storedAt(5), root);
    using _raised = running(join(raised.directory, 'n1/data'));
    await check(raised);
  });
});
