import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@hypersync/client';
import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { versionsOf } from '../../e2e/harness/versions.ts';
import type { Entries } from '../content.ts';
import { Cluster, EVENTUALLY } from '../harness/cluster.ts';
import { currentInstallation, releasedDeployment } from '../harness/deployment.ts';
import { openInstallation, startInProcess } from '../harness/in-process.ts';
import { unpackSdk } from '../harness/sdk.ts';
import { NEWEST } from '../releases.ts';
import { fieldsOf } from '../surface/json.ts';
import { missing } from '../surface/missing.ts';

/** The smallest clusters that take writes while one member is down. */
const SIZES = { raft: 3, crdt: 2, pbft: 4 };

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

/** Upgrades one node after the other while the released clients write, and returns the acknowledged writes. */
async function upgradeUnderWrites(cluster: Cluster, mechanism: string): Promise<Entries> {
  const { ids } = cluster;
  const released = await releasedDeployment(NEWEST);
  // Each client prefers a different node and fails over to the others.
  const rotations = ids.map((_, i) => [...ids.slice(i), ...ids.slice(0, i)]);
  // Every second one is from the separately published package.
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
    const isProcess = mechanism === 'raft' && id === 'n1';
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

it.for(Object.entries(SIZES))(
  `a rolling upgrade from ${NEWEST.version} under %s loses no write and no metric, and can be rolled back`,
  async ([mechanism, size]) => {
    const { root } = await releasedDeployment(NEWEST);
    const cluster = await Cluster.configure(root, mechanism, size);
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    await cluster.start(cluster.ids, root);
    const written = await upgradeUnderWrites(cluster, mechanism);
    await cluster.stop(['n1']);
    await cluster.start(['n1'], root);
    await cluster.expectEntries(['n1'], written);
  },
);
