import { expect, test } from 'vitest';
import { bundleExtension, demandedBundles } from '../src/index.ts';

const NONE = { mlDsa: false, timestamp: false, log: false, keyless: false, hsm: false };

test.each([
  [{}, []],
  [{ hsm: true }, []],
  [{ mlDsa: true }, ['ml-dsa']],
  [{ timestamp: true }, ['witnessed']],
  [{ log: true }, ['witnessed']],
  [{ keyless: true }, ['witnessed']],
  [{ mlDsa: true, timestamp: true, log: true }, ['ml-dsa', 'witnessed']],
])('the evidence requirement %j needs the bundles %j', (demand, kinds) => {
  expect(demandedBundles({ ...NONE, ...demand })).toEqual(kinds);
});

test('only an additional bundle has its kind in its extension', () => {
  expect(bundleExtension()).toBe('sigstore.json');
  expect(bundleExtension('ml-dsa')).toBe('ml-dsa.sigstore.json');
});
