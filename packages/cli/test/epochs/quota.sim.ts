import { narrowLeaseId } from '@hypersync/kv-model';
import { SnapshotWriter } from '@hypersync/state';
import { expect, it } from 'vitest';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';

const ALONE = { mechanisms: ['raft'], nodes: ['n1'] };

it('has no feature version to raise, and changes the quota', () =>
  inServedCluster(ALONE, async ({ members: [a] }) => {
    await a.cli(`propose big ${'x'.repeat(70_000)}`);
    expect(await a.cli('feature-version raise --yes')).toMatchObject({ featureVersion: 6, changed: false });

    expect(await a.cli('quota')).toMatchObject({ bytes: 70_019, quotaBytes: 2 ** 31, historyRevisions: 100_000 });
    expect((await a.run('quota 64KiB')).stderr).toMatch(/HS-2053[^]*exceeds the new quota of 64 KiB/);
    for (const wrong of ['9GiB', '1KiB', 'lots', '--history 0']) expect((await a.run(`quota ${wrong}`)).code).toBe(64);
    expect(await a.cli('quota 80KiB')).toMatchObject({ quotaBytes: 81_920 });
    expect(await a.cli('quota --history 5')).toMatchObject({ quotaBytes: 81_920, historyRevisions: 5 });
    expect((await a.run('status --wait 30')).stdout).toContain('85% of its quota of 80 KiB. Delete keys');
    expect(await a.cli('status')).toMatchObject({ running: { featureVersion: 6, state: { bytes: 70_019 } } });
  }));

it('reports in a dry run what each change of a setting then does, and changes nothing by it', () =>
  inServedCluster({ mechanisms: ['raft', 'paxos'], nodes: ['n1', 'n2', 'n3', 'n4'] }, async ({ members: [a] }) => {
    const changes = [
      ['quota set 1GiB', true],
      ['quota set 1GiB', false],
      ['migrate start --to paxos', true],
      ['migrate start --to paxos', false],
      ['members remove n4', true],
      ['upgrade auto enable --channel stable --window daily\t02:00\t3h', true],
      ['upgrade auto disable', true],
      ['upgrade auto disable', false],
      ['feature-version raise --yes', false],
    ] as const;
    for (const [line, changed] of changes) {
      const { number } = a.node.epoch;
      expect(await a.cli(`${line} --dry-run`), line).toMatchObject({ changed });
      expect(a.node.epoch.number, line).toBe(number);
      expect(await a.cli(line), line).toMatchObject({ changed });
      expect(a.node.epoch.number, line).toBe(number + Number(changed));
      await a.cli('status --wait 30');
    }
    await a.cli(`propose big ${'x'.repeat(70_000)}`);
    expect((await a.run('quota 64KiB --dry-run')).stderr).toMatch(/HS-2053[^]*exceeds the new quota/);
  }));

it('restores a value above 1 MiB and a TTL above ten years', () =>
  inServedCluster(ALONE, async (cluster) => {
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
    for (const line of [large, lasting]) expect(await a.cli(line)).toMatchObject({ entries: 1, atomic: true });
    expect((await a.run('lease show 9223372036854775807')).stderr).toContain(
      `has the ID ${narrowLeaseId(2n ** 63n - 1n)}`,
    );
  }));

it('changes the quota of a Byzantine cluster from one host', () =>
  inServedCluster({ mechanisms: ['simple-bft'], nodes: FOUR_NODES }, async ({ members: [a] }) => {
    await a.cli('propose color blue');
    expect(await a.cli('quota 1GiB')).toMatchObject({ bytes: 25, quotaBytes: 2 ** 30 });
  }));
