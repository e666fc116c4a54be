// @module-tag slow
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { once } from 'node:events';
import { connect as connectTls } from 'node:tls';
import { text } from 'node:stream/consumers';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CertifiedCluster, certificateOf } from './certified-cluster.ts';
import { SecuredCluster } from './secured-cluster.ts';

const POLICY = `version: 1
unlisted: credential-role
roles: { application: {} }
principals:
  shop: { tenant: acme, roles: [application] }
  rival: { tenant: globex, roles: [application] }
rules:
  - { name: own, effect: allow, roles: [application], actions: ["personal-data:*", "cluster:read"] }
`;
const DENYING = POLICY.replace('credential-role', 'deny');

async function oneNode(policy?: string): Promise<CertifiedCluster> {
  const cluster = new CertifiedCluster();
  await cluster.form(['n1']);
  cluster.write('unknown.token', 'a-token-that-no-node-knows');
  if (policy !== undefined) await cluster.succeed(cluster.on('n1'), `access apply ${cluster.write('p.yaml', policy)}`);
  return cluster;
}

/** Returns the flags for an admin certificate from another CA. */
async function foreignCertificate(cluster: CertifiedCluster): Promise<string> {
  await cluster.succeed({}, 'certs --nodes x=127.0.0.1:1 --mechanism raft --clients ops=admin --out other');
  return certificateOf('ops').replaceAll('cluster/', 'other/');
}

it("applies a policy to the named certificate on an open API, so that a tenant cannot reach another's data", async () => {
  const cluster = await oneNode(POLICY);
  const run = (line: string) => cluster.run(cluster.on('n1'), line);
  await cluster.succeed(cluster.on('n1'), 'access set --personal-data on');
  expect(await run(`personal-data put alice billing city Trieste ${certificateOf('shop')}`)).toMatchObject({ code: 0 });
  const byUrl = `--api ${cluster.address('n1', 'api_address')} --ca cluster/ca.crt`;
  for (const rival of [certificateOf('rival'), `${certificateOf('rival')} ${byUrl}`]) {
    expect((await run(`personal-data get alice billing city --tenant acme ${rival}`)).code).toBe(77);
    expect((await run(`personal-data erase alice --tenant acme --yes ${rival}`)).code).toBe(77);
    expect((await run(`access show ${rival}`)).err).toContain('"rival"');
  }
  const own = await run(`personal-data get alice billing city ${certificateOf('shop')}`);
  expect(own).toMatchObject({ out: expect.stringContaining('Trieste'), err: '' });
});

it('tells a denied caller without credentials to pass a certificate', async () => {
  const cluster = await oneNode();
  const file = cluster.write('p.yaml', 'version: 1\nunlisted: deny\nprincipals: { ops: {}, n1: {} }\n');
  await cluster.succeed(cluster.on('n1'), `access apply ${file} ${certificateOf('ops')}`);
  expect(await cluster.run(cluster.on('n1'), 'members')).toMatchObject({
    code: 77,
    err: expect.stringMatching(/"local"[^]*--cert and --key/),
  });
  await cluster.succeed(cluster.on('n1'), 'members --cert cluster/n1/node.crt --key cluster/n1/node.key');
});

it('refuses a credential that an open API cannot verify', async () => {
  const cluster = await oneNode();
  const foreign = await foreignCertificate(cluster);
  const distrusting = `${certificateOf('ops')} --ca other/ca.crt`;
  for (const flags of ['--token-file unknown.token', foreign, distrusting]) {
    const refused = await cluster.run(cluster.on('n1'), `access show ${flags}`);
    expect(refused, flags).toMatchObject({ code: 77, out: '', err: expect.stringContaining('HS-2301') });
    expect(refused.err).not.toContain('a-token-that-no-node-knows');
  }
  const api = `http://${cluster.address('n1', 'api_address')}`;
  const headers = { authorization: 'Bearer unknown' };
  expect(await (await fetch(`${api}/v1/cluster`, { headers })).json()).toMatchObject({
    code: 'HS-2301',
    hint: expect.stringContaining('api_tokens_file'),
  });
  expect((await fetch(`${api}/readyz`, { headers })).status).toBe(200);
  expect((await fetch(`${api}/v1/cluster`)).status).toBe(200);
});

it('gives a certificate on an open API its own role, and refuses it once it is revoked', async () => {
  const cluster = await oneNode();
  const run = (line: string) => cluster.run(cluster.on('n1'), line);
  expect(await run(`members ${certificateOf('shop')}`)).toMatchObject({ code: 0, err: '' });
  expect((await run(`access show ${certificateOf('shop')}`)).err).toContain('HS-2302');
  await cluster.succeed(cluster.on('n1'), 'clients revoke --file cluster/clients/shop/client.crt --yes');
  expect((await run(`members ${certificateOf('shop')}`)).err).toContain('HS-2301');
});

it('refuses a token beside a named certificate, and a credential that is empty', async () => {
  const cluster = new SecuredCluster();
  await cluster.form(['n1']);
  await cluster.succeed({}, 'certs --clients shop=read --out cluster');
  const withToken = { ...cluster.on('n1'), HYPERSYNC_TOKEN_FILE: 'ops.token' };
  for (const command of ['members', 'propose color blue']) {
    const refusalOf = async (env: Record<string, string>, flags: string): Promise<string> => {
      const { code, err } = await cluster.run({ ...cluster.on('n1'), ...env }, `${command} ${flags}`);
      expect(code).toBe(64);
      return err;
    };
    expect(await refusalOf(withToken, certificateOf('shop'))).toContain('--cert and HYPERSYNC_TOKEN_FILE');
    for (const flag of ['--token-file', '--cert', '--key', '--ca'])
      expect(await refusalOf({}, `${flag}=`)).toContain(`${flag} is empty`);
    expect(await refusalOf({ HYPERSYNC_TOKEN_FILE: '' }, '--verbose')).toContain('HYPERSYNC_TOKEN_FILE is empty');
    expect(await refusalOf({}, '--token-file /dev/null')).toContain('contains no token');
  }
});

it('serves a renewed certificate on an open API, and stops despite silent connections', async () => {
  const cluster = await oneNode();
  const [host, port] = cluster.address('n1', 'api_address').split(':') as [string, string];
  const target = { host, port: Number(port) };
  const servedCertificate = async (): Promise<string> => {
    const socket = connectTls({ ...target, ca: readFileSync(join(cluster.folder, 'cluster/ca.crt')) });
    await once(socket, 'secureConnect');
    const { fingerprint256 } = socket.getPeerCertificate();
    socket.destroy();
    return fingerprint256;
  };
  const first = await servedCertificate();
  await cluster.succeed({}, `certs --nodes n1=${cluster.address('n1', 'bind_address')} --out cluster`);
  cluster.nodes.get('n1')!.hangUp();
  await expect.poll(servedCertificate).not.toBe(first);
  const silent = connect(target).on('error', () => {});
  const stalled = connect(target).on('error', () => {});
  await Promise.all([once(silent, 'connect'), new Promise((resolve) => stalled.write(Uint8Array.of(0x16), resolve))]);
  await servedCertificate();
  const begun = performance.now();
  expect(await cluster.nodes.get('n1')!.stop()).toBe(0);
  expect(performance.now() - begun).toBeLessThan(4000);
});

it('reads a large first request intact, with and without TLS', async () => {
  const cluster = await oneNode();
  const comments = Array.from({ length: 2000 }, (_, i) => `# ${i} ${'x'.repeat(100)}\n`);
  const policy = `version: 1\nunlisted: credential-role\n${comments.join('')}`;
  const body = JSON.stringify({ settings: { policy } });
  const [host, port] = cluster.address('n1', 'api_address').split(':') as [string, string];
  const head = `POST /v1/cluster/security/plan HTTP/1.0\r\nHost: ${host}\r\nContent-Type: application/json\r\nContent-Length: ${body.length}`;
  const target = { host, port: Number(port), ca: readFileSync(join(cluster.folder, 'cluster/ca.crt')) };
  for (const socket of [connect(target), connectTls(target)]) {
    socket.write(`${head}\r\n\r\n${body}`);
    const answer = (await text(socket)).split('\r\n\r\n')[1]!;
    expect(JSON.parse(answer).after.policy).toBe(policy);
  }
});

it('warns of an open API beside a policy, unless the policy shuts its callers out', async () => {
  const cluster = new CertifiedCluster();
  await cluster.prepare(['n1']);
  cluster.secure('n1', `access_policy_file: ${cluster.write('p.yaml', POLICY)}`);
  const validate = async (): Promise<string> => (await cluster.succeed(cluster.on('n1'), 'validate')).err;
  const open = /is open.*every user of this host.*api_tokens_file/;
  expect(await validate()).toMatch(open);
  cluster.write('p.yaml', DENYING.replace('principals:\n', '$&  local: { roles: [admin] }\n'));
  expect(await validate()).toMatch(open);
  cluster.write('p.yaml', DENYING);
  expect(await validate()).toBe('');
  cluster.write('p.yaml', POLICY);
  cluster.secure('n1', `api_tokens_file: ${cluster.write('tokens', '')}`);
  expect(await validate()).not.toMatch(open);
});
