import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';
import type { Backup } from '../../src/commands/backups/backup.ts';

it('retention keeps the newest backups of each member in a shared folder, also of runs at the same time', () =>
  inServedCluster({ mechanisms: ['raft'], nodes: ['a', 'b'] }, async ({ members: [a, b] }) => {
    await a.cli('propose color blue');
    for (const member of [a, b]) await member.cli('backups schedule --to shared --keep 2');
    await Promise.all([a, b, a, a].map((member) => member.cli('backups run')));
    const { backups } = await b.cli('backups list');
    expect(backups.map(({ member, number }: Backup) => `${member}${number}`)).toEqual(['a2', 'a3', 'b1']);
  }));

it.for(['raft', 'crdt', 'quorum'])('a restore brings back the keys under %s', (mechanism) =>
  inServedCluster({ mechanisms: [mechanism] }, async ({ members: [a, b] }) => {
    await a.cli('propose color blue');
    await a.cli('backups run');
    await b.cli('propose color red');
    await b.cli(`backups restore latest --exact --from cluster/${a.id}/backups`);
    expect((await b.run('read color')).stdout).toMatch(/^blue/);
  }),
);

it.for(['gossip', 'riemannian-barycenter'])('a new cluster of %s, which has no keys, gets a backup', (mechanism) =>
  inServedCluster({ mechanisms: [mechanism], nodes: FOUR_NODES }, async ({ members: [member] }) => {
    expect(await member.cli('backups run --if-due')).toMatchObject({ backup: { number: 1 } });
  }),
);

it.for(['raft', 'gossip'])('one command serves the first start of %s and its recovery', async (mechanism) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'backups-'));
  const start = `backups restore latest --exact --new-cluster --to ${folder.path}`;
  const options = { mechanisms: [mechanism], nodes: ['a'] };
  await inServedCluster(options, async ({ members: [a] }) => {
    expect((await a.run(start)).stderr).toContain('HS-2941');
    await a.cli(`backups schedule --to ${folder.path}`);
    expect(await a.cli(start)).toMatchObject({ reason: 'no-backup' });
    await a.cli('put', mechanism === 'raft' ? 'color' : '', 'blue');
    await a.cli('backups run');
    expect(await a.cli(start)).toMatchObject({ reason: 'not-new' });
  });
  await inServedCluster({ ...options, nodes: ['a', 'b'] }, async ({ members: [a] }) => {
    const { file } = await a.cli(start);
    // A restore that was interrupted is repeated, here by its name.
    expect(await a.cli(start.replace('latest', file))).toMatchObject({ action: 'restore', file, entries: 1 });
  });
});
