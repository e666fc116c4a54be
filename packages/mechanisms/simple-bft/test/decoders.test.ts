import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WeightTable } from '@hypersync/consensus-kit';
import { messageCodecTests } from '@hypersync/testkit/consensus';
import { decodeBallot, encodeBallot } from '../src/ballots.ts';
import { genesisTip, makeBlock } from '../src/block.ts';
import { describeMessage } from '../src/describe-message.ts';
import { offenceOf } from '../src/evidence.ts';
import { readFinalityProof } from '../src/finality-proof.ts';
import { decodeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { makeCertificate, NO_HASH, readStatement, voteStatement, type Vote } from '../src/vote.ts';

const ids = ['a', 'b', 'c', 'd', 'e'];
const table = new WeightTable(ids.map((id) => ({ id, weight: 1 })));
const shape = { table, limits: { maxValueBytes: 64, maxBundleBytes: 4096 } };
const genesis = genesisTip(1, table.members);

const hash = fc.uint8Array({ minLength: 32, maxLength: 32 });
const signature = fc.uint8Array({ maxLength: 80 });
const height = fc.integer({ min: 1, max: 2 ** 40 });
const vote: fc.Arbitrary<Vote> = fc
  .record({ kind: fc.constantFrom('notarize' as const, 'dummy' as const, 'finalize' as const), height, hash })
  .map((one) => (one.kind === 'dummy' ? { ...one, hash: NO_HASH } : one));
/** The decoder checks a certificate's weight: more than two thirds of five members is four. */
const certificate = fc
  .record({ vote, signers: fc.subarray(ids, { minLength: 4 }), signature })
  .map(({ vote: one, signers, signature: signed }) =>
    makeCertificate(one, new Map(signers.map((id) => [id, signed] as const))),
  );
const certificates = fc.array(certificate, { maxLength: 3 });
const block = height.map((at) => makeBlock(at, genesis, []));
const message: fc.Arbitrary<Message> = fc.oneof(
  fc.record({ t: fc.constant('vote' as const), vote, signature }),
  fc.record({ t: fc.constant('certificates' as const), certificates }),
  fc.record({ t: fc.constant('proposal' as const), block, signature, certificates }),
  fc.record({ t: fc.constant('blocks' as const), blocks: fc.array(block, { maxLength: 3 }), certificates }),
  fc.record({ t: fc.constant('status' as const), iteration: fc.nat(), finalized: fc.nat(), complete: fc.nat() }),
  fc.record({ t: fc.constant('fetch' as const), finalized: fc.nat(), height, hash }),
);

messageCodecTests<Message>({
  forEach: (holds) => fc.assert(fc.property(message, fc.nat(), holds), { numRuns: 150 }),
  encode: (one) => encodeMessage(one, table),
  decode: (bytes) => decodeMessage(bytes, shape),
  describe: describeMessage,
  readers: [
    (bytes) => readStatement(bytes),
    (bytes) => readFinalityProof(bytes, table),
    (bytes) => decodeBallot(bytes),
  ],
});

describe('proofs', () => {
  it('whether two votes are evidence does not depend on their order', async () => {
    await fc.assert(
      fc.property(vote, vote, (a, b) => {
        const [one, two] = [a, { ...b, height: a.height }].map(voteStatement);
        expect(offenceOf(one!, two!)).toBe(offenceOf(two!, one!));
      }),
      { numRuns: 200 },
    );
  });

  it('a ballot round-trips', async () => {
    const key = fc.constantFrom('', 'ab'.repeat(32));
    await fc.assert(
      fc.property(fc.record({ proposed: key, notarized: key, finalized: key, dummy: fc.boolean() }), (ballot) => {
        expect(decodeBallot(encodeBallot(ballot))).toEqual(ballot);
      }),
    );
  });
});
