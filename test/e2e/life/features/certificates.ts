import assert from 'node:assert/strict';
import { createPublicKey, verify } from 'node:crypto';
import { asDecided } from '@hypersync/client';
import { isDecided } from '@hypersync/mechanism-pbft/decision';
import { ACME } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import { OTHER_MECHANISM } from '../releases.ts';

const KEY = `${ACME.prefix}payment`;

interface Receipt {
  readonly value: string;
  readonly epoch: number;
  readonly certificate: Uint8Array;
}

interface Period {
  readonly firstEpoch: number;
  readonly lastEpoch: number;
  readonly members: readonly { readonly id: string; readonly weight: number; readonly publicKey: string }[];
}

function isProven(periods: readonly Period[], { value, epoch, certificate }: Receipt): Promise<boolean> {
  const period = periods.find(({ firstEpoch, lastEpoch }) => firstEpoch <= epoch && epoch <= lastEpoch);
  assert.ok(period !== undefined, `Epoch ${epoch} is not on record.`);
  const { members } = period;
  const isSigned = (signer: string, message: Uint8Array, signature: Uint8Array): boolean => {
    const x = Buffer.from(members.find(({ id }) => id === signer)!.publicKey, 'hex').toString('base64url');
    return verify(null, message, createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' }), signature);
  };
  return isDecided({ epoch, members, value: asDecided(KEY, value), certificate, verify: isSigned });
}

/** The certificate of a past write verifies with the epochs that any member exports today. */
export function certificates(life: Life): Feature {
  /** The first receipt of each epoch. */
  const receipts = new Map<number, Receipt>();
  let count = 0;

  return {
    name: 'certificates',
    async use() {
      const value = String(++count);
      const { position, certificate } = await life.cluster.client(ACME.client).propose(KEY, value);
      const { epoch } = position;
      if (certificate.length > 0 && !receipts.has(epoch)) receipts.set(epoch, { value, epoch, certificate });
    },
    async check() {
      assert.ok(receipts.size > 0 || life.cluster.mechanism === OTHER_MECHANISM, 'No write has had a certificate.');
      const member = life.anyMember();
      // A linearizable read brings the member to the epoch of the latest receipt.
      await member.grpc(ACME.client).read(KEY);
      const { periods } = await member.hypersync('governance', 'epochs');
      const all = [...receipts.values()];
      for (const receipt of new Set([
        ...all.slice(0, 1),
        ...life.workloadRandom.shuffle(all).slice(0, 2),
        ...all.slice(-1),
      ])) {
        assert.ok(await isProven(periods, receipt), `The certificate from epoch ${receipt.epoch} does not verify.`);
        assert.ok(!(await isProven(periods, { ...receipt, value: 'another' })), 'A certificate proves another value.');
      }
    },
    remember: () => (into) => {
      // A new cluster begins its own record.
      if (into === 'new cluster') receipts.clear();
    },
  };
}
