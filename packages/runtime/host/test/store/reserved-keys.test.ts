// @module-tag slow
import { seededRandom } from '@hypersync/base';
import {
  COMPARISON_OPERATORS,
  prefixRange,
  RESERVED_KEYS,
  type Comparison,
  type KeyRange,
  type KeyRequest,
} from '@hypersync/kv-model';
import { expect, it } from 'vitest';
import { startBackup } from '../../src/service/backup.ts';
import { inWorld } from '../../../../../test/world/world.ts';

const bytes = (text: string) => new Uint8Array(Buffer.from(text));
const put = (key: string) => ({ type: 'put', key: bytes(key), value: bytes('v') }) as const;
const sequence = (success: readonly KeyRequest[]): KeyRequest => ({ type: 'txn', compare: [], success, failure: [] });

const RESERVED = ['hypersync/personal/', 'hypersync/personal/a/1', 'hypersync/personal/b/1'];
const KEYS = ['a', 'h', 'hypersync/own', 'hypersync/personal', 'hypersync/personal0', 'hypersync/q', 'z'];
const ALL = prefixRange(bytes(''));
const RANGES: readonly KeyRange[] = [
  ALL,
  prefixRange(bytes('h')),
  prefixRange(bytes('hypersync/personal')),
  { key: bytes('a'), end: bytes('hypersync/personal/b') },
  { key: bytes('hypersync/personal/b'), end: bytes('') },
  prefixRange(bytes('z')),
];

/** Returns requests over ranges that overlap the reserved keys, each after a write of some of the other keys. */
function workload(): KeyRequest[] {
  const random = seededRandom(7);
  const pick = <T>(items: readonly T[]): T => items[random.bytes(1)[0]! % items.length]!;
  const some = <T>(make: () => T): T[] => Array.from({ length: pick([0, 1, 1, 2]) }, make);
  const limit = () => pick([undefined, 1, 2, 3, 10]);
  const comparison = (): Comparison => {
    const target = pick([
      { target: 'value', operand: bytes('v') },
      { target: 'version', operand: pick([0, 1]) },
    ] as const);
    return { ...pick(RANGES), operator: pick(COMPARISON_OPERATORS), ...target };
  };
  const range = (): KeyRequest => ({ type: 'range', ...pick(RANGES), limit: limit(), keysOnly: pick([true, false]) });
  const remove = (): KeyRequest => ({ type: 'delete', ...pick(RANGES), limit: limit(), previous: true, all: true });
  const flat = (): KeyRequest => ({ type: 'txn', compare: [comparison()], success: [range()], failure: [remove()] });
  const counted = (): KeyRequest => ({ type: 'range', ...pick(RANGES), limit: limit(), count: true });
  const branching = (): KeyRequest => ({
    type: 'txn',
    compare: some(comparison),
    success: [remove(), range()],
    failure: [],
  });
  return Array.from({ length: 150 }, () => [
    sequence(KEYS.filter(() => pick([true, false, false, false])).map(put)),
    pick([counted, remove, flat, branching, () => sequence([flat()])])(),
  ]).flat();
}

/** Runs the workload, and returns everything that a client sees of it. */
async function observe(hasReserved: boolean) {
  const seen = { responses: [] as unknown[], changes: [] as unknown[], reserved: 0, backup: '' };
  await inWorld({ nodes: ['n1'], mechanisms: ['raft'] }, async (world) => {
    const node = world.node('n1');
    const { store } = node;
    const live = store.watch(ALL);
    await live.next();
    await store.execute(sequence(RESERVED.map(put)));
    await store.execute(sequence([put('a'), ...(hasReserved ? [] : [{ type: 'delete', ...RESERVED_KEYS } as const])]));
    for (const request of workload()) seen.responses.push(await store.execute(request));
    const { revision } = await store.execute(put('end'));
    for (const watch of [live, store.watch({ ...ALL, revision: 1 })]) {
      for await (const batch of watch) {
        seen.changes.push(...batch.changes);
        if (batch.revision === revision) break;
      }
    }
    seen.reserved = (await store.execute({ type: 'range', ...RESERVED_KEYS })).entries.length;
    for await (const text of (await startBackup(node, 'now')).text) seen.backup += text;
  });
  return seen;
}

it('answers ranges, deletes, comparisons and watches as if the reserved keys did not exist, and backs them up', async () => {
  const expected = await observe(false);
  const { responses, changes, reserved, backup } = await observe(true);
  expect(responses).toEqual(expected.responses);
  expect(changes).toEqual(expected.changes);
  expect(reserved).toBe(RESERVED.length);
  for (const key of RESERVED) expect(backup).toContain(`"key":"${key}"`);
});
