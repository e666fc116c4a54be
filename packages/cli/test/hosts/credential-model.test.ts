// @module-tag slow
import { Signer } from '@hypersync/enrollment';
import { CertificateCheck } from '@hypersync/network/server';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { SEED, seedRange } from '../../../../test/seed.ts';
import { IS_LONG } from '../../../../test/strict.ts';
import { Admissions } from '../../../runtime/enrollment/src/admissions.ts';
import { CredentialModel } from './credential-model.ts';

it.for(seedRange(IS_LONG ? 10 : 1))(
  'every listener admits exactly whom the model admits, with seed %i',
  { timeout: 900_000 },
  async (seed) => {
    await expect(new CredentialModel(seed).run(IS_LONG ? 2 : 1)).resolves.toBeUndefined();
  },
);

describe('the model catches a planted bug:', { timeout: 900_000 }, () => {
  afterEach(() => void vi.restoreAllMocks());
  const run = () => new CredentialModel(SEED, 10_000).run(1);

  it('a node ignores the revocations of its cluster', async () => {
    vi.spyOn(CertificateCheck.prototype, 'revocationOf').mockReturnValue(null);
    await expect(run()).rejects.toThrow(/admits the (revoked|removed|replaced|withdrawn) key/);
  });

  it('a join that is taken back keeps its key', async () => {
    vi.spyOn(Admissions.prototype, 'withdraw').mockResolvedValue({ isMember: false, message: '' });
    await expect(run()).rejects.toThrow(/peer port of \w+ admits the withdrawn key/);
  });

  it('a new CA signs before everyone trusts it', async () => {
    vi.spyOn(Signer.prototype, 'trustedFor').mockImplementation(function (this: Signer) {
      return this.authority;
    });
    await expect(run()).rejects.toThrow('the application is cut off');
  });
});
