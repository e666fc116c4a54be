import assert from 'node:assert/strict';
import { verifyReceipt } from '@hypersync/client';
import { ACME } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import { OTHER_MECHANISM } from '../releases.ts';

const KEY = `${ACME.prefix}payment`;

interface Receipt {
  readonly value: string;
  readonly epoch: number;
  readonly certificate: Uint8Array;
}

function epochOf(record: object, { value, certificate }: Receipt): number {
  return verifyReceipt({ record, receipt: certificate, write: { key: KEY, value } }).position.epoch;
}

/** The receipt of a past write verifies with the epochs that any member exports today. */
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
      const record = await member.hypersync('governance', 'epochs');
      const all = [...receipts.values()];
      for (const receipt of new Set([
        ...all.slice(0, 1),
        ...life.workloadRandom.shuffle(all).slice(0, 2),
        ...all.slice(-1),
      ])) {
        assert.ok(epochOf(record, receipt) <= receipt.epoch, 'A receipt is older than its write.');
        assert.throws(() => epochOf(record, { ...receipt, value: 'another' }), /another write/);
      }
    },
    remember: () => (into) => {
      // A new cluster begins its own record.
      if (into === 'new cluster') receipts.clear();
    },
  };
}
