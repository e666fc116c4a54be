import { fromUtf8, LIMITS, toUtf8 } from '@hypersync/base';
import type { StateEntry, TypedValue } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { ChangeQueue } from '../../src/mechanism-state/change-queue.ts';

const holding = (text: string): TypedValue[] => [{ value: toUtf8(text) }];
const texts = (entries: readonly StateEntry[]): string[] =>
  entries.map(({ values }) => values.map(({ value }) => fromUtf8(value)).join());

it('updates of a key are combined until it is read, and one that arrives during the read follows', async () => {
  const queue = new ChangeQueue();
  queue.push('k', null);
  queue.push('k', null);
  const taking = queue.take(async () => holding('2'));
  queue.push('k', null);
  expect(texts(await taking)).toEqual(['2']);
  expect(texts(await queue.take(async () => holding('3')))).toEqual(['3']);
  expect(queue.bytes).toBe(0);
});

it('a late read neither overtakes a write nor hides a delete', async () => {
  const queue = new ChangeQueue();
  queue.push('k', null);
  const taking = queue.take(async () => holding('new'));
  for (const values of [holding('old'), [], holding('new')]) queue.push('k', values);
  expect(texts(await taking)).toEqual(['old', '', 'new']);
});

it('a batch ends at the size of a response', async () => {
  const queue = new ChangeQueue();
  for (const key of 'abc') queue.push(key, [{ value: new Uint8Array(Math.floor(0.4 * LIMITS.rangeBytes)) }]);
  expect(await queue.take(async () => [])).toHaveLength(2);
});
