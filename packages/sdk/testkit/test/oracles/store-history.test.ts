import { expect, it } from 'vitest';
import { checkStoreHistory, type RecordedTransaction, type StoreHistory } from '../../src/lincheck/store-history.ts';

const change = (revision: number, key: string, value: string | null) => ({ revision, key, value, at: 10 * revision });
const CHANGES = [
  change(2, 'a', '1'),
  change(2, 'b', '2'),
  change(3, 'a', '3'),
  change(4, 'l', '4'),
  change(5, 'l', null),
];
const outcome = (revision: number, succeeded = true) => ({ return: 10 * revision + 1, revision, succeeded });
const FIRST = { call: 0, compare: { a: 0 }, writes: CHANGES.slice(0, 2), token: 7, outcome: outcome(2) };
const UNKNOWN = { call: 25, compare: { a: 2, b: 2 }, writes: [CHANGES[2]!], token: 8 };
const LEASED = { call: 35, compare: {}, writes: [CHANGES[3]!], outcome: outcome(4) };
const FAILED = { call: 45, compare: { a: 2 }, writes: [{ key: 'a', value: '5' }], outcome: outcome(5, false) };
const READ = { call: 46, compare: {}, writes: [], outcome: { ...outcome(5), read: { a: '3', b: '2' } } };

const GOOD: StoreHistory = {
  transactions: [FIRST, UNKNOWN, LEASED, FAILED, READ, { call: 1, compare: {}, writes: [{ key: 'a', value: '6' }] }],
  watches: [
    { changes: CHANGES, through: 5 },
    { changes: CHANGES.slice(0, 3), through: 3 },
  ],
  leases: [{ key: 'l', validUntil: 50 }],
  holds: [
    { token: 7, from: 0, to: 22 },
    { token: 8, from: 24, to: 30 },
  ],
};

const replacing = (old: RecordedTransaction, fields: Partial<RecordedTransaction>) => ({
  transactions: GOOD.transactions.map((one) => (one === old ? { ...one, ...fields } : one)),
});
const watching = (...indexes: number[]) => ({
  watches: [GOOD.watches[0]!, { changes: indexes.map((i) => CHANGES[i]!), through: 3 }],
});
const only = (changes: typeof CHANGES) => ({ watches: [{ changes, through: 6 }] });

it('a correct history passes, whether or not its transactions of unknown outcome took effect', () => {
  expect(checkStoreHistory(GOOD)).toEqual([]);
});

it.each<[string, Partial<StoreHistory>]>([
  ['twice.', watching(0, 1, 2, 2)],
  ['out of order', watching(0, 2, 1)],
  ['missed b=2', watching(0, 2)],
  ['was not atomic', replacing(UNKNOWN, { writes: [CHANGES[2]!, { key: 'b', value: '9' }] })],
  ['a comparison did not hold', replacing(UNKNOWN, { compare: { a: 0 } })],
  ['no watch reported it there', replacing(FAILED, { outcome: outcome(6) })],
  ['failed, but took effect', replacing(UNKNOWN, { outcome: outcome(3, false) })],
  ['failed although its comparisons held', replacing(FAILED, { compare: { a: 3 } })],
  ['A read at revision 5', replacing(READ, { outcome: { ...outcome(5), read: { a: '1', b: '2' } } })],
  ['sent after revision 4', replacing(READ, { outcome: { ...outcome(3), return: 60, read: { a: '3', b: '2' } } })],
  ['took effect twice', only([...CHANGES, change(6, 'a', '3')])],
  ['was not requested', only([...CHANGES, change(6, 'b', null)])],
  ['outlived its lease', only(CHANGES.slice(0, 4))],
  ['ended early', { leases: [{ key: 'l', validUntil: 51 }] }],
  ['at once', { holds: [...GOOD.holds, { token: 9, from: 29, to: 40 }] }],
  ['token went from 8 to 8', { holds: [...GOOD.holds, { token: 8, from: 31, to: 40 }] }],
  ['token 6 took effect after one with 7', replacing(UNKNOWN, { token: 6 })],
])('a faulty history is rejected with "%s"', (message, fault) => {
  expect(checkStoreHistory({ ...GOOD, ...fault }).join('\n')).toContain(message);
});
