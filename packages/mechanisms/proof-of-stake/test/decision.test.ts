import { readFileSync } from 'node:fs';
import type { DecisionClaim } from '@hypersync/consensus-kit';
import type { Member } from '@hypersync/interface';
import { flawsOf } from '@hypersync/testkit/certificates';
import { EPOCH, verifyAs } from '@hypersync/testkit/signed-cluster';
import { describe, expect, it } from 'vitest';
import { isDecided, wasOrdered } from '../src/decision.ts';

interface Issued {
  readonly name: string;
  /** The number of staking epochs that the certificate's link spans. */
  readonly linkEpochs: number;
  readonly members: readonly Member[];
  readonly config: Record<string, unknown>;
  readonly value: string;
  /** In base64. */
  readonly certificate: string;
}

const ISSUED = JSON.parse(
  readFileSync(new URL('fixtures/certificates-0.5.0.json', import.meta.url), 'utf8'),
) as Issued[];

function claimOf({ members, value, certificate }: Issued): DecisionClaim {
  const bytes = Uint8Array.fromBase64(certificate);
  return { epoch: EPOCH, members, value: new TextEncoder().encode(value), certificate: bytes, verify: verifyAs };
}

describe('a certificate of release 0.5.0', () => {
  it.each(ISSUED.filter(({ linkEpochs }) => linkEpochs === 1))(
    'proves order but no outcome, with $name',
    async (one) => {
      const claim = claimOf(one);
      expect(await flawsOf((changed) => wasOrdered(changed, one.config), claim, one.members)).toEqual([]);
      expect(await isDecided(claim, one.config)).toBe(false);
    },
  );

  it('proves nothing with the votes of a large holder alone, if only capped votes count', async () => {
    const claim = claimOf(ISSUED.find(({ name }) => name.includes('large holder'))!);
    expect(await wasOrdered(claim, { weighting: 'capped', onlyCappedVotes: true })).toBe(false);
  });

  it('proves nothing if its link skips a staking epoch, because the block may have been abandoned', async () => {
    const skipping = ISSUED.find(({ linkEpochs }) => linkEpochs === 2)!;
    expect(await wasOrdered(claimOf(skipping), skipping.config)).toBe(false);
  });
});
