// A real npm registry that mirrors one tier must be all that the hosts and the developers of that tier need.
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { run, Vendor } from '../e2e/harness/vendor.ts';
import { startGitea } from './gitea.ts';
import { stockTools } from './tools.ts';
import { startVerdaccio } from './verdaccio.ts';

const RECALL = ['recall', 'raft@1.0.99', '--level', 'quarantine', '--reason', 'Loses writes.'];
const APPLICATION = `
import { connect } from '@hypersync/client';
import { startTestCluster } from '@hypersync/testing';

await using cluster = await startTestCluster();
const client = connect({ addresses: cluster.addresses, insecure: true });
await client.kv.put('color', 'blue');
console.log((await client.kv.get('color')).value.text());
client.close();
`;

async function newVendor() {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const tokenFile = (name: string, token: string) => {
    writeFileSync(vendor.path(name), token, { mode: 0o600 });
    return ['--token-file', vendor.path(name)];
  };
  return { vendor, tokenFile };
}

function packumentAt({ address, token }: { address: string; token: string }, name: string) {
  return fetch(`${address}/${name.replace('/', '%2f')}`, { headers: { authorization: `Bearer ${token}` } });
}

it('a default Verdaccio gets Basic and nothing of PRO, and its tags and deprecations follow a recall', async () => {
  const { vendor, tokenFile } = await newVendor();
  const verdaccio = await startVerdaccio(stockTools(), vendor.path('verdaccio'), {
    user: { name: 'vendor', password: 'a password' },
    onStart: (pid) => onTestFinished(() => void process.kill(pid, 'SIGTERM')),
  });
  const access = tokenFile('token', verdaccio.token);
  await vendor.publish('publish', '--to-npm', verdaccio.address, '--tier', 'Basic', ...access);
  const source = ['--registry', verdaccio.address, ...access, '--license', await vendor.license('pro')];
  const { json: beyond } = await vendor.install('host', 'plan', '--tier', 'PRO', ...source);
  expect(beyond.error).toMatchObject({ code: 'HS-1413', message: expect.stringContaining('the tier pro') });

  await vendor.publish('build', 'raft', 'paxos', '--version', '1.0.99');
  await vendor.publish('publish');
  expect(await vendor.install('host', '--tier', 'Basic', ...source)).toMatchObject({ code: 0 });
  const plugins: readonly { name: string }[] = (await vendor.install('host', 'verify')).json.plugins;
  expect(plugins).toContainEqual(expect.objectContaining({ name: '@hypersync/mechanism-raft', version: '1.0.99' }));
  const stored = readdirSync(vendor.path('verdaccio/storage/@hypersync')).map((name) => `@hypersync/${name}`);
  expect(stored.filter((name) => name.includes('/mechanism-')).sort()).toEqual(plugins.map(({ name }) => name).sort());
  expect(stored).toEqual(expect.arrayContaining(['@hypersync/client', '@hypersync/interface', '@hypersync/testkit']));

  const raft = async () => {
    const packument = await (await packumentAt(verdaccio, '@hypersync/mechanism-raft')).json();
    const { 'dist-tags': tags, versions } = packument as Record<string, Record<string, { deprecated?: string }>>;
    return { latest: tags?.['latest'], deprecated: versions?.['1.0.99']?.deprecated ?? '' };
  };
  await vendor.publish(...RECALL);
  expect(await raft()).toEqual({ latest: expect.not.stringMatching('1.0.99'), deprecated: 'Recalled: Loses writes.' });
  await vendor.publish('recall', 'raft@1.0.99', '--level', 'none');
  expect(await raft()).toMatchObject({ deprecated: '' });
});

it('with a Gitea organization for each tier, hosts install, upgrade and learn of a recall', async () => {
  const [{ vendor, tokenFile }, gitea] = await Promise.all([newVendor(), startGitea()]);
  const core = await gitea.organization('core', 'private');
  const basic = await gitea.organization('basic', 'private');
  const pro = await gitea.organization('pro', 'public');
  // Basic is published under the organization's own scope, as GitHub Packages demands.
  const tiers = [
    { tier: 'core', url: core.address, token: core.token },
    { tier: 'basic', url: `${basic.address}/@basic`, token: basic.token },
    { tier: 'pro', url: pro.address, token: pro.token },
  ];
  const add = (tier: string, url: string) =>
    vendor.publish('mirror', 'add', tier, url, '--tier', tier, ...tokenFile('vendor.token', gitea.vendorToken));
  await expect(add('pro', pro.address)).rejects.toThrow('Anybody who can reach this registry can read it');
  await gitea.api('PATCH', 'orgs/pro', { visibility: 'private' });
  for (const { tier, url } of tiers) await add(tier, url);
  const license = ['--license', await vendor.license('pro')];
  const sourceOf = ({ tier, url, token }: (typeof tiers)[number]) => [
    '--registry',
    url,
    ...tokenFile(tier + '.token', token),
  ];
  for (const one of tiers)
    expect(await vendor.install(one.tier, '--tier', one.tier, ...sourceOf(one), ...license)).toMatchObject({ code: 0 });

  await vendor.publish('build', 'gossip', '--version', '1.0.99');
  await vendor.publish('publish');
  const gossip = expect.objectContaining({ name: '@hypersync/mechanism-gossip', version: '1.0.99' });
  for (const one of tiers) {
    expect(await vendor.install(one.tier, 'upgrade', ...sourceOf(one))).toMatchObject({ code: 0 });
    expect((await vendor.install(one.tier, 'verify')).json.plugins).toContainEqual(gossip);
  }
  await vendor.publish(...RECALL.with(1, 'gossip@1.0.99'));
  for (const one of tiers) {
    await vendor.install(one.tier, 'license', '--refresh', ...sourceOf(one));
    expect((await vendor.install(one.tier, 'status')).stdout).toContain('Loses writes.');
  }
  const current = { state: 'current' };
  expect((await vendor.publish('status', '--output', 'json')).json).toMatchObject({
    mirrors: [current, current, current],
  });

  const statusOf = async (address: string, token: string, name: string) =>
    (await packumentAt({ address, token }, name)).status;
  const [raft, paxos] = ['@basic/hypersync-mechanism-raft', '@hypersync/mechanism-paxos'];
  expect([await statusOf(basic.address, basic.token, raft), await statusOf(pro.address, pro.token, paxos)]).toEqual([
    200, 200,
  ]);
  expect([
    await statusOf(basic.address, core.token, raft),
    await statusOf(pro.address, core.token, paxos),
    await statusOf(pro.address, basic.token, paxos),
    await statusOf(core.address, core.token, '@hypersync/mechanism-raft'),
    await statusOf(basic.address, basic.token, '@basic/hypersync-mechanism-paxos'),
  ]).toEqual([401, 401, 401, 404, 404]);

  // A developer installs the libraries from the renamed packages, and imports them by their own names.
  const project = vendor.path('project');
  mkdirSync(project);
  const npmrc = `registry=${basic.address}/\n${basic.address.replace('http:', '')}/:_authToken=${basic.token}\n`;
  writeFileSync(`${project}/.npmrc`, npmrc);
  writeFileSync(`${project}/main.mjs`, APPLICATION);
  const [node = '', ...npm] = stockTools().npm;
  const aliases = ['client', 'testing'].map((name) => `@hypersync/${name}@npm:@basic/hypersync-${name}`);
  const quietly = ['--no-audit', '--no-fund', '--no-update-notifier', '--cache', vendor.path('npm-cache')];
  expect(await run(node, [...npm, 'install', '--prefix', project, ...aliases, ...quietly])).toMatchObject({ code: 0 });
  expect(await run(node, [`${project}/main.mjs`])).toMatchObject({ stdout: 'blue\n' });
});
