import { expect, it } from 'vitest';
import { Cluster, eventually } from '../harness/cluster.ts';
import { releasedDeployment, upgradedDeployment } from '../harness/deployment.ts';
import { output, runtimeOf } from '../harness/programs.ts';
import { RELEASES } from '../releases.ts';

/** The last release before these mechanisms changed their formats. */
const RELEASE = RELEASES[2]!;

it.for(['gossip', 'vector-clock', 'crdt', 'merkle-tree', 'quorum'])(
  '%s keeps every write beside a released member, through a rollback and through the raise',
  async (mechanism) => {
    const released = await releasedDeployment(RELEASE);
    const upgraded = await upgradedDeployment(RELEASES.at(-1)!);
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
        const answer = await output(runtimeOf(upgraded.root), 'call', 'events.read', ...cluster.configFlags(id));
        return answer.output.events.map(({ value }: { value: string }) => value);
      }
      const client = await cluster.client([id]);
      const reads = await Promise.all((mechanism === 'gossip' ? ['value'] : written).map((key) => client.read(key)));
      return reads.flatMap(({ values }) => values.map((value) => value.text()));
    };

    const stages = [
      ['released', ids, released],
      ['mixed', ['n1'], upgraded],
      ['rolled back', ['n1'], released],
      ['upgraded', ids, upgraded],
    ] as const;
    for (const [stage, restarted, { root }] of stages) {
      await cluster.stop(restarted);
      await cluster.start(restarted, root);
      await writeEverywhere(stage);
    }
    await output(runtimeOf(upgraded.root), 'feature-version', 'raise', '--yes', ...cluster.configFlags('n1'));
    await writeEverywhere('raised');
  },
);
