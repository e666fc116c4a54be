import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { connect, type Client } from '@hypersync/client';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { HangingDisks, withoutHangingDisks } from '../../harness/hanging-disk.ts';
import { NodeHost } from '../harness/nodes.ts';
import { eventually } from '../../world/member.ts';
import { ProcessMember } from './cluster.ts';

const itWithDisks = it.skipIf(withoutHangingDisks() !== null);

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

/** Starts three members, and returns them with the leader first. One hung write exhausts a member's thread pool. */
async function startMembers(
  mechanism: string,
  disks: HangingDisks,
): Promise<[ProcessMember, ProcessMember, ProcessMember]> {
  const members = (await host.configure(mechanism, { mechanism })).map((path) => new ProcessMember(host, path));
  for (const member of members) {
    const address = `127.0.0.1:${await freePort()}`;
    member.edit((file) => file.setIn(['consensus', 'etcd_address'], address));
  }
  await Promise.all(members.map((one) => one.start({ ...disks.environmentOf(one.id), UV_THREADPOOL_SIZE: '1' })));
  for (const member of members) await member.untilConnected();
  const { leader } = await members[0]!.rest('GET', '/v1/cluster');
  return members.toSorted((a, b) => Number(b.id === leader) - Number(a.id === leader)) as [
    ProcessMember,
    ProcessMember,
    ProcessMember,
  ];
}

function credentialsOf({ configuration }: ProcessMember) {
  const pem = (file: string) => readFileSync(join(configuration, '../../clients/app', file), 'utf8');
  return { ca: pem('ca.crt'), certificate: pem('client.crt'), key: pem('client.key') };
}

/** Returns a client that is connected to the first member and knows the others. */
async function clientOf(members: readonly ProcessMember[]): Promise<Client> {
  const addresses = members.map(({ settings }) => settings.client_address as string);
  const client = connect({ addresses, credentials: credentialsOf(members[0]!), timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  await client.status();
  return client;
}

function askEtcd(member: ProcessMember, path: string, body?: object): Promise<IncomingMessage> {
  const { certificate: cert, ...tls } = credentialsOf(member);
  const options = { ...tls, cert, method: body === undefined ? 'GET' : 'POST' };
  return new Promise((resolve, reject) => {
    request(`https://${member.settings.etcd_address}${path}`, options, resolve)
      .on('error', reject)
      .end(JSON.stringify(body));
  });
}

async function untilTolerance(member: ProcessMember, mayStillFail: number): Promise<void> {
  await eventually(async () => expect(await member.rest('GET', '/v1/cluster')).toMatchObject({ mayStillFail }));
}

itWithDisks('a leader whose disk hangs says so, sends the clients of every protocol away, and recovers', async () => {
  using disks = new HangingDisks();
  const members = await startMembers('raft', disks);
  const [leader, other] = members;
  const writer = await clientOf(members);
  for (let i = 0; i < 20; i++) await writer.kv.put('warm', 'x');
  const keys = (await clientOf(members)).watchKeys({ key: Buffer.from('after') });
  await keys.next();
  const decisions = (await clientOf(members)).watch();
  const restWatch = await fetch(`${leader.served.first.api}/v1/watch?prefix=after`);
  expect(restWatch.status).toBe(200);
  const etcdWatch = await askEtcd(leader, '/v3/watch', { create_request: { key: btoa('after') } });

  const release = disks.hang(leader.id);
  while (!leader.served.log.some(({ kind }) => kind === 'stalled')) await writer.kv.put('during', 'x');
  await writer.propose('after', 'x');
  await untilTolerance(other, 0);
  expect((await keys.next()).value.changes).toHaveLength(1);
  for await (const event of decisions) if (event.type === 'decision' && event.key === 'after') break;
  expect(await restWatch.text()).not.toContain('after');
  expect(await text(etcdWatch)).toContain('server stopped');

  await expect(leader.rest('GET', '/readyz')).rejects.toThrow('its disk does not complete writes');
  await expect(leader.rest('PUT', '/v1/values/refused', { value: 'x' })).rejects.toMatchObject({ code: 'HS-2059' });
  await expect(leader.rest('GET', '/v1/values/after')).rejects.toMatchObject({ code: 'HS-2059' });
  expect((await askEtcd(leader, '/health')).resume().statusCode).toBe(503);
  expect((await leader.run('status')).stdout).toContain('is stalled');
  expect(await (await fetch(`${leader.served.first.api}/metrics`)).text()).toContain('\nhypersync_stalled 1');

  release();
  await leader.served.until('node.recovered');
  await untilTolerance(other, 1);
  await leader.client.kv.put('recovered', 'x');
});
