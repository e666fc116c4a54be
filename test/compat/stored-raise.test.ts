/** @file Raises clusters whose members were killed with different logs, and crashes them during the raise. */
import { spawnSync } from 'node:child_process';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, describe, expect, it, type TestContext } from 'vitest';
import type { Run } from '../e2e/harness/vendor.ts';
import { IS_LONG } from '../strict.ts';
import * as content from './content.ts';
import { Cluster, eventually } from './harness/cluster.ts';
import { currentInstallation } from './harness/deployment.ts';
import { explainFailure } from './harness/explain-failure.ts';
import { fixture, Scratch } from './harness/fixture.ts';
import { openInstallation, outputInProcess, serveInProcess, startInProcess } from './harness/in-process.ts';
import { runtimeOf, Shell } from './harness/programs.ts';
import { awaitRaise, startAndRaise } from './harness/raise.ts';
import { entriesOf, eventsOf, expectTypedValues } from './harness/stored-values.ts';
import { NEWEST, RELEASES, type Release } from './releases.ts';

type Stored = content.UnraisedCluster & { readonly release: Release; readonly title: string };

const { UNRAISED } = content;
const STORED: readonly Stored[] = RELEASES.flatMap((release) =>
  content.unraisedClusters(release).map((one) => ({ ...one, release, title: `${one.name} of ${release.version}` })),
);

/** Returns the clusters with these titles. The long run takes all that `isWanted` admits as well. */
function chosen(titles: readonly string[], isWanted: (stored: Stored) => boolean): readonly Stored[] {
  return STORED.filter((stored) => titles.includes(stored.title) || (IS_LONG && isWanted(stored)));
}

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

async function open(test: TestContext, { release, name }: Stored, directory?: string): Promise<Cluster> {
  const source = directory ?? join(await fixture(release, 'unraised'), name);
  return explainFailure(test, await Cluster.open(source, await currentInstallation()));
}

/** Checks that every member has each acknowledged write, and that all agree on the others. */
async function expectStored(cluster: Cluster, { mechanism, hasStakes, hasTypes }: Stored): Promise<void> {
  const clients = await Promise.all(cluster.ids.map((id) => cluster.client([id])));
  const acknowledged = [...content.SMALL_ENTRIES, ...UNRAISED.missed];
  await eventually(async () => {
    if (mechanism === 'gossip') {
      for (const client of clients) expect(await eventsOf(client)).toEqual(UNRAISED.events);
      return;
    }
    const found: content.Entries[] = [];
    for (const client of clients)
      found.push(await entriesOf(client, hasTypes ? await expectTypedValues(client, mechanism) : []));
    const last = [...UNRAISED.last].filter(([key]) => content.COMMIT_LOCALLY.includes(mechanism) || found[0]!.has(key));
    expect(found).toEqual(clients.map(() => new Map([...acknowledged, ...last])));
  });
  expect(globSync('n?/data/dropped/*', { cwd: cluster.directory })).toEqual([]);
  if (hasStakes) {
    const status = (await outputInProcess(host, 'governance', 'status', ...cluster.configFlags('n1'))) as Run['json'];
    const stakes = cluster.ids.map((id) => ({ id, stake: id === 'n2' ? UNRAISED.stake : UNRAISED.minimumStake }));
    expect(status).toMatchObject({ settings: { minimumStake: UNRAISED.minimumStake }, members: stakes });
  }
  await (mechanism === 'gossip' ? clients[0]!.gossip.publish('after') : cluster.write(content.entries('after', 1)));
}

/** Returns the names of a member's files, which change at each step of a raise. */
function filesOf({ directory }: Cluster, member: string): readonly string[] {
  return globSync(`${member}/data/**`, { cwd: directory }).sort();
}

/** Calls `onChange` whenever the result of `look` has changed, between two turns of the event loop. */
function watch(look: () => string, onChange: () => void): Disposable {
  let last = look();
  const timer = setInterval(() => {
    const before = last;
    last = look();
    if (last !== before) onChange();
  }, 2);
  return { [Symbol.dispose]: () => clearInterval(timer) };
}

describe('a cluster whose members were killed one by one', () => {
  const usual = [
    'paxos-v1 of 0.1.0',
    'gossip-v1 of 0.1.0',
    'quorum-v2 of 0.2.0',
    'pbft-v3 of 0.3.0',
    'crdt-v1 of 0.5.0',
    'vector-clock-v3 of 0.5.0',
  ];
  for (const stored of chosen(usual, () => true)) {
    it(`${stored.title} keeps every acknowledged write through the raise and a restart`, async (test) => {
      await using cluster = await open(test, stored);
      await startAndRaise(host, cluster);
      await cluster.stop(cluster.ids);
      await startInProcess(host, cluster);
      await expectStored(cluster, stored);
    });
  }
});

it('a member can be rolled back to the newest release after a raise in which it has kept its events', async (test) => {
  const [stored] = chosen(['gossip-v3 of 0.3.0'], () => false) as [Stored];
  await using cluster = await open(test, stored);
  await startAndRaise(host, cluster);
  await cluster.stop(['n3']);
  await cluster.start(['n3'], join(await fixture(NEWEST, 'delivery'), 'host'));
  await expectStored(cluster, stored);
});

it('a member whose plugin is too old for the raise does not start, and keeps its data for a newer one', async (test) => {
  const [stored] = chosen(['gossip-v3 of 0.3.0'], () => false) as [Stored];
  await using cluster = await open(test, stored);
  const old = await openInstallation(join(await fixture(stored.release, 'delivery'), 'host'));
  test.onTestFinished(() => old.close());
  const withOldPlugins = { ...host, plugin: (id: string) => old.plugin(id) };
  await expect(startInProcess(withOldPlugins, cluster, ['n1'])).rejects.toThrow(/HS-1007.*mechanism-gossip/s);
  await startAndRaise(host, cluster);
  await expectStored(cluster, stored);
});

describe('a crash during the raise', () => {
  // Version 1 is converted, and the raise from version 3 is the last that seals every mechanism's epoch.
  const isCrashed = ({ mechanism, featureVersion, hasTypes }: Stored): boolean =>
    !hasTypes && [1, 3].includes(featureVersion) && ['raft', 'pbft', 'crdt', 'gossip', 'quorum'].includes(mechanism);

  for (const stored of chosen(['raft-v1 of 0.1.0'], isCrashed)) {
    it(`of all members of ${stored.title} loses nothing`, async (test) => {
      // The nodes share this thread, so none of them goes on while their files are copied.
      const images: Scratch[] = [];
      test.onTestFinished(() => images.forEach((image) => image[Symbol.dispose]()));
      {
        await using cluster = await open(test, stored);
        const look = (): string =>
          filesOf(cluster, 'n?')
            .filter((file) => /\/(epochs|state)\//.test(file))
            .join();
        using _ = watch(look, () => void images.push(copyAtRest(cluster)));
        await startAndRaise(host, cluster);
      }
      const count = IS_LONG ? 6 : 2;
      expect(images.length).toBeGreaterThanOrEqual(2);
      const picked = new Set(Array.from({ length: count }, (_, i) => Math.floor(((i + 0.5) * images.length) / count)));
      for (const i of picked) {
        await using cluster = await open(test, stored, images[i]!.path);
        await startAndRaise(host, cluster);
        await expectStored(cluster, stored);
      }
    });
  }

  const POINTS = { 'prepared the next epoch': '', 'stored the next epoch': '/begin' };
  for (const stored of chosen(['gossip-v3 of 0.3.0'], isCrashed)) {
    for (const [point, file] of Object.entries(POINTS).slice(IS_LONG ? 0 : -1)) {
      it(`of a member of ${stored.title} that has ${point} loses nothing`, async (test) => {
        await using cluster = await open(test, stored);
        const [, config] = cluster.configFlags('n2');
        const epochs = filesOf(cluster, 'n2').flatMap((name) => /epochs\/(\d+)\/begin$/.exec(name)?.[1] ?? []);
        const mark = `n2/data/epochs/${Math.max(...epochs.map(Number)) + 1}${file}`;
        const runtime = runtimeOf(await currentInstallation());
        await cluster.launch(cluster.ids, (...args) =>
          args.includes(config!) ? new Shell().startServer(runtime, ...args) : serveInProcess(host, ...args),
        );
        while (!existsSync(join(cluster.directory, mark))) await sleep(2, null, { signal: test.signal });
        await cluster.stop(['n2'], 'SIGKILL');
        await startInProcess(host, cluster, ['n2']);
        await awaitRaise(cluster);
        await expectStored(cluster, stored);
      });
    }
  }
});

/** Copies a cluster's files. The copy is repeated if an operation that was already under way has renamed one. */
function copyAtRest(cluster: Cluster): Scratch {
  for (;;) {
    const before = filesOf(cluster, 'n?').join();
    const image = new Scratch();
    const { status } = spawnSync('cp', ['-a', `${cluster.directory}/.`, image.path]);
    if (status === 0 && filesOf(cluster, 'n?').join() === before) return image;
    image[Symbol.dispose]();
  }
}
