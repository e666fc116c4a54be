import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_VERSION } from '@hypersync/host';
import { describe, expect, it } from 'vitest';
import { run } from '../../e2e/harness/vendor.ts';
import { IS_LONG } from '../../strict.ts';
import { Cluster } from '../harness/cluster.ts';
import { releasedDeployment, upgradedDeployment } from '../harness/deployment.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import { isSince020, RELEASES } from '../releases.ts';

/** Returns the digest of every file below a directory. */
function contentsOf(directory: string): Readonly<Record<string, string>> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [path, hash('sha256', readFileSync(path))]));
}

const CLUSTERS = [
  ['pbft', 4],
  ['raft', 3],
] as const;

const OUTDATED_RELEASES = RELEASES.filter(({ featureVersion }) => featureVersion < FEATURE_VERSION);

describe.for(OUTDATED_RELEASES)('a cluster formed by $version', (release) => {
  const clusters = CLUSTERS.filter((_, i) => IS_LONG || OUTDATED_RELEASES.indexOf(release) % CLUSTERS.length === i);
  const refusal =
    release.featureVersion === 1
      ? 'the data of a newer HyperSync release'
      : `this data directory needs feature version ${FEATURE_VERSION}`;

  it.for(clusters)('raises its feature version once all members are upgraded, with %s', async ([mechanism, size]) => {
    const [released, upgraded] = [await releasedDeployment(release), await upgradedDeployment(RELEASES.at(-1)!)];
    await using cluster = await Cluster.configure(released.root, mechanism, size);
    const { ids } = cluster;
    const [first, last] = [ids[0]!, ids.at(-1)!];
    const hypersync = (...args: string[]) => output(runtimeOf(upgraded.root), ...args, ...cluster.configFlags(first));
    const restart = async (id: string, root: string): Promise<void> => {
      await cluster.stop([id]);
      await cluster.start([id], root);
    };
    await cluster.start(ids, released.root);
    const client = await cluster.client(ids);
    const entries = new Map<string, string>();
    const write = async (prefix: string): Promise<void> => {
      // Enough for a snapshot, so that the state is in both a snapshot and the log.
      for (let i = 0; i < 50; i++) {
        const [key, value] = [`${prefix}/${i}`, `${i}`.repeat(40_000)];
        await client.propose(key, value);
        entries.set(key, value);
      }
    };
    await write('released');
    expect(await hypersync('feature-version')).toMatchObject({ reason: expect.stringContaining(`"${first}"`) });

    for (const id of ids) await restart(id, upgraded.root);
    await write('upgraded');
    await restart(last, released.root);
    await cluster.expectEntries([last], entries);
    expect((await hypersync('status')).running).toMatchObject({
      featureVersion: release.featureVersion,
      // Release 0.1.0 sends no reports, so after a rollback its peers still have the last one of the newer release.
      ...(isSince020(release) && { availableFeatureVersion: release.featureVersion }),
    });
    const obstacle = `Node \\"${last}\\" runs a release that does not support feature version ${FEATURE_VERSION}`;
    await expect(hypersync('feature-version', 'raise', '--yes')).rejects.toThrow(obstacle);

    await restart(last, upgraded.root);
    expect(await hypersync('feature-version', 'raise', '--yes')).toMatchObject({
      featureVersion: FEATURE_VERSION,
      changed: true,
    });
    await write('raised');
    await cluster.expectEntries(ids, entries);

    await cluster.stop([last]);
    const dataDir = join(cluster.directory, last, 'data');
    const before = contentsOf(dataDir);
    const refused = await run(process.execPath, [runtimeOf(released.root), 'serve', ...cluster.configFlags(last)]);
    expect(refused).toMatchObject({
      code: 78,
      stderr: expect.stringContaining(refusal),
    });
    expect(contentsOf(dataDir)).toEqual(before);
    await cluster.start([last], upgraded.root);
    await cluster.expectEntries([last], entries);
  });
});
