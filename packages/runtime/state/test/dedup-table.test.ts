import { seededRandom } from '@hypersync/base';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { boundSequence } from '@hypersync/kv-model';
import { resultOf, wasEvictedEarly } from '../src/machine/operation-results.ts';
import { DedupTable, EVICTED_EARLY } from '../src/machine/dedup-table.ts';
import { RESULT_DROPPED, SEQUENCE_REUSED, WINDOW_OPERATIONS } from '../src/machine/dedup/retention.ts';
import { ReplicatedState } from '../src/machine/replicated-state.ts';
import type { Machine } from '../src/machine/state-machine.ts';

const BOUND_ID = 2 ** 52 + 7;

function encode(table: DedupTable): Buffer {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER);
  table.write(writer);
  return Buffer.from(writer.written());
}

const copyOf = (table: DedupTable, maxBytes?: number): DedupTable =>
  DedupTable.read(new AbiReader(new Uint8Array(encode(table)), true), maxBytes, 3);

describe('at feature version 3', () => {
  it('drops the oldest large results, and keeps their operations and all small results', () => {
    const table = new DedupTable(4000, 3);
    table.record(1, 1, Uint8Array.of(0));
    table.record(2, 1, null);
    for (let session = 3; session <= 12; session++) table.record(session, 1, new Uint8Array(1000));
    for (const one of [table, copyOf(table, 4000)]) {
      expect([one.find(1, 1), one.find(2, 1), one.find(12, 1)?.length]).toEqual([Uint8Array.of(0), null, 1000]);
      expect(one.find(3, 1)).toBe(RESULT_DROPPED);
    }
    expect(encode(table).length).toBeLessThan(4200);
  });

  it('keeps an operation for the whole window however many sessions are busy, and stays bounded', () => {
    const table = new DedupTable(undefined, 3);
    let count = 0;
    const write = (operations: number): void => {
      for (const end = count + operations; count < end; count++) table.record(10 + (count % 6000), count, null);
    };
    write(70_000);
    table.record(1, 1, null, 5);
    write(WINDOW_OPERATIONS - 1);
    expect([table.find(1, 1), table.evictedUntil < 5]).toEqual([null, true]);
    write(10_000);
    expect([table.find(1, 1), table.evictedUntil]).toEqual([undefined, 5]);
    // The session is still there, so an operation that it has lost is not taken for a new one.
    expect(table.find(10, 0)).toBeDefined();
  });

  it('a member that continues from the encoding stays identical to one that kept running', () => {
    const random = seededRandom(1);
    const table = new DedupTable(200_000, 3);
    let copy = copyOf(table, 200_000);
    for (let i = 1; i <= 100_000; i++) {
      const [low, high, size] = random.bytes(3);
      const session = size! % 2 === 0 ? 1 + low! : 1000 + i;
      const answer = size! < 8 ? new Uint8Array(40 * size!) : null;
      for (const one of [table, copy])
        if (one.find(session, i + 8 * high!) === undefined) one.record(session, i + 8 * high!, answer);
      if (i % 45_000 === 0) copy = copyOf(copy, 200_000);
    }
    expect(encode(copy).equals(encode(table))).toBe(true);
  });

  it('takes over the table of version 2', () => {
    const old = new DedupTable(undefined, 2);
    old.record(7, 1, Uint8Array.of(9));
    expect(copyOf(old).find(7, 1)).toEqual(Uint8Array.of(9));
  });

  it('keeps clients apart even if their session IDs collide, and notices a reused sequence number', () => {
    const table = new DedupTable(undefined, 3);
    table.record(BOUND_ID, boundSequence(1, 1, 500), Uint8Array.of(1));
    for (let i = 1; i <= 20; i++) table.record(BOUND_ID, boundSequence(2, i, 500), null);
    expect(table.find(BOUND_ID, boundSequence(1, 1, 500))).toEqual(Uint8Array.of(1));
    expect(table.find(BOUND_ID, boundSequence(1, 2, 500))).toBeUndefined();
    for (const checksum of [499, 501])
      expect(table.find(BOUND_ID, boundSequence(1, 1, checksum))).toBe(SEQUENCE_REUSED);
  });
});

it('at feature version 2, evicts and encodes as release 0.2.0 does, and remembers the eviction locally', () => {
  const table = new DedupTable(3, 2);
  table.record(1, 1, Uint8Array.of(8, 8));
  table.record(2, 5, null);
  table.record(3, 1, Uint8Array.of(9, 9));
  expect([...encode(table)]).toEqual([2, 2, 1, 5, 0, 3, 1, 1, 1, 2, 9, 9]);
  expect([table.find(1, 1), table.indexOf(1, 1), table.indexOf(1, 2)]).toEqual([undefined, EVICTED_EARLY, 0]);
});

describe.for([2, 3])('the result for a client of a custom state machine at feature version %i', (version) => {
  function stateWith(operations: readonly (readonly [session: number, sequence: number, resultKiB: number])[]) {
    const apply = ([kiB]: Uint8Array): Uint8Array | null => (kiB === 0 ? null : new Uint8Array(1024 * kiB!));
    const state = new ReplicatedState({ apply } as unknown as Machine);
    state.enter(1, true, version);
    state.resume(0, Uint8Array.of(0));
    for (const [i, [session, sequence, kiB]] of operations.entries())
      state.apply(i + 1, { session, sequence, value: Uint8Array.of(kiB) });
    return state;
  }

  it('is an error once it has been dropped', () => {
    const state = stateWith(Array.from({ length: 40 }, (_, i) => [1 + i, 1, 255]));
    expect(() => resultOf(state, { id: 1, sequence: 1 })).toThrow(/already decided.*result is gone/);
    expect(wasEvictedEarly(state, { id: 1, sequence: 1 })).toBe(version === 2);
    expect(resultOf(state, { id: 40, sequence: 1 })).toHaveLength(255 * 1024);
  });

  it("is an error for an operation before its session's latest 16, and null only if that was the result", () => {
    const state = stateWith(Array.from({ length: 17 }, (_, i) => [1, 1 + i, 0]));
    expect(() => resultOf(state, { id: 1, sequence: 1 })).toThrow('its session has moved past it');
    expect(resultOf(state, { id: 1, sequence: 2 })).toBeNull();
  });
});
