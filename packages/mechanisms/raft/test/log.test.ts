import { array, assert, integer, nat, oneof, property, record } from 'fast-check';
import { expect, it } from 'vitest';
import { StateWriter } from '@hypersync/consensus-kit';
import { stable } from '../src/configuration.ts';
import { memoryOfEntry, newEntry, type Entry } from '../src/entry.ts';
import { ORIGIN, RaftLog } from '../src/log.ts';

const entryOf = (size: number, term = 1): Entry => {
  const fields = { kind: 'append', proposer: 'n1', boot: 1, serial: 1, session: 0, sequence: 0 } as const;
  return newEntry(term, { ...fields, value: new Uint8Array(size).fill(size) }, 0, 0);
};

it('compaction keeps the newest entries that fit, whatever was appended and cut off before', async () => {
  const action = oneof(
    record({ append: integer({ min: 0, max: 3000 }) }),
    record({ truncate: nat(5) }),
    record({ compact: nat(5), retained: integer({ min: 0, max: 6000 }) }),
  );
  const run = property(array(action, { maxLength: 40 }), (actions) => {
    const log = new RaftLog(ORIGIN, stable([{ id: 'n1', weight: 1 }]), []);
    for (const one of actions) {
      const { lastIndex, base } = log;
      if ('append' in one) log.append([entryOf(one.append)]);
      else if ('truncate' in one) log.truncateFrom(Math.max(base.index + 1, lastIndex + 1 - one.truncate));
      else {
        const index = Math.max(base.index, lastIndex - one.compact);
        let [kept, bytes] = [index, 0];
        while (kept > base.index && (bytes += memoryOfEntry(log.at(kept)!)) <= one.retained) kept--;
        log.compact(index, one.retained);
        expect([log.base.index, log.lastIndex]).toEqual([kept, lastIndex]);
      }
    }
  });
  await assert(run, { numRuns: 300 });
});

it('packing delivered entries does not change what the log returns', async () => {
  const round = record({ count: nat(100), size: nat(2500), later: nat(1), open: nat(40), retained: nat(200_000) });
  const seen = (log: RaftLog): unknown => {
    const state = new StateWriter();
    log.writeTo(state);
    const terms = Array.from({ length: log.lastIndex + 2 }, (_, index) => log.termAt(index));
    return [state.digest(), terms, log.slice(log.base.index + 1, 50_000).length];
  };
  let unpacked = 0;
  const run = property(array(round), (rounds) => {
    const plain = new RaftLog(ORIGIN, stable([{ id: 'n1', weight: 1 }]), []);
    let [packing, term, delivered] = [plain.clone(), 1, 0];
    for (const { count, size, later, open, retained } of rounds) {
      term += later;
      const entries = Array.from({ length: count }, (_, i) => entryOf(size + i, term));
      for (const log of [plain, packing]) {
        if (later > 0) log.truncateFrom(delivered + 1);
        log.append(entries);
      }
      delivered = Math.max(delivered, plain.lastIndex - open);
      packing.pack(delivered);
      for (const log of [plain, packing]) log.compact(delivered, retained);
      packing = packing.clone();
      expect(seen(packing)).toEqual(seen(plain));
      if (packing.at(plain.base.index + 1) !== plain.at(plain.base.index + 1)) unpacked++;
    }
  });
  await assert(run, { numRuns: 60 });
  expect(unpacked).toBeGreaterThan(0);
});
