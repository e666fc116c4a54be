import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Members } from '../../../test/world/member.ts';
import { inServedCluster, type SimulatedMember } from '../../../test/world/served-cluster.ts';
import { changeSettings, readSettings } from '../src/coordination/configuration.ts';
import { discover, register } from '../src/coordination/discovery.ts';
import { nextInvoice } from '../src/coordination/lock.ts';

const inCluster = (scenario: (members: Members<SimulatedMember>) => Promise<void>) =>
  inServedCluster({ mechanisms: ['raft'] }, ({ members }) => scenario(members));

it('discovery follows the instances of a service, also after a compaction', () =>
  inCluster(async ([{ client }, other]) => {
    const first = await register(client, 'shop', 'a', '10.0.0.1:80');
    const found = discover(other.client, 'shop');
    expect((await found.next()).value).toEqual(['10.0.0.1:80']);
    await register(client, 'shop', 'b', '10.0.0.2:80');
    await client.kv.put('other', 1);
    await client.kv.compact((await client.kv.put('other', 2)).revision);
    expect((await found.next()).value).toEqual(['10.0.0.1:80', '10.0.0.2:80']);
    const next = found.next();
    await first.revoke();
    expect((await next).value).toEqual(['10.0.0.2:80']);
  }));

it('of two concurrent changes to the same settings, only the first succeeds', () =>
  inCluster(async ([{ client }]) => {
    const { revision } = await readSettings(client);
    expect(await changeSettings(client, { host: 'db1', port: '5432' }, revision)).toBe(true);
    expect(await changeSettings(client, { host: 'db2' }, revision)).toBe(false);
    expect((await readSettings(client)).settings).toEqual({ host: 'db1', port: '5432' });
  }));

it('concurrent processes get consecutive invoice numbers', () =>
  inCluster(async ([member]) => {
    const numbers = await Promise.all([1, 2, 3, 4].map(() => nextInvoice(member.connect())));
    expect(numbers.sort((a, b) => a - b)).toEqual([1, 2, 3, 4]);
  }));

it.each([
  ['leases', 'discovery'],
  ['transactions', 'configuration'],
  ['locks', 'lock'],
])('the guide to %s shows %s.ts', (page, name) => {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
  const source = read(`../src/coordination/${name}.ts`);
  expect(read(`../../docs/applications/${page}.md`)).toContain(source);
});
