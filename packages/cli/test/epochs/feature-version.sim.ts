import { narrowLeaseId } from '@hypersync/kv-model';
import { SnapshotWriter } from '@hypersync/state';
import { expect, it } from 'vitest';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';

const ALONE = { mechanisms: ['raft'], nodes: ['n1'] };

it('raises the feature version only when confirmed, and then changes the quota', () =>
  inServedCluster({ ...ALONE, featureVersion: 1 }, async ({ members: [a] }) => {
    await a.cli(`propose big ${'x'.repeat(70_000)}`);
    expect((await a.run('status')).stdout).toMatch(/0% of its quota of 192 MiB[^]*Every member supports version 5/);
    expect((await a.run('quota 1GiB')).stderr).toMatch(/HS-2019[^]*feature-version raise/);
    expect((await a.run('feature-version raise')).stderr).toMatch(/HS-1612[^]*cannot be undone[^]*--yes/);
    expect(await a.cli('feature-version')).toMatchObject({ featureVersion: 1, changed: false, reason: null });
    expect(await a.cli('feature-version raise --yes')).toMatchObject({ featureVersion: 5, changed: true });
    expect(await a.cli('feature-version raise --yes')).toMatchObject({ featureVersion: 5, changed: false });

    expect(await a.cli('quota')).toMatchObject({ bytes: 70_019, quotaBytes: 2 ** 31, historyRevisions: 100_000 });
    expect((await a.run('quota 64KiB')).stderr).toMatch(/HS-2053[^]*exceeds the new quota of 64 KiB/);
    for (const wrong of ['9GiB', '1KiB', 'lots', '--history 0']) expect((await a.run(`quota ${wrong}`)).code).toBe(64);
    expect(await a.cli('quota 80KiB')).toMatchObject({ quotaBytes: 81_920 });
    expect(await a.cli('quota --history 5')).toMatchObject({ quotaBytes: 81_920, historyRevisions: 5 });
    expect((await a.run('status --wait 30')).stdout).toContain('85% of its quota of 80 KiB. Delete keys');
    expect(await a.cli('status')).toMatchObject({ running: { featureVersion: 5, state: { bytes: 70_019 } } });
  }));

it('names what a backup has beyond the limits of feature version 2, and restores it after the raise', () =>
  inServedCluster({ ...ALONE, featureVersion: 2 }, async (cluster) => {
    const [a] = cluster.members;
    const backupWith = (name: string, valueBytes: number, ttlSeconds: number): string => {
      const writer = new SnapshotWriter();
      const position = { class: 'total-order', epoch: 1, index: 1 } as const;
      const head = {
        mechanism: 'raft',
        position,
        at: '2026-01-01T00:00:00.000Z',
        revision: 2,
        leases: { 7: ttlSeconds },
      };
      const entry = { key: Buffer.from(name), value: new Uint8Array(valueBytes), lease: 7 };
      const lines = [
        writer.header(head),
        writer.storeEntry({ ...entry, createRevision: 2, modRevision: 2, version: 1 }),
      ];
      cluster.write(name, [...lines, writer.trailer()].join(''));
      return `snapshot restore ${name}`;
    };
    const [large, lasting] = [backupWith('large', 1_300_000, 60), backupWith('lasting', 1, 2 ** 31)];
    expect((await a.run(large)).stderr).toMatch(/HS-1008[^]*1.24 MiB under the key "large"[^]*feature-version raise/);
    expect((await a.run(lasting)).stderr).toMatch(/HS-1008[^]*lease 7 with a TTL of 2147483648 s/);
    await a.cli('feature-version raise --yes');
    for (const line of [large, lasting]) expect(await a.cli(line)).toMatchObject({ entries: 1, atomic: true });
    expect((await a.run('lease show 9223372036854775807')).stderr).toContain(
      `has the ID ${narrowLeaseId(2n ** 63n - 1n)}`,
    );
  }));

it('raises a Byzantine cluster from one host', () =>
  inServedCluster({ mechanisms: ['simple-bft'], nodes: FOUR_NODES, featureVersion: 2 }, async ({ members: [a] }) => {
    await a.cli('propose color blue');
    expect(await a.cli('feature-version raise --yes')).toMatchObject({ featureVersion: 5, changed: true });
    expect(await a.cli('quota 1GiB')).toMatchObject({ bytes: 25, quotaBytes: 2 ** 30 });
  }));

it('a raise from feature version 4 keeps every event under gossip', () =>
  inServedCluster({ mechanisms: ['gossip'], nodes: ['a', 'b'], featureVersion: 4 }, async ({ members: [a, b] }) => {
    for (let i = 0; i < 100; i++) await a.node.propose(`event ${i}`);
    expect(await a.cli('feature-version raise --yes')).toMatchObject({ featureVersion: 5, changed: true });
    await b.node.propose('later');
    expect(b.node.epoch.featureVersion).toBe(5);
    expect((await a.node.entries()).entries[0]!.values.length).toBeGreaterThanOrEqual(100);
  }));

it('a raise that would drop displaced events under gossip needs --allow-weaker', () =>
  inServedCluster({ mechanisms: ['gossip'], nodes: ['a', 'b'], featureVersion: 3 }, async ({ members: [a], world }) => {
    await a.node.propose('inherited');
    await world.migrate({ mechanism: 'gossip', config: { fanout: 4 } }, {});
    await a.node.propose('newer');
    expect((await a.run('feature-version raise --yes')).stderr).toMatch(/HS-2055[^]*history of 1 event/);
    expect(await a.cli('feature-version raise --yes --allow-weaker')).toMatchObject({ changed: true });
  }));

it.for(['access adopt', 'upgrade auto enable --channel stable --window sun\t2:00\t3h'])(
  '%j cannot consent to dropping events under gossip, and names a command after which it succeeds',
  (line) =>
    inServedCluster(
      { mechanisms: ['gossip'], nodes: ['a', 'b'], featureVersion: 3 },
      async ({ members: [a], world }) => {
        await a.node.propose('inherited');
        await world.migrate({ mechanism: 'gossip', config: { fanout: 4 } }, {});
        await a.node.propose('newer');
        const { stderr } = await a.run(line);
        expect(stderr).toMatch(/HS-2055[^]*history of 1 event/);
        await a.cli(/run hypersync ([^,]+),/.exec(stderr.replaceAll(/\s+/g, ' '))![1]!);
        await a.node.propose('newest');
        expect(await a.run(line)).toMatchObject({ code: 0 });
        expect(a.node.epoch.number).toBe(4);
      },
    ),
);
