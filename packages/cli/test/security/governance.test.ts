import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportOf, type NodeReport } from '@hypersync/host';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { hostWith, startRunning } from '../../../runtime/api/test/running.ts';
import { Workspace } from '../served-nodes.ts';

const IDS = ['a', 'b', 'c', 'd'];

it('validate warns of a member that is a quorum alone, and refuses governance where it cannot apply', async () => {
  const space = new Workspace(hostWith('pbft', 'quorum', 'raft'));
  await space.certify(IDS, 'pbft');
  const path = space.on('a')['CONSENSUS_CONFIG']!;
  const original = readFileSync(path, 'utf8');
  const validate = (weight: number, env: Record<string, string> = {}, mechanism = 'pbft') => {
    writeFileSync(
      path,
      original.replace('id: b,', `$& weight: ${weight},`).replace('type: pbft', `type: ${mechanism}`),
    );
    return space.run({ ...space.on('a'), ...env }, 'validate --output json');
  };
  const warned = await validate(7);
  checkOutput(JSON.parse(warned.out));
  expect(warned).toMatchObject({
    code: 0,
    err: expect.stringContaining('Node "b" alone is a quorum, with weight 7 of 10.'),
  });
  expect((await validate(4, {}, 'quorum')).err).toContain('alone is a quorum');
  const enabled = { CONSENSUS_GOVERNANCE: 'true' };
  expect(await validate(6)).toMatchObject({ code: 0, err: '' });
  expect(await validate(7, enabled)).toMatchObject({ code: 0, err: '' });
  expect((await validate(1, enabled, 'raft')).err).toMatch(/HS-2601[^]*"raft" is not/);
  expect((await validate(1, { ...enabled, CONSENSUS_FEATURE_VERSION: '1' })).err).toMatch(/needs feature version 2/);
  expect((await validate(1, { ...enabled, CONSENSUS_GOVERNANCE_SLASH_PERCENT: '100' })).code).toBe(78);
});

it('reports a healthy cluster as ready while scheduled epochs begin', { tags: ['slow'], timeout: 90_000 }, async () => {
  await using running = await startRunning({
    mechanisms: ['pbft'],
    nodes: 4,
    node: () => ({ governance: { epochSeconds: 5 } }),
  });
  const [node] = running.nodes;
  await node!.until(() => node!.health.ready && node!.health.mayStillFail === 1, 30_000);
  const reports: Promise<NodeReport>[] = [];
  for (const one of running.nodes)
    one.onLifecycle(({ type }) => void (type === 'epoch' && reports.push(reportOf(one))));
  await expect.poll(() => reports.length, { timeout: 60_000 }).toBeGreaterThanOrEqual(4);
  expect((await Promise.all(reports)).map(({ health }) => health?.reason)).toEqual(reports.map(() => null));
});

it(
  'changes and audits stakes, and discards them only when confirmed',
  { tags: ['slow'], timeout: 90_000 },
  async () => {
    const space = new Workspace(hostWith('simple-bft'));
    await space.certify(IDS, 'simple-bft');
    await Promise.all(IDS.map((id) => space.serve(space.on(id)).started));
    for (const id of IDS) await space.succeed(space.on(id), 'status --wait 60');
    const run = (line: string) => space.run(space.on('a'), `governance ${line}`);
    const json = async (line: string): Promise<unknown> => {
      const result: unknown = JSON.parse((await space.succeed(space.on('a'), `governance ${line} --output json`)).out);
      checkOutput(result);
      return result;
    };
    expect((await run('status')).out).toMatch(/Governance is off in epoch 1[^]*No fork has been detected/);
    expect(await json('enable --minimum-stake 10')).toMatchObject({ epoch: 2, settings: { minimumStake: 10 } });
    const staked = await run('stake e 70');
    expect(staked.out).toMatch(/^e +70 +- +- +no vote/m);
    expect(staked.err).toContain('Warning: Node "e" is not a member');
    const withdrawn = await run('stake e 0');
    expect(withdrawn.out).toMatch(/^e +0 \(\+70 unbonding\)/m);
    expect(withdrawn.err).not.toContain('Warning');
    expect((await run('stake b 1')).err).not.toContain('Warning');
    expect(await json('history')).toMatchObject({
      changes: expect.arrayContaining([{ member: 'e', epoch: 4, change: 'unbonding', amount: 70, offence: '' }]),
    });
    expect((await run('disable')).err).toMatch(/HS-1612[^]*--yes/);
    expect(await json('disable --yes')).toMatchObject({ epoch: 5, state: 'off' });
    expect((await run('history')).out).toBe('No node holds stake.\n');
    expect(await json('history')).toMatchObject({ epochs: [{ lastEpoch: 1 }, { lastEpoch: 4 }, { lastEpoch: 5 }] });
    expect((await run('epochs')).out).toMatch(/^2-4 +simple-bft +a=250000 b=250000 c=250000 d=250000$/m);
    expect(await json('epochs --epoch 3')).toMatchObject({ periods: [{ firstEpoch: 3, lastEpoch: 3 }] });
    expect((await run('epochs --epoch 6')).err).toMatch(/HS-2603[^]*is in epoch 5/);
    const file = join(space.folder, 'epochs.json');
    expect(await json(`epochs --since 3 --out ${file}`)).toMatchObject({ firstEpoch: 2, lastEpoch: 5 });
    checkOutput(JSON.parse(readFileSync(file, 'utf8')));
    expect((await run(`epochs --out ${file}`)).err).toContain('already exists');
    const audit = join(space.folder, 'cluster/a/data/audit');
    const entries = readdirSync(audit)
      .filter((name) => name.endsWith('.ndjson'))
      .map((name) => readFileSync(join(audit, name), 'utf8'));
    expect(entries.join('')).toMatch(/stakes.{1,8}e.{1,4}70/);
    expect(entries.join('')).toMatch(/epoch\.began.*"publicKey":"\w{64}","weight":250000/);
  },
);
