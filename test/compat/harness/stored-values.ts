/** @file Compares all that a member returns with what a release has stored. */
import type { Client } from '@hypersync/client';
import { expect } from 'vitest';
import type { Run } from '../../e2e/harness/vendor.ts';
import * as content from '../content.ts';

/** Returns the values of all events that a subscriber gets. */
export async function eventsOf(client: Client): Promise<readonly string[]> {
  const events: string[] = [];
  for (let after = {}; ;) {
    const page = (await client.call('events.read', after)) as Run['json'];
    expect(page.gaps).toEqual([]);
    if (page.events.length === 0) return events;
    events.push(...page.events.map(({ value }: Run['json']) => value));
    after = { cursor: page.cursor };
  }
}

/** Returns all keys with their values, except those in `without`. */
export async function entriesOf(client: Client, without: readonly string[] = []): Promise<content.Entries> {
  const { entries } = await client.kv.list({ prefix: '' });
  const listed = entries.filter(({ key }) => !without.includes(key.text()));
  return new Map(listed.map(({ key, value }) => [key.text(), value.text()]));
}

/** Checks the typed values or the siblings of a mechanism that has them, and returns their keys. */
export async function expectTypedValues(client: Client, mechanism: string): Promise<readonly string[]> {
  if (mechanism === 'vector-clock') {
    const { key, values } = content.SIBLINGS;
    expect((await client.siblings.get(key)).values.map((value) => value.text()).sort()).toEqual(values);
    return [key];
  }
  const objects = Object.entries(mechanism === 'crdt' ? content.CRDT_OBJECTS : {});
  for (const [key, object] of objects) expect(await client.crdt.get(key), key).toMatchObject(object);
  return objects.map(([key]) => key);
}
