import type { Host } from '@hypersync/host';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Run } from '../../e2e/harness/vendor.ts';
import { Cluster, eventually } from '../harness/cluster.ts';
import { currentInstallation, releasedDeployment } from '../harness/deployment.ts';
import { openInstallation, outputInProcess, startInProcess } from '../harness/in-process.ts';
import { RELEASES } from '../releases.ts';

/** The last release before these mechanisms changed their formats. */
const RELEASE = RELEASES[2]!;

let host: Host;
beforeAll(async () => void (host = await openInstallation(await currentInstallation())));
afterAll(() => host?.close());

it.for(['gossip', 'vector-clock', 'crdt', 'merkle-tree', 'quorum'])(
  '%s keeps every write beside a released member, through a rollback and through the raise',
  async (mechanism) => {
    const released = await releasedDeployment(RELEASE);
    await using cluster = await Cluster.configure(released.root, mechanism, 2);
    const { ids } = cluster;
    const written: string[] = [];
    const writeEverywhere = async (stage: string): Promise<void> => {
      const clients = await Promise.all(ids.map((id) => cluster.client([id])));
      for (const [i, client] of clients.entries()) {
        const text = `${stage}/${i}`;
        await (mechanism === 'gossip' ? client.submit(text) : client.propose(text, text));
        written.push(text);
      }
      for (const id of ids)
        await eventually(async () => expect((await valuesAt(id, stage)).toSorted()).toEqual(written.toSorted()));
    };
    const valuesAt = async (id: string, stage: string): Promise<string[]> => {
      // In a plain read, each new event displaces one of the previous epoch.
      if (mechanism === 'gossip' && stage === 'raised') {
        const answer: Run['json'] = await outputInProcess(host, 'call', 'events.read', ...cluster.configFlags(id));
        return answer.output.events.map(({ value }: { value: string }) => value);
      }
      const client = await cluster.client([id]);
      const reads = await Promise.all((mechanism === 'gossip' ? ['value'] : written).map((key) => client.read(key)));
      return reads.flatMap(({ values }) => values.map((value) => value.text()));
    };

    const stages = [
      ['released', ids, 'released'],
      ['mixed', ['n1'], 'current'],
      ['rolled back', ['n1'], 'released'],
      ['upgraded', ids, 'current'],
    ] as const;
    for (const [stage, restarted, runtime] of stages) {
      await cluster.stop(restarted);
      await (runtime === 'released'
        ? cluster.start(restarted, released.root)
        : startInProcess(host, cluster, restarted));
      await writeEverywhere(stage);
    }
    await outputInProcess(host, 'feature-version', 'raise', '--yes', ...cluster.configFlags('n1'));
    await writeEverywhere('raised');
  },
);

it.for([RELEASES[0]!, RELEASES[3]!])(
  'quorum changes its epoch beside members of release $version, which do not vote on that',
  async (release) => {
    const released = await releasedDeployment(release);
    await using cluster = await Cluster.configure(released.root, 'quorum', 3);
    const change = (maxHints: number): Promise<unknown> => {
      const target = ['--to', 'quorum', '--protocol-config', JSON.stringify({ maxHints })];
      return outputInProcess(host, 'migrate', 'start', ...target, ...cluster.configFlags('n1'));
    };
    const expectValue = async (): Promise<void> => {
      for (const id of cluster.ids) {
        const client = await cluster.client([id]);
        await eventually(async () => expect((await client.read('color')).values[0]?.text()).toBe('blue'));
      }
    };
    await cluster.start(cluster.ids, released.root);
    await (await cluster.client(['n3'])).propose('color', 'blue');

    // The upgraded members are first a minority, and then a quorum.
    for (const [i, id] of ['n1', 'n2'].entries()) {
      await cluster.stop([id]);
      await startInProcess(host, cluster, [id]);
      expect(await change(1000 + i)).toMatchObject({ epoch: 2 + i });
      await expectValue();
    }

    await cluster.stop(['n1', 'n2']);
    await cluster.start(['n1', 'n2'], released.root);
    await expectValue();
  },
);
