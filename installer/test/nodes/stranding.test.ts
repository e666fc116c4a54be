import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatFiles } from '@hypersync/manifest/builds';
import { createFakeVendor } from '@hypersync/testkit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { pluginFiles } from '../../../packages/sdk/testkit/src/fakes/vendor-artifacts.ts';
import { Host, ROOT, writeSecret } from '../fixture.ts';
import { enterEpoch, writeFile } from './local-node.ts';

async function hostThatRan(...versions: readonly string[]): Promise<Host> {
  const host = new Host(await createFakeVendor());
  for (const version of versions) {
    await host.vendor.addRuntime(version);
    host.vendor.publish();
    await host.run('--tier', 'core');
  }
  return host;
}

it.each([`${ROOT}/nodes/n1`, '/var/lib/hypersync-nodes/n1', '/srv/updated', '/srv/running'])(
  'refuses a rollback below the feature version of the node in %s, unless it is abandoned',
  async (dataDir) => {
    const host = await hostThatRan('0.2.0', '0.3.0');
    writeFile(host, `${ROOT}/updaters/a.json`, Buffer.from('{"dataDir":"/srv/updated"}'));
    host.overrides = { runningDataDirs: async () => ['/srv/running'] };
    enterEpoch(host, dataDir, { number: 9, mechanism: 'raft', featureVersion: 2 });
    enterEpoch(host, dataDir, { number: 10, mechanism: 'raft', featureVersion: 3 });
    expect((await host.run('rollback')).stderr).toMatch(/HS-1652.*"n1".*feature version 3/s);
    expect(host.current).toBe('generations/2');
    expect((await host.run('rollback', '--abandon-nodes', 'n1')).code).toBe(0);
  },
);

it('judges a runtime by the feature version that it declares, and not by its number', async () => {
  const host = await hostThatRan('0.3.0');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'gossip', featureVersion: 3 });
  for (const version of ['0.1.5', '0.2.0']) {
    await host.publishRuntime(version, 'feature-version-3', 'unknown-to-this-installer');
    expect(await host.run('upgrade', '--yes')).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('feature version'),
    });
  }
  expect(await host.run('rollback')).toMatchObject({ code: 0, stderr: expect.not.stringContaining('feature version') });
  await host.publishRuntime('7.0.0', 'feature-version-2');
  expect((await host.run('upgrade', '--yes')).stderr).toMatch(/HS-1652.*runtime 7\.0\.0 does not support/s);
});

describe('a runtime that does not serve the feature version of a node', () => {
  async function hostWithNodeAt(featureVersion: number, isRunning: boolean): Promise<Host> {
    const host = await hostThatRan('0.3.0');
    await host.publishRuntime('0.5.0', 'feature-version-5');
    await host.run('upgrade');
    enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'raft', featureVersion });
    const locks = host.environment().locks!;
    host.overrides = { locks };
    if (isRunning) locks.acquire(`${ROOT}/nodes/n1/lock`, 'exclusive');
    await host.publishRuntime('0.6.0', 'feature-version-5', 'serves-from-5');
    return host;
  }

  it('needs --allow-downtime while the node runs, also as the target of a rollback', async () => {
    const host = await hostWithNodeAt(4, true);
    const refusal = /HS-1653.*feature version 4.*0\.5\.0.*--allow-downtime/s;
    for (const words of [['plan'], ['upgrade', '--yes'], ['--tier', 'core']])
      expect((await host.run(...words)).stderr).toMatch(refusal);
    expect(host.current).toBe('generations/2');
    expect((await host.run('upgrade', '--allow-downtime')).code).toBe(0);
    expect((await host.run('rollback')).code).toBe(0);
    expect((await host.run('rollback', '--to', '3')).stderr).toMatch(refusal);
    expect((await host.run('rollback', '--to', '3', '--allow-downtime')).code).toBe(0);

    await host.publishRuntime('0.6.1', 'feature-version-5', 'serves-from-5');
    expect((await host.run('upgrade')).code).toBe(0);
  });

  it('needs no consent for a stopped node, or one at a version that it serves', async () => {
    const stopped = await (await hostWithNodeAt(4, false)).run('upgrade');
    expect(stopped).toMatchObject({ code: 0, stderr: expect.stringContaining('until every member') });
    const raised = await (await hostWithNodeAt(5, true)).run('upgrade');
    expect(raised).toMatchObject({ code: 0, stderr: expect.not.stringContaining('feature version') });
  });
});

it("refuses a plugin that lacks the format of a node's cluster", async () => {
  const host = await hostThatRan('0.3.0');
  await host.publishRuntime('0.5.0', 'feature-version-5');
  await host.run('upgrade', '--yes');
  const offer = async (version: string, min: number, max: number) => {
    const files = pluginFiles('gossip', version, 'export default {};');
    for (const path of formatFiles({ min, max })) files.set(path, new Uint8Array(1));
    await host.vendor.addPlugin('gossip', version, { files });
    host.vendor.publish();
    return host.run('upgrade', '--yes');
  };
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'gossip', featureVersion: 5 });
  expect((await offer('2.0.0', 2, 3)).stderr).toMatch(/HS-1652.*uses format 1 of gossip.*feature-version raise/s);
  expect((await offer('2.1.0', 1, 2)).code).toBe(0);
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 2, mechanism: 'gossip', featureVersion: 5, format: 2 });
  expect((await host.run('rollback')).stderr).toMatch(/HS-1652.*uses format 2 of gossip.*cannot be lowered/s);
});

it('finds a stopped node without an updater once its data directory is linked into the root', async () => {
  const host = await hostThatRan('0.2.0', '0.3.0');
  enterEpoch(host, '/srv/stopped', { number: 1, mechanism: 'raft', featureVersion: 3 });
  host.disk.makeDirectory(`${ROOT}/nodes`, 0o755);
  host.disk.makeLink('/srv/stopped', `${ROOT}/nodes/n1`);
  expect((await host.run('rollback')).stderr).toMatch(/HS-1652.*"n1"/s);
});

it('refuses an older runtime despite --yes, and the plan says so', async () => {
  const host = await hostThatRan('0.3.0');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'raft', featureVersion: 3 });
  await host.vendor.addRuntime('0.2.0');
  host.vendor.publish();
  expect((await host.run('plan')).stderr).toContain('HS-1652');
  expect([(await host.run('upgrade', '--yes')).code, host.current]).toEqual([78, 'generations/1']);
});

it('only warns of a node that already cannot start, and of a damaged data directory', async () => {
  const host = await hostThatRan('0.3.0', '0.3.1');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'absent' });
  writeFile(host, `${ROOT}/nodes/n2/epochs/1/begin`, Buffer.alloc(512));
  const { code, stderr } = await host.run('rollback');
  expect(code).toBe(0);
  expect(stderr).toMatch(/cannot check .*nodes\/n2.*it runs absent/s);
});

it.each(['featureVersion', 'format'])('warns of a node whose %s is not a number', async (field) => {
  const host = await hostThatRan('0.3.0', '0.3.1');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'raft', featureVersion: 3, [field]: 'damaged' });
  expect((await host.run('rollback')).stderr).toMatch(/cannot check .*nodes\/n1.*valid epoch record/s);
});

it('refuses a release without the plugin that a node runs, until the node has migrated', async () => {
  const host = await hostThatRan('0.3.0');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'gossip' });
  host.vendor.offered.delete('gossip');
  host.vendor.publish();
  expect((await host.json('upgrade', '--yes')).json.error).toMatchObject({
    code: 'HS-1652',
    message: expect.stringMatching(/"n1".*it runs gossip/),
    hint: expect.stringMatching(/migrate start.*one of: crdt\)/),
  });
  expect(host.current).toBe('generations/1');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 2, mechanism: 'crdt' });
  expect([(await host.run('upgrade', '--yes')).code, host.current]).toEqual([0, 'generations/2']);
});

it.each([
  ['quarantine', 0, 'generations/2'],
  ['block', 78, 'generations/1'],
] as const)('exits from the removal of a running plugin recalled at level %s with %i', async (level, code, current) => {
  const host = await hostThatRan('0.3.0');
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'gossip' });
  const recall = {
    version: '1.0.0',
    level,
    reason: 'it loses messages',
    replacement: null,
    at: '2030-01-01T00:00:00Z',
  };
  host.vendor.revocations.push({ package: '@hypersync/mechanism-gossip', ...recall });
  // A blocked version still starts where it is installed, so only its removal would strand the node.
  if (level === 'block') host.vendor.offered.delete('gossip');
  host.vendor.publish();
  const run = await host.run('upgrade', '--yes');
  expect(run.stderr).toMatch(/"n1".*it runs gossip/);
  expect([run.code, host.current]).toEqual([code, current]);
});

async function licensedHost(members: number): Promise<Host> {
  const host = new Host(await createFakeVendor());
  host.vendor.publish();
  await host.run('--tier', 'pro', '--license', writeSecret(await host.vendor.license('pro')));
  enterEpoch(host, `${ROOT}/nodes/n1`, { number: 1, mechanism: 'gossip' }, members);
  return host;
}

it.each([[['license']], [['upgrade', '--yes', '--license']]])(
  '%j refuses a license for fewer nodes than a cluster has, and keeps the saved one',
  async (command) => {
    const host = await licensedHost(4);
    const renew = async (nodes: number) =>
      host.run(...command, writeSecret(await host.vendor.license('pro', { serial: 'L-0002', sequence: 3, nodes })));
    const savedSerial = async (): Promise<unknown> => (await host.json('license')).json.license.serial;
    expect((await renew(3)).stderr).toMatch(/HS-1652.*4 members, but the limit would be 3/s);
    expect(await savedSerial()).toBe('L-0001');
    expect([(await renew(4)).code, await savedSerial()]).toEqual([0, 'L-0002']);
  },
);

it('refuses a tier for fewer nodes than a cluster has', async () => {
  const host = await licensedHost(4);
  host.vendor.publish({ manifest: (manifest, tier) => (tier === 'core' ? { ...manifest, maxNodes: 3 } : manifest) });
  expect((await host.run('--tier', 'core', '--channel', 'stable', '--yes')).stderr).toMatch(
    /HS-1652.*4 members, but the limit would be 3/s,
  );
  expect(host.current).toBe('generations/1');
});

it('mentions the running nodes after a change of tier, and suggests no rollback that would strand them', async () => {
  const host = await licensedHost(1);
  host.overrides = { nodeUptimes: async () => [1000] };
  const basic = writeSecret(await host.vendor.license('basic', { serial: 'L-0002', sequence: 3 }));
  const { stdout } = await host.run('--tier', 'basic', '--license', basic, '--yes');
  expect(stdout).toContain('from their next start');
  expect(stdout).not.toContain('rollback');
});

describe('an upgrade to a runtime with safe defaults', () => {
  const TLS = { cert_file: 'node.crt', key_file: 'node.key', ca_file: 'ca.crt' };

  async function hostWithNode(consensus: object, { words = [] as string[], variables = {} } = {}): Promise<Host> {
    const cwd = mkdtempSync(join(tmpdir(), 'hypersync node '));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    writeFileSync(
      join(cwd, 'node.yaml'),
      JSON.stringify({ consensus: { node_id: 'n1', security: TLS, ...consensus } }),
    );
    writeFileSync(join(cwd, 'policy.yaml'), 'version: 1\nprincipals: { shop: { tenant: acme } }\n');
    const host = await hostThatRan('0.3.0');
    const launch = {
      words: ['serve', '--config', 'node.yaml', ...words],
      variables: new Map(Object.entries<string>(variables)),
      cwd,
    };
    host.overrides = { nodeLaunches: async () => [launch] };
    await host.publishRuntime('0.6.0', 'feature-version-5', 'safe-defaults');
    return host;
  }

  it('names an open REST API in the plan and in the upgrade, but not afterwards', async () => {
    const host = await hostWithNode({ api_address: '127.0.0.1:8001' });
    const warning = /node "n1" is affected.*node\.yaml.*127\.0\.0\.1:8001 is open.*api_tokens_file/;
    expect((await host.run('plan')).stderr).toMatch(warning);
    expect(await host.run('upgrade', '--yes')).toMatchObject({ code: 0, stderr: expect.stringMatching(warning) });
    await host.publishRuntime('0.6.1', 'feature-version-5', 'safe-defaults');
    expect((await host.run('plan')).stderr).not.toContain('"n1"');
  });

  it.each([{ words: ['--api-tokens', 'tokens'] }, { variables: { CONSENSUS_OPEN_API: 'true' } }])(
    'does not name a node that was started with %o',
    async (launch) => {
      const host = await hostWithNode({ api_address: '127.0.0.1:8001' }, launch);
      expect((await host.run('plan')).stderr).not.toContain('"n1"');
    },
  );

  it.each([
    [{ refound: true }, 'Remove refound'],
    [{ security: { ...TLS, access_policy_file: 'policy.yaml' } }, 'Set unlisted: deny'],
  ])('is refused for a node with %o', async (consensus, step) => {
    const host = await hostWithNode(consensus);
    const { stderr } = await host.run('upgrade', '--yes');
    expect([stderr, host.current]).toEqual([
      expect.stringMatching(new RegExp(`HS-1652.*${step}`, 's')),
      'generations/1',
    ]);
  });
});
