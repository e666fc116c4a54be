// @module-tag slow
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CertifiedCluster, certificateOf } from './certified-cluster.ts';
import { SecuredCluster, tenantsAnd } from './secured-cluster.ts';

const policyListing = (...ids: readonly string[]): string =>
  tenantsAnd(`  ops: { roles: [admin] }\n${ids.map((id) => `  ${id}: {}\n`).join('')}`);

it('members add warns if the policy denies the new member as a client', async () => {
  const cluster = new CertifiedCluster();
  await cluster.form(['a']);
  const asOps = (line: string) => cluster.succeed(cluster.on('a'), `${line} ${certificateOf('ops')}`);
  await asOps(`access apply ${cluster.write('policy.yaml', policyListing('a', 'b'))}`);
  expect((await asOps(await cluster.startJoiner('b'))).err).not.toContain('policy');
  expect((await asOps(await cluster.startJoiner('c'))).err).toMatch(/does not list "c".*access apply/);
});

it('access explain asks the node with the credentials that it is given', async () => {
  const cluster = new SecuredCluster();
  await cluster.form(['a']);
  await cluster.succeed({}, 'certs --clients ops=admin --out cluster');
  const policy = cluster.write('policy.yaml', policyListing());
  await cluster.succeed(cluster.on('a'), `access apply ${policy} --token-file ops.token`);
  const question = 'access explain shop keys:write';
  const explain = (flags: string) => cluster.run(cluster.on('a'), `${question} ${flags}`);
  const certificate = certificateOf('ops');
  for (const flags of [
    '--key acme/cart --token-file ops.token',
    `--key acme/cart ${certificate.replace('--key', '--cert-key')}`,
    `--prefix acme/ ${certificate}`,
  ])
    expect(await explain(flags), flags).toMatchObject({ code: 0, out: expect.stringContaining('"own"'), err: '' });
  const remotely = `--api https://${cluster.address('a', 'api_address')} --ca cluster/ca.crt --token-file ops.token`;
  expect((await cluster.succeed({}, `${question} --key acme/cart ${remotely}`)).out).toContain('"own"');
  expect((await explain('--key acme/cart')).err).toMatch(/HS-2302.*--token-file/);
  expect(await explain('--token-file shop.token')).toMatchObject({ out: '', err: expect.stringContaining('HS-2302') });
  expect((await explain(`${certificate} --key acme/cart`)).err).toMatch(/HS-1002[^]*--cert-key/);
});

it('a node that waits to be added says so, whatever it is asked', async () => {
  const cluster = new CertifiedCluster();
  await cluster.form(['a']);
  await cluster.succeed(cluster.on('a'), 'access set --personal-data on');
  await cluster.startJoiner('b');
  for (const line of [
    'personal-data status',
    'personal-data get alice billing city',
    'access show',
    'governance status',
    'members',
  ])
    expect((await cluster.run(cluster.on('b'), line)).err, line).toMatch(/HS-(2020|2311)[^]*waiting to be added/);
});

it(
  'replaces a dead member of the smallest PBFT cluster under a policy',
  { tags: ['slow'], timeout: 180_000 },
  async () => {
    const cluster = new SecuredCluster(['pbft']);
    await cluster.form(['a', 'b', 'c', 'd'], { mechanism: 'pbft' });
    const run = (line: string) => cluster.run(cluster.on('d'), line);
    await cluster.succeed(
      cluster.on('d'),
      `access apply ${cluster.write('policy.yaml', policyListing('a', 'd'))} --token-file ops.token`,
    );
    await cluster.nodes.get('a')!.stop();
    await expect.poll(async () => (await run('members')).out).toMatch(/^a .*unreachable/m);
    const add = await cluster.startJoiner('e', { mechanism: 'pbft' });

    const denied = (await run(add)).err;
    expect(denied).toMatch(/HS-1002[^]*Node "b" refused the command[^]*access policy/);
    expect(denied).not.toMatch(/"a"|URL_OF_a/);
    const alone = join(cluster.folder, 'host/etc');
    cpSync(join(cluster.folder, 'cluster/d'), alone, { recursive: true, filter: (path) => !path.endsWith('/data') });
    const partial = await cluster.run({ CONSENSUS_CONFIG: join(alone, 'node.yaml') }, `${add} --token-file ops.token`);
    expect(partial.err).toMatch(/such as "b", "c"[^]*--token-file ops.token --partial/);

    expect((await run('members remove a --token-file ops.token')).err).toMatch(
      /HS-2014[^]*would leave 3[^]*Add the replacement first/,
    );
    for (const line of [add, 'members remove a', 'propose color blue'])
      await cluster.succeed(cluster.on('d'), `${line} --token-file ops.token`);
  },
);
