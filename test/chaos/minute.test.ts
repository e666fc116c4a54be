import { afterAll, beforeAll, it } from 'vitest';
import { Vendor } from '../e2e/harness/vendor.ts';
import { SEED } from '../seed.ts';
import { QUICK_FAULTS, sortOut } from './faults.ts';
import { SPARING } from './load.ts';
import { openLan } from './network/open-lan.ts';
import { Trial } from './trial.ts';

const report: string[] = [];
let vendor: Vendor;
let trial: Trial;

beforeAll(async () => {
  vendor = await Vendor.create();
  const lan = openLan();
  const { possible, missing } = sortOut(QUICK_FAULTS, lan);
  report.push(
    `three hosts ${lan.kind}; longest pause of writes, recovery time`,
    ...missing.map((line) => `left out: ${line}`),
  );
  trial = new Trial(vendor, lan, {
    hosts: ['a', 'b', 'c'],
    faults: possible,
    seed: SEED,
    pace: SPARING,
    mostWrites: 60,
  });
  await trial.begin();
});
afterAll(async () => {
  await trial?.end();
  await vendor?.close();
});

it('clients keep writing through each quick fault, the history is linearizable, and no write is lost', async ({
  annotate,
}) => {
  try {
    await trial.run(0, (line) => report.push(line));
  } finally {
    await annotate(report.join('\n'));
  }
});
