import { hash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@hypersync/client';
import { FEATURE_VERSION, type Host } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { run, type Run } from '../../e2e/harness/vendor.ts';
import { versionsOf } from '../../e2e/harness/versions.ts';
import { SEED } from '../../seed.ts';
import { IS_LONG } from '../../strict.ts';
import type { Entries } from '../content.ts';
import { Cluster, EVENTUALLY } from '../harness/cluster.ts';
import { currentInstallation, releasedDeployment } from '../harness/deployment.ts';
import { openInstallation, outputInProcess, startInProcess } from '../harness/in-process.ts';
import { runtimeOf } from '../harness/programs.ts';
import { unpackSdk } from '../harness/sdk.ts';
import { isSampled, isSince020, NEWEST, RELEASES, type Release } from '../releases.ts';
import { fieldsOf } from '../surface/json.ts';
import { missing } from '../surface/missing.ts';

/** The smallest clusters that take writes while one member is down. */
const SIZES = { raft: 3, crdt: 2, pbft: 4 };
type Mechanism = keyof typeof SIZES;

/** Errors after which a client cannot know whether its write took effect. A restart may cause them. */
const OUTCOME_UNKNOWN = ['HS-2017', 'HS-2058', 'HS-2213'];

/** The pause between two writes of a client while the test waits for them or stops a node, and at other times. */
const PAUSE_MS = { busy: 150, calm: 700 };

/** Keeps writing distinct keys and records each acknowledged write. */
class Writers {
  readonly acknowledged = new Map<string, string>();
  readonly unexpectedErrors: unknown[] = [];
  readonly #loops: Promise<unknown>;
  #isStopped = false;
  #pauseMs = PAUSE_MS.calm;

  constructor(clients: readonly Client[]) {
    this.#loops = Promise.all(clients.map((client, i) => this.#write(client, `writer-${i}`)));
    onTestFinished(() => void (this.#isStopped = true));
  }

  /** Waits for twelve more writes. With `event`, that happens amid them, and twelve further ones follow. */
  async expectProgress(event?: () => Promise<void>) {
    this.#pauseMs = PAUSE_MS.busy;
    await this.#untilAcknowledged(12);
    if (event !== undefined) {
      await event();
      await this.#untilAcknowledged(12);
    }
    this.#pauseMs = PAUSE_MS.calm;
  }

  async stop() {
    this.#isStopped = true;
    await this.#loops;
  }

  async #untilAcknowledged(count: number) {
    const target = this.acknowledged.size + count;
    await expect.poll(() => this.acknowledged.size, EVENTUALLY).toBeGreaterThanOrEqual(target);
  }

  async #write(client: Client, prefix: string) {
    for (let i = 0; !this.#isStopped; i++) {
      const [key, value] = [`${prefix}/${i}`, `value ${i} of ${prefix}`];
      try {
        await client.propose(key, value);
        this.acknowledged.set(key, value);
      } catch (error) {
        if (!OUTCOME_UNKNOWN.includes((error as { code: string }).code)) this.unexpectedErrors.push(error);
      }
      await sleep(this.#pauseMs);
    }
  }
}

/** The metrics of a running node with their types and label names, and the fields of its static REST resources. */
async function nodeSurface(cluster: Cluster, id: string) {
  const metrics = await (await cluster.get(id, '/metrics')).text();
  const labelled = [...metrics.matchAll(/^((?!hypersync_nodejs_)\w+)\{(.*)\} /gm)];
  const lines = [
    ...metrics.match(/^# TYPE .*/gm)!,
    ...labelled.flatMap(([, name, labels = '']) => labels.match(/\w+(?==")/g)!.map((label) => `${name}{${label}}`)),
  ];
  for (const path of ['/v1/cluster/mechanism', '/v1/mechanisms/raft', '/v1/tiers/pro', '/v1/node']) {
    const response = await cluster.get(id, path);
    expect(response.status, path).toBe(200);
    lines.push(...fieldsOf(await response.json(), `${path} $`));
  }
  return lines;
}

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

/** Returns the digest of every file below a directory. */
function contentsOf(directory: string): Readonly<Record<string, string>> {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = files.map(({ parentPath, name }) => join(parentPath, name));
  return Object.fromEntries(paths.map((path) => [path, hash('sha256', readFileSync(path))]));
}

const hypersync = (cluster: Cluster, ...args: string[]): Promise<Run['json']> =>
  outputInProcess(host, ...args, ...cluster.configFlags('n1'));

/** Upgrades one node after the other while the released clients write, and returns the acknowledged writes. */
async function upgradeUnderWrites(cluster: Cluster, release: Release, mechanism: string): Promise<Entries> {
  const { ids } = cluster;
  const released = await releasedDeployment(release);
  // Each client prefers a different node and fails over to the others.
  const rotations = ids.map((_, i) => [...ids.slice(i), ...ids.slice(0, i)]);
  // Every second one is from the separately published package, if the release has that.
  const published = (await unpackSdk(released)).find(({ name }) => name === '@hypersync/client');
  const libraries = [undefined, published && join(published.directory, 'index.mjs')];
  const clients = rotations.map((order, i) => cluster.client(order, 'app', libraries[i % libraries.length]));
  const writers = new Writers(await Promise.all(clients));
  await writers.expectProgress();
  const surface = async () => (await Promise.all(ids.map((id) => nodeSurface(cluster, id)))).flat();
  const before = await surface();

  const version = versionsOf(mechanism).current;
  for (const id of ids) {
    // Released and upgraded nodes must form a quorum together while this one is down.
    await writers.expectProgress(() => cluster.stop([id]));
    const isProcess = release === NEWEST && mechanism === 'raft' && id === 'n1';
    await (isProcess ? cluster.start([id], await currentInstallation()) : startInProcess(host, cluster, [id]));
    expect(await (await cluster.get(id, '/v1/cluster/mechanism')).json()).toMatchObject({ mechanism, version });
    await cluster.expectEntries([id], new Map(writers.acknowledged));
  }

  await writers.expectProgress();
  await writers.stop();
  expect(writers.unexpectedErrors).toEqual([]);
  await cluster.expectEntries(ids, writers.acknowledged);
  expect(missing(before, await surface())).toEqual([]);
  return writers.acknowledged;
}

/**
 * Writes 3 MB. Members take a snapshot within that, or every 4 MiB from feature version 2 on, so the state is in both a
 * snapshot and the log.
 */
async function writePastSnapshot(cluster: Cluster, prefix: string): Promise<Entries> {
  const client = await cluster.client(cluster.ids);
  const entries = new Map<string, string>();
  const put = async (key: string, value: string): Promise<void> => {
    await client.propose(key, value);
    entries.set(key, value);
  };
  await put(`${prefix}/before`, 'small');
  for (let round = 0; round < 10; round++) {
    await Promise.all([0, 1, 2].map((i) => put(`${prefix}/${i}`, `${round} ${i} `.repeat(25_000))));
  }
  await put(`${prefix}/after`, 'small');
  return entries;
}

async function absentAt(cluster: Cluster, id: string): Promise<readonly string[]> {
  const response = await cluster.get(id, '/v1/cluster/members');
  const { members } = (await response.json()) as { members: { id: string; peer: { connected: boolean } | null }[] };
  return members.filter(({ peer }) => peer?.connected === false).map((member) => member.id);
}

/** Rolls one member of an upgraded cluster back and upgrades it again, and then raises the feature version. */
async function rollBackAndRaise(cluster: Cluster, release: Release, written: Entries): Promise<void> {
  const released = await releasedDeployment(release);
  const last = cluster.ids.at(-1)!;
  const upgraded = new Map([...written, ...(await writePastSnapshot(cluster, 'upgraded'))]);
  await cluster.stop([last]);
  await cluster.start([last], released.root);
  await cluster.expectEntries([last], upgraded);
  expect((await hypersync(cluster, 'status')).running).toMatchObject({
    featureVersion: release.featureVersion,
    // Release 0.1.0 sends no reports, so after a rollback its peers still have the last one of the newer release.
    ...(isSince020(release) && { availableFeatureVersion: release.featureVersion }),
  });
  const obstacle = `Node \\"${last}\\" runs a release that does not support feature version ${FEATURE_VERSION}`;
  await expect(hypersync(cluster, 'feature-version', 'raise', '--yes')).rejects.toThrow(obstacle);

  await cluster.stop([last]);
  await startInProcess(host, cluster, [last]);
  // A member serves once it reaches a quorum, but the raise needs it to be connected to each member that is asked.
  for (const id of cluster.ids) await expect.poll(() => absentAt(cluster, id), EVENTUALLY).toEqual([]);
  expect(await hypersync(cluster, 'feature-version', 'raise', '--yes')).toMatchObject({
    featureVersion: FEATURE_VERSION,
    changed: true,
  });
  const entries = new Map([...upgraded, ...(await writePastSnapshot(cluster, 'raised'))]);
  await cluster.expectEntries(cluster.ids, entries);

  await cluster.stop([last]);
  const dataDir = join(cluster.directory, last, 'data');
  const before = contentsOf(dataDir);
  const refused = await run(process.execPath, [runtimeOf(released.root), 'serve', ...cluster.configFlags(last)]);
  const refusal =
    release.featureVersion === 1
      ? 'the data of a newer HyperSync release'
      : `this data directory needs feature version ${FEATURE_VERSION}`;
  expect(refused).toMatchObject({
    code: 78,
    stderr: expect.stringContaining(refusal),
  });
  expect(contentsOf(dataDir)).toEqual(before);
  await startInProcess(host, cluster, [last]);
  await cluster.expectEntries([last], entries);
}

/** The newest release runs every mechanism. Each other release runs PBFT, and the seed gives it one more. */
function mechanismsOf(release: Release): readonly Mechanism[] {
  const all = Object.keys(SIZES) as Mechanism[];
  if (IS_LONG || release === NEWEST) return all;
  const chosen = all[(SEED + RELEASES.indexOf(release)) % all.length]!;
  return [chosen === 'pbft' ? 'raft' : chosen, 'pbft'];
}

describe.for(RELEASES.filter((one) => isSampled(one, 'later') || isSampled(one, 'oldest')))(
  'a rolling upgrade from $version under writes from its client',
  (release) => {
    async function startReleased(mechanism: Mechanism): Promise<Cluster> {
      const { root } = await releasedDeployment(release);
      const cluster = await Cluster.configure(root, mechanism, SIZES[mechanism]);
      onTestFinished(() => cluster[Symbol.asyncDispose]());
      await cluster.start(cluster.ids, root);
      return cluster;
    }

    for (const mechanism of mechanismsOf(release)) {
      if (mechanism === 'crdt' || release.featureVersion === FEATURE_VERSION) {
        it(`loses no write and no metric with ${mechanism}`, async () => {
          const cluster = await startReleased(mechanism);
          const written = await upgradeUnderWrites(cluster, release, mechanism);
          if (release !== NEWEST) return;
          await cluster.stop(['n1']);
          await cluster.start(['n1'], (await releasedDeployment(release)).root);
          await cluster.expectEntries(['n1'], written);
        });
        continue;
      }
      it(`loses no write and no metric with ${mechanism}, and can be rolled back until the raise`, async () => {
        const cluster = await startReleased(mechanism);
        const before = await writePastSnapshot(cluster, 'released');
        expect(await hypersync(cluster, 'feature-version')).toMatchObject({ reason: expect.stringContaining('"n1"') });
        const during = await upgradeUnderWrites(cluster, release, mechanism);
        await rollBackAndRaise(cluster, release, new Map([...before, ...during]));
      });
    }
  },
);
