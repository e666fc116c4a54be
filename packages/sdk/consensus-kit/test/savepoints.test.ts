import { expect, it } from 'vitest';
import { Ledger, Savepoints } from '../src/index.ts';

function at(index: number): { readonly ledger: Ledger } {
  const ledger = new Ledger({ epoch: 1 });
  ledger.index = index;
  return { ledger };
}

/** The log executed one block of 100 decisions after the other. */
function executed(decisions: number): Savepoints<{ readonly ledger: Ledger }> {
  const savepoints = new Savepoints(at(0));
  for (let index = 100; index <= decisions; index += 100) {
    const now = at(index);
    savepoints.reached(now.ledger, () => now);
  }
  return savepoints;
}

it('keep recent replay points and the start of the log', () => {
  const savepoints = executed(10_000);
  expect(savepoints.before(10_000).ledger.index).toBe(9900);
  expect(savepoints.before(9900).ledger.index).toBe(8800);
  expect(savepoints.before(8800).ledger.index).toBe(0);
});

it('before a decision are strictly before it, to exclude later blocks with the same index', () => {
  const savepoints = executed(1100);
  expect([1099, 1100, 1101].map((index) => savepoints.before(index).ledger.index)).toEqual([0, 0, 1100]);
});

it('are dropped with the log that a snapshot replaces, and clones are independent', () => {
  const savepoints = executed(5000);
  const copy = savepoints.clone();
  savepoints.rebase(at(4400));
  expect([savepoints.before(4400), savepoints.before(5000)].map(({ ledger }) => ledger.index)).toEqual([4400, 4400]);
  expect(copy.before(5000).ledger.index).toBe(4400);
  expect([copy.base, savepoints.base].map(({ ledger }) => ledger.index)).toEqual([0, 4400]);
});
