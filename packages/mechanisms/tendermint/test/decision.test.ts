import { flawsOf, readIssuedCertificates } from '@hypersync/testkit/certificates';
import { expect, it } from 'vitest';
import { isDecided, wasOrdered } from '../src/decision.ts';

const ISSUED = readIssuedCertificates(new URL('fixtures/certificates-0.5.0.json', import.meta.url));

it.each(ISSUED)('a certificate of release 0.5.0 proves order but no outcome, with $name', async ({ claim, config }) => {
  expect(await flawsOf((changed) => wasOrdered(changed, config), claim, claim.members)).toEqual([]);
  expect(await isDecided(claim, config)).toBe(false);
});
