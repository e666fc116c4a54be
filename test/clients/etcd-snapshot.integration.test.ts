import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { bytes, TestClient } from '../../packages/runtime/etcd-api/test/client.ts';
import { NodeHost } from '../e2e/harness/nodes.ts';
import { run } from '../e2e/harness/vendor.ts';
import { configureHyperSync, startEtcd } from './etcd/servers.ts';
import { startInProcess, type NodesInProcess } from './nodes-in-process.ts';

const PATIENT = { ETCDCTL_DIAL_TIMEOUT: '30s', ETCDCTL_COMMAND_TIMEOUT: '30s' };
const ALL = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
/** Enough for two levels of branch pages, in etcd's file and in ours. */
const TRANSACTIONS = 40;
const PUTS = 100;

async function etcdctl(...words: string[]): Promise<string> {
  const { code, stdout, stderr } = await run('etcdctl', words, PATIENT);
  expect(code, stderr).toBe(0);
  return stdout;
}

/** Returns the revision of a server, and the rest of its state as text. */
async function stateOf(server: readonly string[]): Promise<{ revision: number; content: string[] }> {
  const fields = await etcdctl(...server, 'get', '', '--prefix', '--keys-only', '--write-out=fields');
  const leases = (await etcdctl(...server, 'lease', 'list')).split('\n').slice(1, -1).sort();
  const ttls = await Promise.all(leases.map((id) => etcdctl(...server, 'lease', 'timetolive', id)));
  const values = await etcdctl(...server, 'get', 'large', '--hex');
  const keys = fields.split('\n').filter((line) => /^"(Key|CreateRevision|ModRevision|Version|Lease)"/.test(line));
  const content = [...keys, ...ttls.map((line) => line.split(',')[0]!), values];
  return { revision: Number(/"Revision" : (\d+)/.exec(fields)?.[1]), content };
}

/** Leaves history, deletions, overflow pages, keys that share a revision, and a lease without keys. */
async function fill(address: string): Promise<void> {
  using client = new TestClient(address);
  const { id: lease } = await client.grant({ ttl: 900n });
  await client.grant({ id: 7n, ttl: 700n });
  for (let round = 0; round < TRANSACTIONS; round++) {
    const success = Array.from({ length: PUTS }, (_, index) => {
      const value = { key: bytes(`k/${index}/${round}`), value: randomBytes(1100), lease: index === 0 ? lease : 0n };
      return { request: { case: 'requestPut', value } } as const;
    });
    await client.txn({ success });
  }
  for (const size of [10, 60_000]) await client.put({ key: bytes('large'), value: randomBytes(size) });
  await client.put({ key: Buffer.of(0xff, 0) });
  await etcdctl(`--endpoints=${address}`, 'del', '--prefix', 'k/5/');
  await client.compact({ revision: 20n });
  await etcdctl(`--endpoints=${address}`, 'user', 'add', 'shop:password');
}

describe('snapshots between the real etcd and HyperSync', () => {
  let host: NodeHost;
  let node: NodesInProcess;
  let ours: string[];
  let configuration: string;
  let original: Awaited<ReturnType<typeof stateOf>>;
  const file = (name: string): string => join(host.folder, name);
  const restore = (name: string, ...flags: string[]) =>
    node.hypersync('snapshot', 'restore', '--exact', file(name), '--config', configuration, ...flags);

  beforeAll(async () => {
    host = await NodeHost.create();
    const { configurations, addresses, tls } = await configureHyperSync(host, ['n1']);
    node = await startInProcess(host, configurations);
    const etcd = await startEtcd(host.folder);
    ours = [`--endpoints=https://${addresses[0]}`, `--cacert=${tls.ca}`, `--cert=${tls.cert}`, `--key=${tls.key}`];
    configuration = file('cluster/n1/node.yaml');
    try {
      await fill(etcd.address);
      original = await stateOf([`--endpoints=${etcd.address}`]);
      await etcdctl(`--endpoints=${etcd.address}`, 'snapshot', 'save', file('etcd.db'));
    } finally {
      await etcd.stop();
    }
  });
  afterAll(async () => {
    await node?.stop();
    await host?.remove();
  });

  /** Starts etcd from a snapshot of HyperSync. */
  async function moveOut(name: string): Promise<string> {
    await etcdctl(...ours, 'snapshot', 'save', file(`${name}.db`));
    await etcdctl('snapshot', 'status', file(`${name}.db`));
    await etcdctl('snapshot', 'restore', file(`${name}.db`), `--data-dir=${file(`${name}/etcd`)}`);
    const { address, stop } = await startEtcd(file(name));
    onTestFinished(async () => {
      await stop();
    });
    return address;
  }

  it('etcd starts from the snapshot of an empty store', async () => {
    expect(await etcdctl(`--endpoints=${await moveOut('empty')}`, 'put', 'a', '1')).toBe('OK\n');
  });

  it.each([
    ['a snapshot', 'etcd.db', true],
    ['the database of a stopped member', 'etcd/member/snap/db', false],
  ])('HyperSync restores %s with its revisions and leases', async (_case, name, checksum) => {
    const etcd = { checksum, leases: 2, leftOut: { history: 81, users: 1, members: 1, buckets: [] } };
    // A copy of the database may lack the member's latest writes, so it needs consent.
    if (!checksum) await expect(restore(name)).rejects.toThrow('--allow-weaker');
    const consent = checksum ? [] : ['--allow-weaker'];
    expect(await restore(name, ...consent)).toMatchObject({ revision: original.revision, etcd });
    const { revision, content } = await stateOf(ours);
    expect([revision > original.revision, content]).toEqual([true, original.content]);
  });

  it('etcd continues from our snapshot, and its database stays consistent while it shrinks', async () => {
    const address = await moveOut('back');
    const server = `--endpoints=${address}`;
    const saved = await stateOf(ours);
    expect(await stateOf([server])).toEqual(saved);
    using client = new TestClient(address);
    await expect(client.range({ ...ALL, revision: BigInt(saved.revision - 1) })).rejects.toThrow('compacted');
    await etcdctl(server, 'del', '--prefix', 'k/');
    await etcdctl(server, 'compact', '--physical', String(saved.revision + 1));
    await etcdctl(server, 'snapshot', 'save', file('shrunk.db'));
    await etcdctl('snapshot', 'status', file('shrunk.db'));
    expect(await restore('shrunk.db')).toMatchObject({ entries: 2, revision: saved.revision + 1 });
  });

  it('HyperSync restores its own export', async () => {
    await restore('back.db');
    expect((await stateOf(ours)).content).toEqual(original.content);
  });
});
