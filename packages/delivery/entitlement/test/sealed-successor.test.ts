import { randomBytes } from 'node:crypto';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import { expect, it } from 'vitest';
import { issueLicense, labelOfEntry, sealSuccessor, successorLabel } from '../src/index.ts';
import { openSuccessor } from '../src/sealed-successor.ts';

function tokenOf(serial: string): Promise<string> {
  const dates = { issuedAt: 1e12, notBefore: 1e12, expires: 2e12, graceDays: 14 };
  const terms = { vendor: 'Acme', customer: 'Glöbex', serial, tier: 'pro', nodes: 0, sequence: 1, floor: 0, ...dates };
  return issueLicense(terms, { kid: 'licenses-1', sign: async () => randomBytes(64) });
}

const digestOf = (token: string): string => sha512Hex(toUtf8(token));

it('gives a successor only to the holder of the replaced token, and labels it by the digests in the ledger', async () => {
  const [old, next] = [await tokenOf('L-1'), await tokenOf('L-2')];
  const entry = sealSuccessor(old, next);
  expect(openSuccessor(old, entry)).toBe(next);
  expect(labelOfEntry(entry)).toBe(successorLabel(digestOf(old), digestOf(next)));
  // The last one has the same claims, and lacks only the signature.
  for (const guess of [next, digestOf(old), await tokenOf('L-1')])
    expect(() => openSuccessor(guess, entry)).toThrow('cannot be decrypted');
});

it('refuses an entry that is cut short or filed under another label', async () => {
  const old = await tokenOf('L-1');
  const entry = sealSuccessor(old, await tokenOf('L-2'));
  const label = labelOfEntry(entry);
  for (const altered of [entry.slice(0, -4), `${label}.AAAA`, entry.replace(label, successorLabel('a', 'b'))])
    expect(() => openSuccessor(old, altered)).toThrow('cannot be decrypted');
});
