import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportOf, type NodeReport } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { inServedCluster } from '../../../../test/world/served-cluster.ts';

const nodes = ['a', 'b', 'c', 'd'];

it('reports a healthy cluster as ready while scheduled epochs begin', () =>
  inServedCluster({ mechanisms: ['pbft'], nodes, governance: { epochSeconds: 5 } }, async ({ members }) => {
    await eventually(() => expect(members[0].node.health.mayStillFail).toBe(1));
    const reports: Promise<NodeReport>[] = [];
    for (const { node } of members)
      node.onLifecycle(({ type }) => {
        if (type === 'epoch') reports.push(reportOf(node));
      });
    await eventually(() => expect(reports.length).toBeGreaterThanOrEqual(4));
    expect((await Promise.all(reports)).map(({ health }) => health?.reason)).toEqual(reports.map(() => null));
  }));

it('changes and audits stakes, and discards them only when confirmed', () =>
  inServedCluster({ mechanisms: ['simple-bft'], nodes, audited: true }, async ({ folder, members: [a] }) => {
    const run = (line: string) => a.run(`governance ${line}`);
    const json = (line: string) => a.cli(`governance ${line}`);
    expect((await run('status')).stdout).toMatch(/Governance is off in epoch 1[^]*No fork has been detected/);
    expect(await json('enable --minimum-stake 10')).toMatchObject({ epoch: 2, settings: { minimumStake: 10 } });
    const staked = await run('stake e 70');
    expect(staked.stdout).toMatch(/^e +70 +- +- +no vote/m);
    expect(staked.stderr).toContain('Warning: Node "e" is not a member');
    const withdrawn = await run('stake e 0');
    expect(withdrawn.stdout).toMatch(/^e +0 \(\+70 unbonding\)/m);
    expect(withdrawn.stderr).not.toContain('Warning');
    expect((await run('stake b 1')).stderr).not.toContain('Warning');
    expect(await json('history')).toMatchObject({
      changes: expect.arrayContaining([{ member: 'e', epoch: 4, change: 'unbonding', amount: 70, offence: '' }]),
    });
    expect((await run('disable')).stderr).toMatch(/HS-1612[^]*--yes/);
    expect(await json('disable --yes')).toMatchObject({ epoch: 5, state: 'off' });
    expect((await run('history')).stdout).toBe('No node holds stake.\n');
    expect(await json('history')).toMatchObject({ epochs: [{ lastEpoch: 1 }, { lastEpoch: 4 }, { lastEpoch: 5 }] });
    expect((await run('epochs')).stdout).toMatch(/^2-4 +simple-bft +a=250000 b=250000 c=250000 d=250000$/m);
    expect(await json('epochs --epoch 3')).toMatchObject({ periods: [{ firstEpoch: 3, lastEpoch: 3 }] });
    expect((await run('epochs --epoch 6')).stderr).toMatch(/HS-2603[^]*is in epoch 5/);
    expect(await json('epochs --since 3 --out epochs.json')).toMatchObject({ firstEpoch: 2, lastEpoch: 5 });
    checkOutput(JSON.parse(readFileSync(join(folder, 'epochs.json'), 'utf8')));
    expect((await run('epochs --out epochs.json')).stderr).toContain('already exists');
    const audit = join(folder, 'cluster/a/data/audit/000000000001.ndjson');
    await eventually(() => expect(readFileSync(audit, 'utf8')).toMatch(/stakes.{1,8}e.{1,4}70/));
  }));
