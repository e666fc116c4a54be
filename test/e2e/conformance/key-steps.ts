/** @file What an application does with keys. */
import { compare, op } from '@hypersync/client';
import { expect } from 'vitest';
import { eventually, type Member, type Members } from '../../world/member.ts';

export interface Step {
  /** Its name in the manual's table. */
  readonly task: string;
  /** The names under which `hypersync info` lists what the step uses. */
  readonly operations: readonly string[];
  /** Its first request fails if the mechanism lacks the operations. */
  run(members: Members): Promise<void>;
}

async function fill([a, ...others]: Members, prefix: string): Promise<string[]> {
  const keys = ['1', '2', '3', '4', '5'].map((name) => prefix + name);
  await Promise.all(keys.map((key) => a.client.kv.put(key, 'x')));
  for (const member of others) await eventually(async () => expect(await member.keys(prefix)).toEqual(keys));
  return keys;
}

export const KEY_STEPS: readonly Step[] = [
  {
    task: 'Get, put',
    operations: ['put', 'get'],
    async run([a, b, c]) {
      const bytes = Uint8Array.of(0, 255, 128);
      await a.client.kv.put('by/library', bytes);
      await b.rest('PUT', '/v1/values/by/rest', { value: 'größer' });
      await c.cli('propose', 'by/command', 'three');
      await eventually(async () => {
        expect((await a.client.kv.get('by/command'))?.value.text()).toBe('three');
        expect(await b.rest('GET', '/v1/values/by/library')).toMatchObject({ values: [{ base64: 'AP+A' }] });
        expect(await c.cli('read', 'by/rest')).toMatchObject({ values: ['größer'] });
      });
    },
  },
  {
    task: 'Paged list',
    operations: ['list'],
    async run(members) {
      const keys = await fill(members, 'page/');
      const [a, b, c] = members;
      const sizes: number[] = [];
      for await (const page of a.client.kv.pages({ prefix: 'page/' }, { pageSize: 2 })) sizes.push(page.entries.length);
      expect(sizes).toEqual([2, 2, 1]);
      const first = await b.rest('GET', '/v1/values?prefix=page/&limit=3');
      const second = await c.rest('GET', `/v1/values?prefix=page/&limit=3&cursor=${first.next}`);
      const entries = keys.map((key) => ({ key, value: 'x' }));
      expect([...first.entries, ...second.entries]).toMatchObject(entries);
      expect(second.next).toBeNull();
      expect(await c.cli('read', '--prefix', 'page/')).toMatchObject({ entries });
    },
  },
  {
    task: 'Delete',
    operations: ['delete'],
    async run(members) {
      await fill(members, 'old/');
      const [a, b, c] = members;
      expect(await a.client.kv.delete('old/1')).toMatchObject({ deleted: 1 });
      expect(await b.rest('DELETE', '/v1/values/old/2')).toMatchObject({ deleted: 1 });
      await eventually(async () => expect(await c.keys('old/')).toHaveLength(3));
      expect(await c.cli('delete', '--prefix', 'old/')).toMatchObject({ deleted: 3 });
      await eventually(async () => expect(await a.keys('old/')).toEqual([]));
      expect(await a.client.kv.delete('old/1')).toMatchObject({ deleted: 0 });
    },
  },
  {
    task: 'Watch',
    operations: ['watch'],
    async run([a, b]) {
      const watch = b.client.kv.watch({ prefix: 'door/' });
      const next = async (): Promise<string[]> => {
        const batch = await watch.next();
        if (batch.done === true) throw new Error('The watch has ended.');
        const changes = batch.value.changes.map(({ type, entry }) => `${type} ${entry.key.text()}`);
        return changes.length === 0 ? next() : changes;
      };
      await watch.next();
      await a.client.kv.put('window', 'open');
      await a.client.kv.put('door/1', 'open');
      expect(await next()).toEqual(['put door/1']);
      await a.client.kv.delete('door/1');
      expect(await next()).toEqual(['delete door/1']);
      await watch.return?.();
    },
  },
  {
    task: 'Transaction',
    operations: ['txn'],
    async run([a, b]) {
      const claim = ({ id, client }: Member) =>
        client.kv
          .txn()
          .if(compare.version('owner', '=', 0))
          .success(op.put('owner', id))
          .commit();
      expect(await claim(a)).toMatchObject({ succeeded: true });
      expect(await claim(b)).toMatchObject({ succeeded: false });
    },
  },
  {
    task: 'Lease, lock',
    operations: ['lease', 'lock'],
    async run([a, b]) {
      const lease = await a.client.leases.grant(600);
      await a.client.kv.put('leased', 'x', { lease });
      await lease.revoke();
      expect(await b.keys('leased')).toEqual([]);
      await a.client.kv.put('leased', 'x', { lease: await a.client.leases.grant(600) });
      const first = await a.client.lock('job');
      const waiting = b.client.lock('job');
      await first.release();
      const second = await waiting;
      expect(second.fencingToken).toBeGreaterThan(first.fencingToken);
      await second.release();
    },
  },
];
