import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';

const MECHANISMS = ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake', 'quorum'];
const WRITES = { a: 'one', b: 'two', c: 'three' };
const PBFT = { mechanisms: ['pbft'], nodes: FOUR_NODES };

const entriesIn = (backup: string): string[] => backup.split('\n').slice(1, -2);

it.for(MECHANISMS)('under %s, the last member saves the acknowledged writes, also after a restart', async (id) => {
  const options = { mechanisms: [id], nodes: FOUR_NODES };
  const backup = await inServedCluster(options, async ({ world, folder, members: [survivor, ...others] }) => {
    for (const [key, value] of Object.entries(WRITES)) await survivor.node.propose({ key, value });
    for (const member of others) await member.kill();
    await expect(survivor.node.read('a', { timeoutMs: 500 })).rejects.toThrow(HyperSyncError);
    const running = await survivor.cli('snapshot save running --local');

    await survivor.kill();
    for (const member of others) world.wipe(member.id);
    await survivor.start();
    expect(await survivor.cli('snapshot save restarted --local')).toMatchObject({ position: running.position });

    for (const member of others) await member.start();
    await eventually(() => expect(survivor.node.identity.withoutData).toHaveLength(3));
    await survivor.cli('snapshot save beside-blank --local');
    await expect(others[0].cli('snapshot save blank --local')).rejects.toMatchObject({ code: codes.nodeNotRunning });

    const [first, ...later] = ['running', 'restarted', 'beside-blank'].map((name) =>
      readFileSync(join(folder, name), 'utf8'),
    );
    for (const text of later) expect(entriesIn(text)).toEqual(entriesIn(first!));
    return later[0]!;
  });

  await inServedCluster(options, async (cluster) => {
    const [member] = cluster.members;
    await member.node.propose({ key: 'other', value: 'deleted' });
    await member.cli('snapshot', 'restore', cluster.write('backup', backup), '--exact');
    const { entries } = await member.node.entries();
    expect(Object.fromEntries(entries.map(({ key, values }) => [key, Buffer.concat(values).toString()]))).toEqual(
      WRITES,
    );
  });
});

it('a member that has not applied its log saves no backup', () =>
  inServedCluster(PBFT, async ({ folder, members: [member] }) => {
    member.node.member.state.awaitCheckpoint();
    expect((await member.run('snapshot save backup --local')).stderr).toContain('would lack decided writes');
    expect(existsSync(join(folder, 'backup'))).toBe(false);
  }));

it('--local names the member and its position, so that the newest of several files can be found', () =>
  inServedCluster({ ...PBFT, audited: true }, async ({ members: [ahead, second, third, behind] }) => {
    await behind!.node.propose({ key: 'a', value: 'one' });
    await behind!.kill();
    await ahead.node.propose({ key: 'b', value: 'two' });
    for (const member of [second, third]) await member.kill();
    const newer = await ahead.cli('snapshot save newer --local');
    await ahead.kill();
    await behind!.start();
    const older = await behind!.cli('snapshot save older --local');
    expect([newer.localMember, older.localMember]).toEqual(['n1', 'n4']);
    expect(older.position.index).toBeLessThan(newer.position.index);

    const warning = `"n4" alone, at epoch 1, index ${older.position.index}. Later acknowledged writes may be missing.`;
    for (const command of ['snapshot save older --local', 'snapshot save - --local', 'snapshot verify older'])
      expect(await behind!.run(command)).toMatchObject({ code: 0, stderr: expect.stringContaining(warning) });
    expect((await behind!.run('audit query')).stdout).toMatch(/snapshot\.taken.*local/);
  }));

it('an ordinary save does not continue the partial file of a local one', () =>
  inServedCluster(PBFT, async (cluster) => {
    const [member] = cluster.members;
    await member.node.propose({ key: 'a', value: 'one' });
    cluster.write('backup.partial', (await member.run('snapshot save - --local')).stdout);
    await member.node.propose({ key: 'b', value: 'two' });
    expect(await member.cli('snapshot save backup')).toMatchObject({ entries: 2 });
  }));

it('raft refuses --local, and names the recovery that keeps its whole log', () =>
  inServedCluster({ mechanisms: ['raft'] }, async ({ folder, members: [member] }) => {
    expect((await member.run('snapshot save backup --local')).stderr).toMatch(/HS-2019[^]*--force-new-cluster/);
    expect(existsSync(join(folder, 'backup'))).toBe(false);
  }));
