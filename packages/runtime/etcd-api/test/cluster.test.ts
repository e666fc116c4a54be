// @module-tag slow
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { status } from '@grpc/grpc-js';
import type { DecisionPoint } from '@hypersync/access';
import { sha256Hex } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';
import type { Node } from '@hypersync/host';
import { issueCertificates, type ClientToken } from '@hypersync/network';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { startRunning, type Running } from '../../api/test/running.ts';
import { idOf } from '../src/backend.ts';
import { advertisedAddressOf, isCertifiedFor } from '../src/cluster/advertised-address.ts';
import * as etcd from '../src/generated/rpc_pb.ts';
import { openEtcdApi, type EtcdApiOptions } from '../src/index.ts';
import { bytes, TestClient, under } from './client.ts';

const { NOSPACE, CORRUPT } = etcd.AlarmType;
const { ACTIVATE, DEACTIVATE } = etcd.AlarmRequest_AlarmAction;
const MAINTENANCE = '/etcdserverpb.Maintenance';

let running: Running;
beforeAll(async () => void (running = await startRunning({ node: () => ({ store: { quotaBytes: 300_000 } }) })));
afterAll(() => running[Symbol.asyncDispose]());

async function open(node: Node, options: Partial<EtcdApiOptions> = {}, metadata: Record<string, string> = {}) {
  const api = await openEtcdApi({ node, listen: '127.0.0.1:0', insecure: true, tokens: null, ...options });
  const client = new TestClient(api.address, metadata);
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => (client[Symbol.dispose](), (closed ??= api.close({ drainMs: 0 })));
  onTestFinished(close);
  const list = client.method(
    '/etcdserverpb.Cluster/MemberList',
    etcd.EmptyRequestSchema,
    etcd.MemberListResponseSchema,
  );
  const alarm = client.method(`${MAINTENANCE}/Alarm`, etcd.AlarmRequestSchema, etcd.AlarmResponseSchema);
  const url = `http://${api.address}`;
  return {
    client,
    url,
    close,
    list,
    alarm,
    urls: async () => (await list({})).members.map(({ clientUrls }) => clientUrls.join()),
    alarms: async () => (await alarm({})).alarms.map((one) => [one.memberId, one.alarm]),
    hashKv: client.method(`${MAINTENANCE}/HashKV`, etcd.HashKVRequestSchema, etcd.HashKVResponseSchema),
    probe: async (path: string) => {
      const response = await fetch(url + path);
      return `${response.status} ${await response.text()}`;
    },
  };
}

type Member = Awaited<ReturnType<typeof open>>;

const openAll = ({ nodes }: Running = running) =>
  Promise.all(nodes.map((node) => open(node))) as Promise<[Member, Member, Member]>;

it('reports a size above zero while the store is loading, because etcdctl divides by it', async () => {
  const [node] = running.nodes;
  const { client } = await open(node!);
  const loading = vi.spyOn(node!.store, 'status', 'get').mockReturnValue(null);
  onTestFinished(() => loading.mockRestore());
  const ask = client.method(`${MAINTENANCE}/Status`, etcd.EmptyRequestSchema, etcd.StatusResponseSchema);
  expect(await ask({})).toMatchObject({ dbSize: 1n, dbSizeInUse: 0n });
});

describe('MemberList', () => {
  it("has every member's client and peer URL at every member, and follows a change of address", async () => {
    const members = await openAll();
    const urls = members.map(({ url }) => url);
    for (const member of members) await expect.poll(member.urls).toEqual(urls);
    const peerUrls = async ({ list }: Member) => (await list({})).members.flatMap((member) => member.peerUrls);
    expect(await peerUrls(members[0])).toEqual(urls.map(() => expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+$/)));
    expect(await peerUrls(members[1])).toEqual(await peerUrls(members[0]));
    await members[2].close();
    await open(running.nodes[2]!, { advertisedAddress: 'n3.example:2379' });
    await expect.poll(members[0].urls).toEqual([urls[0], urls[1], 'http://n3.example:2379']);
  });

  it("refuses a member's word about a reachable member, and an address that is not a host and a port", async () => {
    const [first, second] = [await open(running.nodes[0]!), await open(running.nodes[1]!)];
    await expect.poll(first.urls).toEqual([first.url, second.url, '']);
    await second.close();
    const tell = (id: string, address: string) => {
      const records = [{ id, address, generation: Number.MAX_SAFE_INTEGER }];
      return running.nodes[2]!.peerCalls.call(
        'n1',
        'etcd members',
        shape.encode({ records, alarms: [], disarm: false }),
      );
    };
    await Promise.all([tell('n1', 'a.example:1'), tell('n2', 'a.example:1'), tell('n3', 'a.example:1/path')]);
    expect(await first.urls()).toEqual([first.url, second.url, '']);
  });

  it('is refused by a member that has been removed', async () => {
    await using cluster = await startRunning();
    const [n1, , n3] = cluster.nodes as [Node, Node, Node];
    const removed = await open(n3);
    await n1.migration.start({ mechanism: 'raft', members: n1.epoch.members.slice(0, 2) });
    await expect.poll(() => n3.ended).not.toBeNull();
    await expect(removed.list({})).rejects.toThrow('HS-2052');
  });

  it('keeps the URL of a member that is down, passes it on, and forgets it when the member is removed', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'hypersync-members-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const membersFile = join(folder, 'members');
    await using cluster = await startRunning();
    const [n1, n2, n3] = cluster.nodes as [Node, Node, Node];
    const [before, third] = [await open(n1, { membersFile }), await open(n3)];
    await expect.poll(before.urls).toEqual([before.url, '', third.url]);
    await Promise.all([third.close(), before.close()]);
    await n3.stop();
    const first = await open(n1, { membersFile });
    expect(await first.urls()).toEqual([first.url, '', third.url]);
    const second = await open(n2);
    await expect.poll(second.urls).toEqual([first.url, second.url, third.url]);

    const stored = readFileSync(membersFile, 'utf8');
    await n1.migration.start({ mechanism: 'raft', members: n1.epoch.members.slice(0, 2) });
    await expect.poll(first.urls).toEqual([first.url, second.url]);
    expect(readFileSync(membersFile, 'utf8')).not.toContain('n3');

    writeFileSync(membersFile, stored.replaceAll('127.0.0.1', '127.0.0.9'));
    const damaged = await open(running.nodes[0]!, { membersFile });
    expect(await damaged.urls()).toEqual([damaged.url, '', '']);
  });
});

describe('the advertised address', () => {
  const issued = issueCertificates({ nodes: [{ id: 'n1', hosts: ['hs-0', 'hs-0.hs-peers.ours.svc', '10.0.0.1'] }] });
  const credentials = { ...issued.nodes.get('n1')!, ca: issued.authority.certificate };

  it.each([
    ['the setting', '[::]:2379', { advertisedAddress: 'nat.example:12379' }, 'nat.example:12379'],
    ['the bound host', '10.0.0.2:2379', { peerAddress: '10.0.0.1:7000' }, '10.0.0.2:2379'],
    ["the peers' host for a wildcard", '0.0.0.0:2379', { peerAddress: '10.0.0.1:7000' }, '10.0.0.1:2379'],
    ["the certificate's longest name without that", '[::]:2379', {}, 'hs-0.hs-peers.ours.svc:2379'],
  ])('is %s', (_, bound, sources, expected) => {
    expect(advertisedAddressOf(bound, { ...sources, credentials })).toBe(expected);
  });

  it('is checked against the names in the certificate', () => {
    const addresses = ['hs-0:1', '10.0.0.1:1', 'hs-1:1', '10.0.0.2:1'];
    expect(addresses.map((address) => isCertifiedFor(address, credentials))).toEqual([true, true, false, false]);
  });
});

describe('alarms', () => {
  const LARGE = new Uint8Array(200_000);

  it('report NOSPACE everywhere after a refusal through any API, until it is disarmed or space is freed', async () => {
    const [first, second, third] = await openAll();
    await first.client.put({ key: bytes('full/a'), value: LARGE });
    await third.client.range({ key: bytes('full/a') });
    expect(await second.alarms()).toEqual([]);
    await expect(running.nodes[0]!.propose({ key: 'full/b', value: LARGE })).rejects.toThrow('quota');
    await expect.poll(second.alarms).toEqual([[idOf('n1'), NOSPACE]]);
    expect((await second.client.status({})).errors).toEqual([`memberID:${idOf('n1')} alarm:NOSPACE `]);
    expect(await third.probe('/health')).toBe('503 {"health":"false","reason":"ALARM NOSPACE"}');
    expect(await third.probe('/health?exclude=NOSPACE')).toBe('200 {"health":"true","reason":""}');

    const disarmed = await second.alarm({ action: DEACTIVATE, memberId: idOf('n1'), alarm: NOSPACE });
    expect(disarmed.alarms).toHaveLength(1);
    expect(await first.alarms()).toEqual([]);

    await expect(third.client.put({ key: bytes('full/b'), value: LARGE })).rejects.toThrow('database space exceeded');
    await expect.poll(first.alarms).toEqual([[idOf('n3'), NOSPACE]]);
    await running.nodes[2]!.store.execute({ type: 'delete', key: bytes('full/a') });
    await expect.poll(first.alarms).toEqual([]);
  });

  it('do not report NOSPACE for a write that is larger than a mostly empty store, and end with any deletion', async () => {
    const [{ client, alarms }] = await openAll();
    const refuse = (size: number) =>
      expect(client.put({ key: bytes('full/b'), value: new Uint8Array(size) })).rejects.toThrow('space exceeded');
    await refuse(400_000);
    expect(await alarms()).toEqual([]);
    await client.put({ key: bytes('full/a'), value: LARGE });
    await refuse(LARGE.length);
    await client.put({ key: bytes('full/c') });
    expect(await alarms()).toEqual([[idOf('n1'), NOSPACE]]);
    await running.nodes[0]!.store.execute({ type: 'delete', key: bytes('full/c') });
    await expect.poll(alarms).toEqual([]);
    await running.nodes[0]!.store.execute({ type: 'delete', key: bytes('full/a') });
  });

  it('report CORRUPT for a member with open findings, which alone is unhealthy and cannot be disarmed', async () => {
    const [first, second] = await openAll();
    const { integrity } = running.nodes[1]!;
    const damage = [{ kind: 'divergence', file: null, problem: 'It differs.' }] as const;
    const report = { ...integrity.report, damage };
    const spy = vi.spyOn(integrity, 'report', 'get').mockReturnValue(report);
    onTestFinished(() => spy.mockRestore());
    await expect.poll(first.alarms).toEqual([[idOf('n2'), CORRUPT]]);
    expect((await first.alarm({ alarm: NOSPACE })).alarms).toEqual([]);
    expect(await first.probe('/health')).toMatch(/^200/);
    expect(await second.probe('/health')).toBe('503 {"health":"false","reason":"ALARM CORRUPT"}');
    expect(await second.probe('/readyz')).toMatch(/^503 \[-\]data_corruption failed: alarm activated: CORRUPT\n/);
    expect(await second.probe('/readyz?exclude=data_corruption')).toBe('200 ok\n');
    const disarm = first.alarm({ action: DEACTIVATE, memberId: idOf('n2'), alarm: CORRUPT });
    await expect(disarm).rejects.toThrow('repaired or replaced');
    spy.mockRestore();
    await expect.poll(first.alarms).toEqual([]);
  });

  it('cannot be raised by hand, and only an admin disarms them', async () => {
    const tokens: ClientToken[] = [{ name: 'app', role: 'write', sha256: sha256Hex(bytes('secret')) }];
    const writer = await open(running.nodes[0]!, { tokens }, { token: 'secret' });
    expect(await writer.alarms()).toEqual([]);
    await expect(writer.alarm({ action: DEACTIVATE })).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
    const admin = await open(running.nodes[1]!);
    await expect(admin.alarm({ action: ACTIVATE, alarm: NOSPACE })).rejects.toThrow('cannot be raised');
  });
});

describe('HashKV', () => {
  it('is equal on all members for a revision, depends on every page, and has the errors of etcd', async () => {
    const members = await openAll();
    const [{ client, hashKv }] = members;
    for (let first = 0; first < 1200; first += 100) {
      const puts = Array.from({ length: 100 }, (_, index) => ({ key: bytes(`hash/${first + index}`) }));
      await client.txn({ success: puts.map((value) => ({ request: { case: 'requestPut', value } })) });
    }
    const before = await hashKv({});
    expect(before).toMatchObject({ hashRevision: before.header!.revision, compactRevision: -1n });
    await client.put({ key: bytes('hash/last'), value: bytes('changed') });
    const after = await Promise.all(members.map((member) => member.hashKv({})));
    expect(new Set(after.map(({ hash }) => hash)).size).toBe(1);
    expect(after[0]!.hash).not.toBe(before.hash);
    const revision = before.hashRevision;
    for (const member of members) expect((await member.hashKv({ revision })).hash).toBe(before.hash);
    await expect(hashKv({ revision: revision + 2n })).rejects.toThrow('required revision is a future revision');
    await client.compact({ revision: revision + 1n });
    await expect(hashKv({ revision })).rejects.toThrow('required revision has been compacted');
    expect(await hashKv({})).toMatchObject({ hash: after[0]!.hash, compactRevision: revision + 1n });
  });

  it('is refused to a client that may not read every key', async () => {
    const denial = { message: 'It may not.' };
    const policy: DecisionPoint = {
      onChange: () => () => {},
      allows: (_, { action }) => action !== 'keys:read',
      decide: (_, permissions) => (permissions.some(({ action }) => action === 'keys:read') ? denial : null),
    };
    const { hashKv } = await open(running.nodes[0]!, { policy });
    await expect(hashKv({})).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
  });
});

describe('the reported version of etcd', () => {
  it('promises a deletion at the compaction revision to a watch that starts there', async () => {
    const { client } = await open(running.nodes[0]!);
    await client.put({ key: bytes('version/a') });
    const { revision } = await running.nodes[0]!.store.execute({ type: 'delete', key: bytes('version/a') });
    await client.put({ key: bytes('version/b') });
    await client.compact({ revision: BigInt(revision) });
    const watch = await client.watch({ ...under('version'), startRevision: BigInt(revision) });
    await expect.poll(watch.keys).toEqual(['version/a', 'version/b']);
  });
});
