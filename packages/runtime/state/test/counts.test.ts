// @module-tag slow
import { encodeSavedEntry } from '@hypersync/network';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { complete } from '../src/machine/work.ts';
import { countAt } from '../src/reads/count-at.ts';
import { Block } from '../src/kv/index/index-block.ts';
import { isWithin, type Bounds } from '../src/kv/index/memtable.ts';
import { bytesOfKey, type Key } from '../src/kv/model/record.ts';
import { ALL_KEYS, StoreOnDisk } from './index-fixture.ts';

/** A batch of the index ends at 512 keys. */
const SMALL = { bytes: 1024 * 1024, records: 64 };
const KEYS = 1200;

/** Long keys give the tree three levels. */
const keyAt = (index: number): Key => `${100_000 + index}`.padEnd(120, '.');
const keysFrom = (first: number, length: number): Key[] => Array.from({ length }, (_, i) => keyAt(first + i));
const count = (disk: StoreOnDisk, bounds: Bounds, revision = disk.keyspace.state.revision): number =>
  complete(countAt(disk.store.state.keyspace, bounds, revision));

describe('the count of a range', () => {
  it('is exact at every revision, whatever has been flushed, and while writes go on between its steps', async () => {
    const position = fc.nat(KEYS);
    const action = fc.record({
      first: position,
      length: fc.integer({ min: 1, max: 600 }),
      deletes: fc.boolean(),
      next: fc.constantFrom('nothing', 'checkpoint', 'restart'),
      from: position,
      to: fc.option(position),
      age: fc.nat(8),
    });
    const property = fc.property(fc.array(action, { minLength: 8, maxLength: 8 }), async (actions) => {
      const disk = new StoreOnDisk(SMALL);
      const keys = new Set<Key>();
      const history: { readonly revision: number; readonly keys: readonly Key[] }[] = [];
      const write = (written: readonly Key[], deletes: boolean): void => {
        disk.write(deletes ? written.filter((key) => keys.has(key)) : written, deletes ? null : 'v');
        for (const key of written) keys[deletes ? 'delete' : 'add'](key);
        history.unshift({ revision: disk.keyspace.state.revision, keys: [...keys] });
      };
      for (const { first, length, deletes, next, from, to, age } of actions) {
        write(keysFrom(first, length), deletes);
        if (next !== 'nothing') await disk.checkpoint();
        if (next === 'restart') await disk.reopen();
        const past = history[age % history.length]!;
        // The second range is the next page of the first.
        for (const start of [from, from + 50]) {
          const bounds = { from: keyAt(start), to: to === null ? null : keyAt(to) };
          const steps = countAt(disk.store.state.keyspace, bounds, past.revision);
          let step = steps.next();
          if (step.done !== true) write(keysFrom(start + 200, 150), !deletes);
          while (step.done !== true) step = steps.next();
          expect(step.value).toBe(past.keys.filter((key) => isWithin(bounds, key)).length);
        }
        expect(count(disk, ALL_KEYS)).toBe(keys.size);
      }
    });
    await fc.assert(property, { numRuns: 6 });
  });

  it('decodes no entries of the index, except near keys that were created or deleted after its revision', async () => {
    const disk = new StoreOnDisk(SMALL);
    disk.write(keysFrom(0, KEYS), 'v');
    const { revision } = disk.keyspace.state;
    disk.write([keyAt(700)], null);
    disk.write(keysFrom(0, 600), 'overwritten');
    await disk.checkpoint();
    await disk.reopen();
    const decoded = vi.spyOn(Block.prototype, 'version');
    onTestFinished(() => decoded.mockRestore());
    expect(count(disk, { from: keyAt(10), to: keyAt(1100) })).toBe(1089);
    expect(decoded).not.toHaveBeenCalled();
    expect(count(disk, { from: keyAt(10), to: keyAt(1100) }, revision)).toBe(1090);
    expect(decoded.mock.calls.length).toBeLessThan(40);
  });

  it('examines each change once for all pages of a list', () => {
    const disk = new StoreOnDisk(SMALL);
    disk.write(keysFrom(0, 500), 'v');
    const { revision } = disk.keyspace.state;
    disk.write(keysFrom(400, 100), null);
    const reads = vi.spyOn(disk.keyspace.log, 'read');
    for (let first = 0; first < 400; first += 20)
      expect(count(disk, { from: keyAt(first), to: null }, revision)).toBe(500 - first);
    expect(reads).toHaveBeenCalledTimes(2 * 100);
  });

  it('includes the keys that show through during a merging restore', () => {
    const disk = new StoreOnDisk(SMALL);
    disk.write(keysFrom(0, 100), 'v');
    const fields = { value: bytesOfKey('v'), createRevision: 2, modRevision: 2, version: 1, lease: 0, ttlSeconds: 0 };
    const bytes = Buffer.concat(keysFrom(99, 2).map((key) => encodeSavedEntry({ key: bytesOfKey(key), ...fields })));
    disk.execute({ type: 'restore-begin', id: 9, exact: false, revision: 2 });
    disk.execute({ type: 'restore-chunk', id: 9, offset: 0, bytes });
    disk.execute({ type: 'restore-commit', id: 9, length: bytes.length });
    disk.write([keyAt(0)], null);
    expect(count(disk, ALL_KEYS)).toBe(100);
  });
});
