/** @file What an application does with the operations that mechanisms declare. */
import { verifyKeyProof } from '@hypersync/client';
import { expect } from 'vitest';
import { eventually, type Member } from '../../world/member.ts';
import type { Step } from './key-steps.ts';

async function post(member: Member, name: string, input: object = {}) {
  return (await member.rest('POST', `/v1/operations/${name}`, input)).output;
}

/** Waits until a member has the value, and returns the context of that read. */
function seen({ client }: Member, key: string, value: unknown): Promise<string> {
  return eventually(async () => {
    const object = await client.crdt.get(key);
    expect(object.value).toEqual(value);
    return object.context;
  });
}

/** Returns a point of the cluster's dimension whose coordinates are all equal. */
export async function pointAt(member: Member, coordinate: number): Promise<number[]> {
  const { config } = await member.rest('GET', '/v1/cluster/mechanism');
  return Array.from({ length: config.dimension }, () => coordinate);
}

export const OWN_STEPS: readonly Step[] = [
  {
    task: 'counters, registers, sets and maps',
    operations: [
      'object.get',
      'object.repair',
      'counter.add',
      'register.set',
      'set.add',
      'set.remove',
      'map.put',
      'map.remove',
    ],
    async run([a, b, c]) {
      await a.client.crdt.addToCounter('visits', 40);
      await post(b, 'counter.add', { key: 'visits', amount: 3 });
      await c.cli('call', 'counter.add', 'key=visits', 'amount=-1');
      await a.client.crdt.repair('visits', 'pn-counter');
      await seen(a, 'visits', 42);
      const { context } = await a.client.crdt.get('mode');
      for (const { id, client } of [a, b]) {
        await client.crdt.setRegister('mode', id, { type: 'mv-register', context });
        await client.crdt.addToSet('tags', id);
        await client.crdt.putField('robots', id, 'idle');
      }
      await c.client.crdt.removeFromSet('tags', 'n1', { context: await seen(c, 'tags', ['n1', 'n2']) });
      await c.client.crdt.removeField('robots', 'n2', { context: await seen(c, 'robots', { n1: 'idle', n2: 'idle' }) });
      await seen(a, 'tags', ['n2']);
      await seen(a, 'robots', { n1: 'idle' });
    },
  },
  {
    task: 'lists and text',
    operations: ['list.insert', 'list.delete', 'text.insert', 'text.delete'],
    async run([a, b, c]) {
      await a.client.crdt.insertText('note', 'Hello, world');
      const context = await seen(b, 'note', 'Hello, world');
      await post(a, 'text.insert', { key: 'note', index: 0, text: 'Oh! ' });
      await seen(c, 'note', 'Oh! Hello, world');
      await c.cli('call', 'text.delete', 'key=note', 'index=5', 'length=7', `context=${context}`);
      await seen(a, 'note', 'Oh! Hello');
      await a.client.crdt.insertValues('route', ['x', 'y']);
      await b.client.crdt.deleteValues('route', { index: 0, length: 1, context: await seen(b, 'route', ['x', 'y']) });
      await seen(a, 'route', ['y']);
    },
  },
  {
    task: 'siblings',
    operations: ['siblings.get', 'siblings.put', 'siblings.delete'],
    async run([a, b, c]) {
      const read = (member: Member, key: string, expected: string[]) =>
        eventually(async () => {
          const { values, context } = await post(member, 'siblings.get', { key });
          expect(values.toSorted()).toEqual(expected);
          return context as string;
        });
      for (const key of ['cart', 'order']) {
        await a.client.siblings.put(key, 'milk');
        await post(b, 'siblings.put', { key, value: 'eggs' });
      }
      await c.cli(
        'call',
        'siblings.put',
        'key=order',
        'value=both',
        `context=${await read(c, 'order', ['eggs', 'milk'])}`,
      );
      expect(await a.client.siblings.delete('order', await read(a, 'order', ['both']))).toBe(true);
      await read(b, 'order', []);
      await read(a, 'cart', ['eggs', 'milk']);
    },
  },
  {
    task: 'roots and proofs',
    operations: ['tree.root', 'tree.prove', 'tree.absence'],
    async run([a, b, c]) {
      const before = await a.client.tree.root();
      await a.client.kv.put('apple', 'red');
      await eventually(async () => {
        const { proof } = await post(b, 'tree.prove', { key: 'apple' });
        const absence = await a.client.tree.absence('pear');
        const { root } = (await c.cli('call', 'tree.root')).output;
        expect(verifyKeyProof(root, 'apple', proof).kind).toBe('present');
        expect(verifyKeyProof(root, 'pear', absence.proof).kind).toBe('absent');
        expect(verifyKeyProof(before, 'apple', proof).kind).toBe('invalid');
      });
    },
  },
  {
    task: 'members and events',
    operations: ['members.list', 'events.publish', 'events.read'],
    async run([a, b, c]) {
      const members = await a.client.gossip.members();
      expect(members.map(({ id }) => id)).toEqual(['n1', 'n2', 'n3']);
      await a.client.gossip.publish('first');
      const { cursor } = await eventually(async () => {
        const page = await post(b, 'events.read');
        expect(page).toMatchObject({ events: [{ origin: 'n1', value: 'first' }], gaps: [] });
        return page;
      });
      await b.cli('call', 'events.publish', 'value=second');
      const resumed = await post(c, 'events.read', { cursor, waitMs: 60_000 });
      expect(resumed).toMatchObject({ events: [{ origin: 'n2', value: 'second' }], gaps: [] });
    },
  },
  {
    task: 'readings and their result',
    operations: ['reading.submit', 'result.get'],
    async run([a, b, c]) {
      expect(await a.client.agreement.result()).toMatchObject({ status: 'waiting', required: 3 });
      await a.client.agreement.submit(await pointAt(a, 0.21));
      await post(b, 'reading.submit', { value: await pointAt(b, 0.22) });
      const waiting = { status: 'waiting', value: null, missing: ['n3', 'n4'] };
      await eventually(async () => expect(await post(a, 'result.get')).toMatchObject(waiting));
      await c.cli('call', 'reading.submit', `value=${JSON.stringify(await pointAt(c, 0.23))}`);
      await eventually(async () => {
        const { value, contributors } = await a.client.agreement.result();
        expect(contributors).toEqual(['n1', 'n2', 'n3']);
        // A point on the sphere has a third coordinate.
        for (const coordinate of value!.slice(0, 2)) expect(Math.abs(coordinate - 0.22)).toBeLessThan(0.011);
      });
    },
  },
];
