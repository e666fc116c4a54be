// @module-tag slow
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { SecuredCluster, TENANTS } from './secured-cluster.ts';

const DENIED = 77;
const FROZEN = `${TENANTS}  - { name: frozen, effect: deny, principals: [shop], actions: ["keys:write"] }\n`;
const WAIT = { timeout: 30_000, interval: 200 };

describe('while files decide', () => {
  it('refuses a new member with other settings, and reports members that differ and refused reloads', async () => {
    const cluster = new SecuredCluster();
    await cluster.form(['n1'], { policy: TENANTS });
    const add = await cluster.startJoiner('n2', { yaml: '  personal_data: { enabled: true }\n' });
    const refused = await cluster.run(cluster.on('n1'), add);
    expect(refused.err).toContain('differ in the access policy and whether personal data is on');

    const config = cluster.on('n2')['CONSENSUS_CONFIG']!;
    cluster.write('cluster/n2/node.yaml', readFileSync(config, 'utf8').replace('enabled: true }', 'enabled: false }'));
    const saved = `# Saved on Windows\n${TENANTS}`.replaceAll('\n', '\r\n');
    cluster.secure('n2', `access_policy_file: ${cluster.write('n2.policy', saved)}`);
    await cluster.start('n2');
    await cluster.succeed(cluster.on('n1'), add);

    const reportOn = async (id: string) => (await cluster.json(id, 'status --wait 60')).running.security;
    cluster.write('n2.policy', 'rules: [');
    cluster.nodes.get('n2')!.hangUp();
    await expect.poll(() => reportOn('n2'), WAIT).toMatchObject({ problems: [{ kind: 'policy-refused' }] });
    cluster.write('n2.policy', FROZEN);
    cluster.nodes.get('n2')!.hangUp();
    const differences = [{ member: 'n2', settings: ['policy'] }];
    await expect.poll(() => reportOn('n1'), WAIT).toMatchObject({ source: 'files', differences });
    expect((await reportOn('n2')).problems).toEqual([]);
    expect((await cluster.succeed(cluster.on('n1'), 'status')).out).toContain('Node "n2" differs from this node in');

    expect((await cluster.run(cluster.on('n1'), 'access adopt')).err).toContain('HS-2626');
    expect(await cluster.json('n1', 'access adopt --override')).toMatchObject({ effect: 'applied' });
    expect(await cluster.as('shop', 'n2', 'propose acme/a 1')).toBe(0);
    expect(await reportOn('n2')).toMatchObject({ differences: [], problems: [{ kind: 'policy-ignored' }] });
    cluster.write('n2.policy', '');
    await cluster.start('n2');
    expect(await cluster.as('rival', 'n2', 'propose acme/a 1')).toBe(DENIED);
  });
});

describe('when the cluster decides', () => {
  it('gives the settings to a new member, and keeps them through a restart and a migration', async () => {
    const cluster = new SecuredCluster();
    await cluster.form(['n1']);
    await cluster.succeed(cluster.on('n1'), 'propose acme/card 1');
    cluster.write('policy.yaml', TENANTS);
    expect(await cluster.json('n1', 'access apply policy.yaml --dry-run')).toMatchObject({ effect: 'planned' });
    expect(await cluster.as('rival', 'n1', 'read acme/card')).toBe(0);
    expect(await cluster.json('n1', 'access apply policy.yaml')).toMatchObject({ epoch: 2, revision: 2 });
    expect(await cluster.json('n1', 'access apply policy.yaml')).toMatchObject({ effect: 'unchanged' });
    await cluster.succeed(cluster.on('n1'), 'access set --personal-data on');
    await cluster.succeed(cluster.on('n1'), 'personal-data put alice billing city Trieste');

    await cluster.succeed(cluster.on('n1'), await cluster.startJoiner('n2'));
    await cluster.succeed(cluster.on('n2'), 'status --wait 60');
    const expectInForce = async () => {
      expect(await cluster.as('rival', 'n2', 'read acme/card')).toBe(DENIED);
      expect(await cluster.as('shop', 'n2', 'read acme/card')).toBe(0);
    };
    await expectInForce();
    expect((await cluster.succeed(cluster.on('n2'), 'personal-data get alice billing city')).out).toContain('Trieste');
    expect((await cluster.run(cluster.on('n2'), 'access explain rival keys:read --key acme/card')).code).toBe(DENIED);
    await cluster.succeed(cluster.on('n1'), 'migrate start --to paxos');
    await cluster.start('n2');
    await cluster.succeed(cluster.on('n2'), 'status --wait 60');
    await expectInForce();

    await cluster.succeed(cluster.on('n2'), 'access explain ops keys:write');
    cluster.write('policy.yaml', FROZEN);
    const applyOver = `access apply policy.yaml --replaces ${(await cluster.json('n1', 'access show')).sha256}`;
    const { out } = await cluster.succeed(cluster.on('n1'), applyOver);
    expect((await cluster.run(cluster.on('n1'), applyOver)).err).toContain('HS-2628');
    expect(out).toContain('+   - { name: frozen');
    expect(out).not.toContain('version: 1');
    expect(await cluster.as('shop', 'n2', 'propose acme/card 2')).toBe(DENIED);
  });

  it('commits no write after the printed revision that the new policy denies, although it was in flight', async () => {
    const cluster = new SecuredCluster();
    const ids = ['n1', 'n2', 'n3'];
    await cluster.form(ids, { policy: TENANTS });
    const clients = ids.map((id) => cluster.connect('shop', id));
    const acknowledged: number[] = [];
    const writeUntilDenied = async (writer: number): Promise<string> => {
      for (let i = 0; ; i++) {
        const put = { type: 'put', key: toUtf8(`acme/${writer}/${i}`), value: toUtf8('v') } as const;
        acknowledged.push((await clients[writer % 3]!.execute(put)).revision);
      }
    };
    const writers = Array.from({ length: 24 }, (_, i) => writeUntilDenied(i).catch(({ code }) => code));
    await expect.poll(() => acknowledged.length, WAIT).toBeGreaterThan(100);
    const { revision } = await cluster.json('n2', `access apply ${cluster.write('policy.yaml', FROZEN)}`);
    expect(new Set(await Promise.all(writers))).toEqual(new Set(['HS-2211']));
    const stored = await clients[0]!.execute({
      type: 'range',
      key: toUtf8('acme/'),
      end: toUtf8('acme0'),
      count: true,
    });
    expect([stored.revision, Math.max(...acknowledged), stored.count]).toEqual([
      revision,
      revision,
      acknowledged.length,
    ]);
  });

  it('refuses what would lock the author out, abandon data keys or need a missing key', async () => {
    const cluster = new SecuredCluster();
    await cluster.form(['n1'], { yaml: '  personal_data: { enabled: true }\n' });
    await cluster.succeed(cluster.on('n1'), 'personal-data put alice billing city Trieste');
    const refusalOf = async (line: string) => (await cluster.run(cluster.on('n1'), line)).err;
    for (const lockOut of [
      TENANTS.replace('credential-role', 'deny'),
      `${TENANTS}  - { name: office, effect: deny, actions: ["access:*"], except_networks: [10.0.0.0/8] }\n`,
    ])
      expect(await refusalOf(`access apply ${cluster.write('policy.yaml', lockOut)}`)).toContain('HS-2625');
    expect(await refusalOf(`access apply ${cluster.write('policy.yaml', 'version: 2')}`)).toContain('policy.yaml:1');
    expect(await refusalOf('access set --personal-data off')).toContain('holds 1 data keys');
    expect(await refusalOf('access set --multi-signatures on')).toContain('has no key');
    expect(await refusalOf('access set --audit-checkpoints on')).toContain('has no key');
    expect(await cluster.as('shop', 'n1', 'access set --remove-policy')).toBe(DENIED);
    expect(await cluster.json('n1', 'access show')).toMatchObject({ source: 'files' });
  });

  it('does not let a client without rights to personal data destroy it with a restore', async () => {
    const cluster = new SecuredCluster();
    const policy = `version: 1
unlisted: credential-role
principals: { ops: {} }
rules: [{ name: blind, effect: deny, principals: [ops], actions: ["personal-data:*"] }]`;
    await cluster.form(['n1'], { policy });
    await cluster.succeed(cluster.on('n1'), 'snapshot save empty');
    expect(await cluster.as('ops', 'n1', 'snapshot restore empty --exact --force')).toBe(0);
    await cluster.succeed(cluster.on('n1'), 'access set --personal-data on');
    expect(await cluster.as('ops', 'n1', 'snapshot restore empty --exact --force')).toBe(DENIED);
  });

  it('lets the recovery administrator of a node end a lock-out', async () => {
    const cluster = new SecuredCluster();
    await cluster.form(['n1']);
    const notAfter = new Date(Date.now() + 4000).toISOString().replace(/\.\d+/, '');
    const expiring = `version: 1
unlisted: credential-role
principals: { n1: { roles: [] } }
rules: [{ name: until, effect: allow, actions: ["*"], time: { not_after: "${notAfter}" } }]`;
    await cluster.succeed(cluster.on('n1'), `access apply ${cluster.write('policy.yaml', expiring)}`);
    await expect.poll(async () => (await cluster.run(cluster.on('n1'), 'access show')).code, WAIT).toBe(DENIED);
    cluster.secure('n1', 'recovery_admin: n1');
    await cluster.start('n1');
    expect((await cluster.succeed(cluster.on('n1'), 'status --wait 60')).out).toContain('Remove recovery_admin');
    expect((await cluster.run(cluster.on('n1'), 'read a')).code).toBe(DENIED);
    await cluster.succeed(cluster.on('n1'), 'access set --remove-policy');
    await cluster.succeed(cluster.on('n1'), 'propose a 1');
  });

  it('holds a policy of 2,000 clients, also without total order', async () => {
    const cluster = new SecuredCluster();
    await cluster.form(['n1', 'n2'], { mechanism: 'crdt' });
    const clients = Array.from({ length: 2000 }, (_, i) => `  client-${i}: { tenant: t${i}, roles: [application] }\n`);
    const policy = TENANTS.replace('principals:\n', `$&${clients.join('')}`);
    await cluster.succeed(cluster.on('n1'), `access apply ${cluster.write('policy.yaml', policy)}`);
    await expect
      .poll(async () => (await cluster.json('n2', 'access show')).settings.policy === policy, WAIT)
      .toBe(true);
    expect(await cluster.as('rival', 'n2', 'propose acme/card 1')).toBe(DENIED);
  });
});

it('changes no setting for a backup that exceeds the quota, or without the API', async () => {
  const old = new SecuredCluster();
  await old.form(['n1'], { policy: TENANTS });
  await old.succeed(old.on('n1'), `propose acme/card ${'x'.repeat(70_000)}`);
  await old.succeed(old.on('n1'), 'snapshot save backup');
  const fresh = new SecuredCluster();
  await fresh.form(['m1']);
  await fresh.succeed(fresh.on('m1'), 'quota 64KiB');
  const { err } = await fresh.run(fresh.on('m1'), `snapshot restore ${join(old.folder, 'backup')}`);
  expect(err).toContain('HS-2060');
  expect((await fresh.json('m1', 'access show')).settings.policy).toBeNull();

  // The file alone fits into this quota, but not beside the key that a merge leaves in place.
  await fresh.succeed(fresh.on('m1'), 'quota 100KiB');
  await fresh.succeed(fresh.on('m1'), `propose other ${'y'.repeat(40_000)}`);
  expect((await fresh.run(fresh.on('m1'), `snapshot restore ${join(old.folder, 'backup')}`)).err).toContain('HS-2060');
  expect((await fresh.json('m1', 'access show')).settings.policy).toBeNull();

  await fresh.succeed(fresh.on('m1'), 'quota 1MiB');
  const address = fresh.address('m1', 'client_address');
  const withoutApi = `snapshot restore ${join(old.folder, 'backup')} --clients ${address} --ca cluster/ca.crt --token-file ops.token`;
  expect((await fresh.run(fresh.on('m1'), withoutApi)).err).toMatch(/were not restored[^]*--security keep/);
  expect((await fresh.run(fresh.on('m1'), 'read acme/card')).out).not.toContain('xxx');
  await fresh.succeed(fresh.on('m1'), `${withoutApi} --security keep`);
  // A key that the restore replaces counts once.
  await fresh.succeed(fresh.on('m1'), 'quota 128KiB');
  await fresh.succeed(fresh.on('m1'), `${withoutApi} --security keep`);
});

it('restores the saved settings before the keys into a cluster that has none, and otherwise asks for a choice', async () => {
  const old = new SecuredCluster();
  await old.form(['n1'], { policy: TENANTS, yaml: '  audit: { retention_days: 400 }\n' });
  await old.succeed(old.on('n1'), 'propose acme/card 1');
  await old.succeed(old.on('n1'), 'snapshot save backup');
  const restore = `snapshot restore ${join(old.folder, 'backup')}`;
  expect(await old.json('n1', restore)).toMatchObject({ security: 'unchanged' });

  const fresh = new SecuredCluster();
  await fresh.form(['m1']);
  await fresh.succeed(fresh.on('m1'), 'access set --personal-data on');
  expect(await fresh.json('m1', restore)).toMatchObject({ security: 'restored' });
  expect((await fresh.json('m1', 'access show')).settings).toMatchObject({ audit: { retentionDays: 400 } });
  expect([await fresh.as('shop', 'm1', 'read acme/card'), await fresh.as('rival', 'm1', 'read acme/card')]).toEqual([
    0,
    DENIED,
  ]);

  await fresh.succeed(fresh.on('m1'), `access apply ${fresh.write('policy.yaml', FROZEN)}`);
  expect((await fresh.run(fresh.on('m1'), restore)).err).toMatch(/HS-2947.*another access policy/s);
  expect(await fresh.json('m1', `${restore} --exact --security keep`)).toMatchObject({ security: 'kept' });
  expect(await fresh.as('shop', 'm1', 'propose acme/card 2')).toBe(DENIED);
  expect(await fresh.json('m1', `${restore} --security restore`)).toMatchObject({ security: 'restored' });
  expect(await fresh.as('shop', 'm1', 'propose acme/card 2')).toBe(0);
});
