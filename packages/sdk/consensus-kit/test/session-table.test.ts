import { describe, expect, it } from 'vitest';
import { SessionTable } from '../src/index.ts';

const RECEIPT = Uint8Array.of(1);

describe('the sessions of one member', () => {
  it('are evicted in LRU order, even if restored in another order', () => {
    const disk = new Map<number, Uint8Array>();
    let table = new SessionTable();
    const use = (session: number, sequence: number): number | null => {
      const { record, evicted } = table.note(session, sequence, RECEIPT);
      disk.set(session, record);
      if (evicted !== null) disk.delete(evicted);
      return evicted;
    };
    for (let session = 1; session <= 4_096; session++) expect(use(session, 1)).toBeNull();
    use(1, 2);
    table = new SessionTable();
    for (const [session, record] of [...disk].toReversed()) expect(table.restore(session, record)).toBe(true);
    expect([use(5_000, 1), use(3, 2), use(5_001, 1), use(5_002, 1)]).toEqual([2, null, 4, 5]);
    expect([table.find(1, 2), table.find(2, 1)]).toEqual([RECEIPT, 'new']);
  });

  it('are restored from their own records only', () => {
    const [table, copy] = [new SessionTable(), new SessionTable()];
    expect(copy.restore(3, table.note(3, 7, RECEIPT).record)).toBe(true);
    expect([copy.find(3, 7), copy.restore(4, Uint8Array.of(1, 2, 3))]).toEqual([RECEIPT, false]);
  });
});
