import { readFileSync } from 'node:fs';
import { connect, type Client } from '@hypersync/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { HostCluster } from '../chaos/cluster.ts';
import { checkHistory } from '../chaos/check-history.ts';
import { Load, SPARING } from '../chaos/load.ts';
import { openLan } from '../chaos/network/open-lan.ts';
import { Vendor } from './harness/vendor.ts';
import { versionsOf } from './harness/versions.ts';

const PBFT = versionsOf('pbft');
const THREE = ['a', 'b', 'c'];
const FOUR = [...THREE, 'd'];
const MECHANISMS = ['pbft', 'raft'];

const report: string[] = [];
const clients: Client[] = [];
let vendor: Vendor;
let cluster: HostCluster;
let license: string;
let load: Load;

beforeAll(async () => {
  vendor = await Vendor.create();
  await vendor.publishAdvancedWith(MECHANISMS);
  // Built now, published later: then no client has to go on writing meanwhile.
  [license] = await Promise.all([vendor.license('Advanced'), vendor.publish('build', 'pbft', '--version', PBFT.next)]);
  cluster = new HostCluster(vendor, openLan());
  await cluster.add(...THREE);
  report.push(`three hosts ${cluster.lan.kind}`);
});
afterAll(async () => {
  const stopped = load?.stop();
  for (const client of clients) client.close();
  await stopped;
  await cluster?.remove();
  await vendor?.close();
});

/** Does something, demands that writes go on after it, and tells how long none was acknowledged. */
async function survive(what: string, act: () => unknown): Promise<void> {
  const start = performance.now();
  await act();
  await load.progress(30, 30_000);
  report.push(`${what}: longest time without an acknowledged write ${Math.round(load.gapSince(start))} ms`);
}

async function install(host: string): Promise<void> {
  const { json } = await cluster.install(host, '--tier', 'Advanced', '--license', license);
  expect(json).toMatchObject({ tier: 'advanced', generation: 1, selfTest: { ok: true } });
}

/** As each of them says of itself. */
async function allRun(hosts: readonly string[], what: object): Promise<void> {
  for (const host of hosts) await expect.poll(() => cluster.report(host), { timeout: 30_000 }).toMatchObject(what);
}

/** One story: each part goes on where the last one ended, and from the third on clients write and read all the time. */
describe('three hosts', () => {
  it('install with hyper-install, each over its own network', async () => {
    await Promise.all(THREE.map(install));
  });

  it('run hypersync serve with mutual TLS, and refuse a client without a certificate', async () => {
    await cluster.configure('raft');
    await Promise.all(THREE.map((host) => cluster.serve(host)));
    await allRun(THREE, { epoch: 1, mechanism: { id: 'raft' }, members: THREE.map((id) => ({ id })) });
    const ca = readFileSync(cluster.fileOf('a', 'ca.crt'), 'utf8');
    const unauthenticated = connect({ addresses: [cluster.lan.addressOf('a', 'clients')], credentials: { ca } });
    clients.push(unauthenticated);
    await expect(unauthenticated.status()).rejects.toMatchObject({ code: 'HS-2210' });
  });

  it('accept writes through the client', async () => {
    const writers = THREE.map((host) => cluster.client(host));
    clients.push(...writers);
    load = new Load(writers, SPARING);
    await load.progress(20, 30_000);
  });

  it('keep committing while the leader is partitioned, which acknowledges no write meanwhile', async () => {
    const { lan } = cluster;
    const leader = await cluster.leading('a');
    const ways = THREE.filter((other) => other !== leader).flatMap((other) => [
      [leader, other] as const,
      [other, leader] as const,
    ]);
    for (const way of ways) lan.silence(...way);
    let isAcknowledged = false;
    const written = cluster.writeAt(leader).then(() => (isAcknowledged = true));
    await survive(`${leader} partitioned`, () => cluster.report(leader));
    expect(isAcknowledged).toBe(false);
    for (const way of ways) lan.unsilence(...way);
    await written;
  });

  it('add a fourth member, since pbft needs four', async () => {
    await cluster.add('d');
    await install('d');
    await cluster.configure('raft', ['d']);
    await cluster.serve('d');
    await survive('d joins', () => cluster.letIn('d', 'a'));
    await allRun(FOUR, { epoch: 2, members: FOUR.map((id) => ({ id })) });
  });

  it('migrate from raft to pbft under load', async () => {
    await survive('raft to pbft', () => cluster.command('a', 'migrate', 'start', '--to', 'pbft'));
    await allRun(FOUR, { epoch: 3, mechanism: { id: 'pbft', version: PBFT.current } });
  });

  /** The installer changes the disk; the node runs that from its next start on. */
  async function change(hosts: readonly string[], command: string, version: string): Promise<void> {
    await Promise.all(hosts.map((host) => cluster.install(host, command)));
    for (const host of hosts) {
      await survive(`${host}: ${command}`, () => cluster.restart(host));
      await allRun([host], { mechanism: { id: 'pbft', version } });
      await cluster.back(host);
    }
  }

  it('upgrade the running plugin, one host at a time', async () => {
    await vendor.publishAdvancedWith(MECHANISMS);
    // A backup and the primary; the other two go on with the old version beside them.
    await change(['d', 'a'], 'upgrade', PBFT.next);
    await allRun(['b', 'c'], { mechanism: { version: PBFT.current } });
  });

  it('roll back the plugin on one host, and migrate the cluster back to raft', async () => {
    await change(['d'], 'rollback', PBFT.current);
    const back = { mechanism: 'raft', allowWeaker: true };
    // Members of pbft may lie, so the word of one is not enough.
    await survive('pbft to raft', () => Promise.all(['b', 'c'].map((host) => cluster.migrate(host, back))));
    await allRun(FOUR, { epoch: 4, mechanism: { id: 'raft' } });
  });

  it('produce a linearizable history, and lose no acknowledged write', async ({ annotate }) => {
    await load.stop();
    clients.push(cluster.client('d'));
    await load.readAll(clients.at(-1)!);
    const unknown = load.lines.filter((line) => line.info === true).length;
    report.push(`${load.lines.length} operations, ${unknown} of unknown outcome: ${checkHistory(load)}`);
    await annotate(report.join('\n'));
  });
});
