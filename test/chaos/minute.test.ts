import { afterAll, beforeAll, it } from 'vitest';
import { Vendor } from '../e2e/harness/vendor.ts';
import { QUICK_FAULTS, sortOut } from './faults.ts';
import { SPARING } from './load.ts';
import { openLan } from './open-lan.ts';
import { Trial } from './trial.ts';

const told: string[] = [];
let vendor: Vendor;
let trial: Trial;

beforeAll(async () => {
  vendor = await Vendor.create();
  const lan = openLan();
  const { possible, missing } = sortOut(QUICK_FAULTS, lan);
  told.push(`four hosts ${lan.kind}; writes stood still, host back`, ...missing.map((line) => `left out: ${line}`));
  const seed = Number(process.env['HYPERSYNC_SEED'] ?? 1);
  trial = new Trial(vendor, lan, { faults: possible, seed, pace: SPARING, mostWrites: 120 });
  await trial.begin();
});
afterAll(async () => {
  await trial?.end();
  await vendor?.close();
  console.log(told.join('\n'));
});

it('one minute of chaos: clients write on, one order explains what they were told, and no write is lost', async () => {
  await trial.run(60_000, (line) => told.push(line));
});
