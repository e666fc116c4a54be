import { fromUtf8 } from '@hypersync/base';
import { SnapshotReader } from '@hypersync/state';
import type { World } from '../../../../../../test/world/world.ts';

/** What an application reads under each key. Several values are sorted. */
export type Contents = Record<string, string[]>;

export const TYPED: Contents = { visits: ['42'], note: ['hello'], tags: ['["red"]'] };
const MUTATIONS = { visits: '\x01\x01\x00\x2a', note: '\x07\x01\x00\x05hello', tags: '\x04\x01\x03red' };

export async function writeTyped(world: World) {
  for (const [key, mutation] of Object.entries(MUTATIONS))
    await world.node('a').propose({ kind: 'mutate', key, value: Buffer.from(mutation) });
}

/** Writes "milk" and "eggs" to the key "cart" at two members that cannot see each other. */
export async function writeSiblings(world: World) {
  const hasTypes = world.node('a').descriptor.operations.includes('mutate');
  const write = (id: string, value: string) =>
    world
      .node(id)
      .propose(
        hasTypes ? { kind: 'mutate', key: 'cart', value: Buffer.from(`\x03\x01\x04${value}`) } : { key: 'cart', value },
      );
  await Promise.all([write('a', 'milk'), write('b', 'eggs')]);
}

export async function read(world: World, id: string, key: string) {
  const { values } = await world.node(id).read(key, { timeoutMs: 60_000 });
  return values.map((value) => fromUtf8(value)).sort();
}

/** Returns the contents of the backup that a member saved when the first epoch ended. */
export function savedAt(world: World, id: string, epoch = 1): Contents {
  const lines = world.droppedAt(id).get(epoch);
  if (lines === undefined) return {};
  const reader = new SnapshotReader('backup');
  const entries = lines.flatMap((line) => reader.read(line.trimEnd()) ?? []);
  reader.end();
  return Object.fromEntries(entries.map(({ key, values }) => [key, values.map((value) => fromUtf8(value)).sort()]));
}
