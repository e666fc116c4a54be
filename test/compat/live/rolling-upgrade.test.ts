import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@hypersync/client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { versionsOf } from '../../e2e/harness/versions.ts';
import { Cluster, EVENTUALLY } from '../harness/cluster.ts';
import { releasedDeployment, upgradedDeployment } from '../harness/deployment.ts';
import { isSampled, RELEASES } from '../releases.ts';
import { fieldsOf } from '../surface/json.ts';
import { missing } from '../surface/missing.ts';

const CLUSTERS = [
  ['raft', 3],
  ['crdt', 3],
  ['pbft', 4],
] as const;

/** Errors after which a client cannot know whether its write took effect. A restart may cause them. */
const OUTCOME_UNKNOWN = ['HS-2017', 'HS-2058', 'HS-2213'];

/** Keeps writing distinct keys and records each acknowledged write. */
class Writers {
  readonly acknowledged = new Map<string, string>();
  readonly unexpectedErrors: unknown[] = [];
  readonly #loops: Promise<unknown>;
  #isStopped = false;

  constructor(clients: readonly Client[]) {
    this.#loops = Promise.all(clients.map((client, i) => this.#write(client, `writer-${i}`)));
    onTestFinished(() => void (this.#isStopped = true));
  }

  async expectProgress() {
    const target = this.acknowledged.size + 12;
    await expect.poll(() => this.acknowledged.size, EVENTUALLY).toBeGreaterThanOrEqual(target);
  }

  async stop() {
    this.#isStopped = true;
    await this.#loops;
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
      await sleep(80);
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

describe.for(RELEASES)('a rolling upgrade from $version under writes from its client', (release) => {
  // feature-version.test.ts also upgrades a PBFT cluster of 0.1.0 and a Raft cluster of 0.2.0.
  const clusters = CLUSTERS.filter(([mechanism]) => isSampled(release, mechanism === 'raft' ? 'oldest' : 'later'));

  it.for(clusters)('loses no write and no metric with %s', async ([mechanism, size]) => {
    const [released, upgraded] = [await releasedDeployment(release), await upgradedDeployment(RELEASES.at(-1)!)];
    await using cluster = await Cluster.configure(released.root, mechanism, size);
    const { ids } = cluster;
    await cluster.start(ids, released.root);
    // Each client prefers a different node and fails over to the others.
    const rotations = ids.map((_, i) => [...ids.slice(i), ...ids.slice(0, i)]);
    const writers = new Writers(await Promise.all(rotations.map((order) => cluster.client(order))));
    await writers.expectProgress();
    const surface = async () => (await Promise.all(ids.map((id) => nodeSurface(cluster, id)))).flat();
    const before = await surface();

    const version = versionsOf(mechanism).current;
    for (const id of ids) {
      // Released and upgraded nodes must form a quorum together while this one is down.
      await cluster.stop([id]);
      await writers.expectProgress();
      await cluster.start([id], upgraded.root);
      expect(await (await cluster.get(id, '/v1/cluster/mechanism')).json()).toMatchObject({ mechanism, version });
      await writers.expectProgress();
      await cluster.expectEntries([id], new Map(writers.acknowledged));
    }

    await writers.stop();
    expect(writers.unexpectedErrors).toEqual([]);
    await cluster.expectEntries(ids, writers.acknowledged);
    expect(missing(before, await surface())).toEqual([]);
  });
});
