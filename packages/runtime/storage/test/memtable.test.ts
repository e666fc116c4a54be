import type { StoreOp } from '@hypersync/interface';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Memtable } from '../src/wal/memtable.ts';
import { WriteGroupBuilder } from '../src/wal/write-group.ts';
import { applyTo, groupOf, sorted } from './storage-workload.ts';

const keyOf = (number: number): string => String(number).padStart(2, '0');
const appended = (from: number, length: number, value: Uint8Array): StoreOp[] =>
  Array.from({ length }, (_, i) => ({ op: 'put', key: keyOf(from + i), value }));

it('matches a plain map for any mix of appends, overwrites and range deletes', async () => {
  const [key, value] = [fc.nat(20).map(keyOf), fc.uint8Array({ maxLength: 3 })];
  const write = fc.oneof(
    fc.record({ op: fc.constant('put'), key, value }),
    fc.record({ op: fc.constant('delete'), key }),
    fc.record({ op: fc.constant('delete-range'), from: key, to: key }),
  );
  const run = fc.tuple(fc.nat(20), fc.nat(4), value).map((drawn) => appended(...drawn));
  const property = fc.property(fc.array(fc.oneof(run, fc.array(write, { maxLength: 2 }))), (groups) => {
    const [image, model] = [new Memtable(), new Map<string, Uint8Array>()];
    for (const writes of groups) {
      image.apply(groupOf(writes));
      applyTo(model, writes);
      expect(image.bytes).toBe([...model].reduce((sum, [name, { length }]) => sum + name.length + length, 0));
    }
    expect([...image.sorted()]).toEqual([...sorted(model)]);
  });
  await fc.assert(property, { numRuns: 2000 });
});

it('frees the buffer of a deleted run at once, unless a view of it was handed out', () => {
  const image = new Memtable();
  const unseen = groupOf(appended(2, 2, Uint8Array.of(8)));
  image.apply(groupOf(appended(0, 2, Uint8Array.of(7))));
  const shown = image.sorted();
  image.apply(unseen);
  image.apply(groupOf([{ op: 'delete-range', from: '00', to: '99' }]));
  expect(unseen.content.buffer.byteLength).toBe(0);
  expect(shown.get('01')).toEqual(Uint8Array.of(7));
});

it('does not keep a deleted large value alive through a small one of the same group', () => {
  const [table, builder] = [new Memtable(), new WriteGroupBuilder()];
  builder.add({ op: 'put', key: 'value', value: new Uint8Array(500_000) });
  builder.add({ op: 'put', key: 'clock', value: Uint8Array.of(7) });
  builder.add({ op: 'delete', key: 'value' });
  table.apply(builder.take());
  expect(new Uint8Array(table.sorted().get('clock')!.buffer)).toEqual(Uint8Array.of(7));
});
