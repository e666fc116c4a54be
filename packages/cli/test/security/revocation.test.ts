// @module-tag slow
import { readFileSync, renameSync } from 'node:fs';
import { issueCertificates } from '@hypersync/network';
import { expect, it } from 'vitest';
import { CertifiedCluster, certificateOf } from './certified-cluster.ts';

const revoke = (name: string): string => `clients revoke --file cluster/clients/${name}/client.crt`;

async function canRead(cluster: CertifiedCluster, id: string, client: string): Promise<boolean> {
  const { code, err } = await cluster.run(cluster.on(id), `read color ${certificateOf(client)}`);
  if (code !== 0) expect(err).toContain('revoked');
  return code === 0;
}

it('a revocation ends open watches, and holds through a restart, a migration, other settings and on a new member', async () => {
  const cluster = new CertifiedCluster();
  await cluster.form(['n1']);
  await cluster.succeed(cluster.on('n1'), 'propose color blue');
  const watching = cluster.run(cluster.on('n1'), `watch ${certificateOf('shop')}`);
  expect(await canRead(cluster, 'n1', 'shop')).toBe(true);

  expect(await cluster.json('n1', revoke('shop'))).toMatchObject({ settings: { revoked: [{ name: 'shop' }] } });
  expect((await watching).code).not.toBe(0);
  expect(await cluster.json('n1', revoke('shop'))).toMatchObject({ effect: 'unchanged' });

  await cluster.succeed(cluster.on('n1'), 'access set --audit-writes a/');
  await cluster.succeed(cluster.on('n1'), 'migrate start --to paxos');
  await cluster.start('n1');
  await cluster.succeed(cluster.on('n1'), 'status --wait 60');
  expect([await canRead(cluster, 'n1', 'shop'), await canRead(cluster, 'n1', 'rival')]).toEqual([false, true]);

  const [add] = /members add \S+ --public-key \w+/.exec(await cluster.certify(['n2'], 'paxos'))!;
  await cluster.start('n2');
  await cluster.succeed(cluster.on('n1'), add);
  await cluster.succeed(cluster.on('n2'), 'status --wait 60');
  expect(await canRead(cluster, 'n2', 'shop')).toBe(false);
});

it.for(['restore', 'keep'])(
  'a restore with --security %s adds the revocations of the backup, and undoes none',
  async (how) => {
    const [saved, rebuilt] = [new CertifiedCluster(), new CertifiedCluster()];
    await Promise.all([saved.form(['n1']), rebuilt.form(['n1'])]);
    await saved.json('n1', revoke('shop'));
    await saved.succeed(saved.on('n1'), 'propose color blue');
    await saved.succeed(saved.on('n1'), 'snapshot save backup');
    await rebuilt.json('n1', revoke('rival'));

    await rebuilt.succeed(rebuilt.on('n1'), `snapshot restore ${saved.folder}/backup --security ${how}`);
    const { settings } = await rebuilt.json('n1', 'access show');
    expect(settings.revoked.map(({ name }: { name: string }) => name).sort()).toEqual(['rival', 'shop']);
  },
);

it("refuses to revoke a member's or a CA's certificate", async () => {
  const cluster = new CertifiedCluster();
  await cluster.form(['n1']);
  const errorFor = async (file: string) => (await cluster.run(cluster.on('n1'), `clients revoke --file ${file}`)).err;
  expect(await errorFor('cluster/n1/node.crt')).toContain('"n1" is a member');
  expect(await errorFor('cluster/ca.crt')).toContain('certificate of a CA');
  expect(await errorFor('cluster/n1/node.key')).toContain('does not contain a certificate');
});

it("a removed member's certificate works again only if that same node is added", async () => {
  const cluster = new CertifiedCluster();
  await cluster.form(['n1']);
  const onFirst = (line: string) => cluster.succeed(cluster.on('n1'), line);
  const readAs = (folder: string) =>
    cluster.run(cluster.on('n1'), `read color --cert ${folder}/node.crt --key ${folder}/node.key`);
  await onFirst('propose color blue');
  const add = await cluster.startJoiner('n2');
  for (let round = 0; round < 2; round++) {
    await onFirst(add);
    expect(await readAs('cluster/n2')).toMatchObject({ code: 0 });
    await onFirst('members remove n2');
    expect((await readAs('cluster/n2')).err).toContain('not a member');
  }

  await cluster.nodes.get('n2')!.stop();
  renameSync(`${cluster.folder}/cluster/n2`, `${cluster.folder}/old`);
  await onFirst(await cluster.startJoiner('n2'));
  expect(await readAs('cluster/n2')).toMatchObject({ code: 0 });
  expect((await readAs('old')).err).toContain('was replaced');
});

it('status, the log and the metrics name an expired client, until it is revoked', async () => {
  const cluster = new CertifiedCluster();
  await cluster.form(['n1']);
  const read = (name: string): string => readFileSync(`${cluster.folder}/cluster/${name}`, 'utf8');
  const authority = { certificate: read('ca.crt'), key: read('ca.key') };
  const { clients } = issueCertificates({
    nodes: [],
    clients: [{ name: 'shop', role: 'write' }],
    authority,
    days: 0.04,
  });
  cluster.write('cluster/clients/shop/client.crt', clients.get('shop')!.certificate);
  cluster.write('cluster/clients/shop/client.key', clients.get('shop')!.key);
  const status = async () => (await cluster.succeed(cluster.on('n1'), 'status --wait 60')).out;

  await cluster.run(cluster.on('n1'), `read color ${certificateOf('shop')}`);
  expect(await status()).toMatch(/client "shop" expired on .* certs --clients shop=write/);
  expect(cluster.nodes.get('n1')!.log()).toMatch(/refused client .?"shop.*expired on/);
  const metrics = await fetch(`http://${cluster.address('n1', 'api_address')}/metrics`);
  expect(await metrics.text()).toContain('hypersync_certificate_due_timestamp_seconds{kind="client",name="shop"');
  await cluster.json('n1', revoke('shop'));
  expect(await status()).not.toContain('expired');
});
