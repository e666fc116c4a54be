// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CertifiedCluster, certificateOf } from './certified-cluster.ts';
import { SecuredCluster, TENANTS, tenantsAnd } from './secured-cluster.ts';

const WAIT = { timeout: 30_000, interval: 200 };
const CONFINED = tenantsAnd('  n1: {}\n  ops: {}\n');
const SILENT = TENANTS.replace(/unlisted.*\n/, '');
const UNCONFINED = { code: 65, err: expect.stringContaining('HS-2629') };

it('names an open API, which is no problem that would fire an alert', async () => {
  const cluster = new CertifiedCluster();
  expect(await cluster.prepare(['n1'])).toContain('open to every user');
  await cluster.start('n1');
  expect((await cluster.succeed(cluster.on('n1'), 'status --wait 60')).out).toContain('The REST API is open');
  expect((await cluster.json('n1', 'status')).running.security).toMatchObject({ isApiOpen: true, problems: [] });
});

it('closes the APIs of a Byzantine cluster by default, which still migrates through node.yaml', async () => {
  const cluster = new SecuredCluster(['simple-bft', 'raft']);
  const ids = ['n1', 'n2', 'n3', 'n4'];
  await cluster.certify(ids, 'simple-bft', '--clients viewer=read');
  await cluster.start(...ids);
  for (const id of ids) expect((await cluster.json(id, 'status --wait 60')).running.security.isApiOpen).toBe(false);
  const anonymous = `--api https://${cluster.address('n1', 'api_address')} --ca cluster/ca.crt`;
  expect((await cluster.run({}, `members ${anonymous}`)).err).toContain('HS-2301');
  expect((await cluster.run(cluster.on('n1'), `access show ${certificateOf('viewer')}`)).err).toContain('HS-2302');
  await cluster.succeed(cluster.on('n1'), 'migrate start --to raft --allow-weaker');

  const tokens = cluster.write('cluster/n1/api.tokens', '# mine\n');
  await cluster.succeed({}, `certs --nodes n1=${cluster.address('n1', 'bind_address')} --closed-api`);
  expect(readFileSync(tokens, 'utf8')).toBe('# mine\n');
  for (const flag of ['--open-api', '--mechanism raft']) {
    const again = await cluster.run({}, `certs --nodes n1=${cluster.address('n1', 'bind_address')} ${flag}`);
    expect(again).toMatchObject({ code: 64, err: expect.stringContaining('an existing configuration is kept') });
  }
});

it('names a member with other tokens, without blocking its addition or the adoption', async () => {
  const cluster = new SecuredCluster();
  await cluster.form(['n1']);
  const printed = await cluster.certify(['n2'], 'raft', '--closed-api');
  await cluster.start('n2');
  await cluster.succeed(cluster.on('n1'), /members add \S+ --public-key \w+/.exec(printed)![0]);
  await cluster.succeed(cluster.on('n2'), 'status --wait 60');
  await cluster.succeed(cluster.on('n1'), 'access adopt');

  const entries = readFileSync(join(cluster.folder, 'tokens'), 'utf8').trim().split('\n');
  const differing = async () => (await cluster.json('n1', 'status --wait 60')).running.security.tokenDifferences;
  const expectWith = async (lines: readonly string[], members: readonly string[]): Promise<void> => {
    cluster.write('cluster/n2/api.tokens', lines.join('\r\n'));
    cluster.nodes.get('n2')!.hangUp();
    await expect.poll(differing, WAIT).toEqual(members);
  };
  await expectWith(entries.slice(1), ['n2']);
  const { out } = await cluster.succeed(cluster.on('n1'), 'status');
  expect(out).toContain('Node "n2" differs from this node in its token file.');
  await expectWith(
    entries.toReversed().map((line) => `  ${line} # a comment`),
    [],
  );
  await expectWith([...entries, entries[0]!.replace('write', 'none')], ['n2']);
});

it('refuses a policy that may leave a client unconfined, from a file and in an apply', async () => {
  const cluster = new SecuredCluster();
  await cluster.form(['n1'], { policy: CONFINED });
  const run = (line: string) => cluster.run(cluster.on('n1'), line);
  const apply = (text: string, flags = '--yes') => run(`access apply ${cluster.write('p.yaml', text)} ${flags}`);
  await cluster.json('n1', 'validate --strict');
  for (const policy of [TENANTS.replace('shop:', 'shpo:'), SILENT]) {
    cluster.write('n1.policy', policy);
    expect(await run('validate')).toMatchObject(UNCONFINED);
    expect(await apply(policy)).toMatchObject(UNCONFINED);
  }
  cluster.nodes.get('n1')!.hangUp();
  const problems = async () => (await cluster.json('n1', 'status --wait 60')).running.security.problems;
  await expect.poll(problems, WAIT).toMatchObject([{ kind: 'policy-refused' }]);
  expect(await apply(CONFINED.replace('acme, roles: [application]', 'acme'))).toMatchObject(UNCONFINED);
  expect((await run('access set --audit-writes acme/*')).err).toContain('would be taken literally');

  const withoutMember = await apply(CONFINED.replace('  n1: {}\n', ''), '--dry-run --token-file ops.token');
  expect(withoutMember.err).toContain('Add "n1: {}" to principals');
  expect((await apply(TENANTS, '--yes --strict')).code).toBe(0);
  await cluster.start('n1');
  await cluster.json('n1', 'status --wait 60');
  expect((await cluster.json('n1', 'access set --audit-writes acme/')).settings.policy).toBe(TENANTS);
});

it('refuses to turn personal data on without total order', async () => {
  const cluster = new SecuredCluster();
  await cluster.form(['n1'], { mechanism: 'crdt' });
  const refused = await cluster.run(cluster.on('n1'), 'access set --personal-data on');
  expect(refused).toMatchObject({ code: 78, err: expect.stringContaining('needs total order') });
  expect((await cluster.json('n1', 'access show')).settings.personalData).toBe(false);
});
