import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { FEATURE_VERSION, type Host } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run, type Run } from '../../e2e/harness/vendor.ts';
import { IS_LONG } from '../../strict.ts';
import { Cluster } from '../harness/cluster.ts';
import { currentInstallation, releasedDeployment } from '../harness/deployment.ts';
import { openInstallation, outputInProcess, startInProcess } from '../harness/in-process.ts';
import { runtimeOf } from '../harness/programs.ts';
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

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

describe.for(OUTDATED_RELEASES)('a cluster formed by $version', (release) => {
  const clusters = CLUSTERS.filter((_, i) => IS_LONG || OUTDATED_RELEASES.indexOf(release) % CLUSTERS.length === i);
  const refusal =
    release.featureVersion === 1
      ? 'the data of a newer HyperSync release'
      : `this data directory needs feature version ${FEATURE_VERSION}`;

  it.for(clusters)('raises its feature version once all members are upgraded, with %s', async ([mechanism, size]) => {
    const released = await releasedDeployment(release);
    await using cluster = await Cluster.configure(released.root, mechanism, size);
    const { ids } = cluster;
    const [first, last] = [ids[0]!, ids.at(-1)!];
    const hypersync = (...args: string[]): Promise<Run['json']> =>
      outputInProcess(host, ...args, ...cluster.configFlags(first));
    const upgrade = async (id: string): Promise<void> => {
      await cluster.stop([id]);
      await startInProcess(host, cluster, [id]);
    };
    await cluster.start(ids, released.root);
    const client = await cluster.client(ids);
    const entries = new Map<string, string>();
    const put = async (key: string, value: string): Promise<void> => {
      await client.propose(key, value);
      entries.set(key, value);
    };
    // Each call writes 3 MB. Members take a snapshot within that, or every 4 MiB from feature version 2 on, so the
    // state is in both a snapshot and the log.
    const write = async (prefix: string): Promise<void> => {
      await put(`${prefix}/before`, 'small');
      for (let round = 0; round < 10; round++) {
        await Promise.all([0, 1, 2].map((i) => put(`${prefix}/${i}`, `${round} ${i} `.repeat(25_000))));
      }
      await put(`${prefix}/after`, 'small');
    };
    await write('released');
    expect(await hypersync('feature-version')).toMatchObject({ reason: expect.stringContaining(`"${first}"`) });

    for (const id of ids) await upgrade(id);
    await write('upgraded');
    await cluster.stop([last]);
    await cluster.start([last], released.root);
    await cluster.expectEntries([last], entries);
    expect((await hypersync('status')).running).toMatchObject({
      featureVersion: release.featureVersion,
      // Release 0.1.0 sends no reports, so after a rollback its peers still have the last one of the newer release.
      ...(isSince020(release) && { availableFeatureVersion: release.featureVersion }),
    });
    const obstacle = `Node \\"${last}\\" runs a release that does not support feature version ${FEATURE_VERSION}`;
    await expect(hypersync('feature-version', 'raise', '--yes')).rejects.toThrow(obstacle);

    await upgrade(last);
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
    await startInProcess(host, cluster, [last]);
    await cluster.expectEntries([last], entries);
  });
});
