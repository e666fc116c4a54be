import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WeightTable } from '@hypersync/consensus-kit';
import { messageCodecTests } from '@hypersync/testkit/consensus';
import { makeCheckpoint, proposalStatement, readStatement, type Attestation } from '../src/chain/attestation.ts';
import { makeBlock, readHeader, type Shape } from '../src/chain/block.ts';
import { decodeChainState, encodeChainState } from '../src/chain/chain-state.ts';
import { describeMessage } from '../src/describe-message.ts';
import { readFinalityProof } from '../src/finality-proof.ts';
import { decodeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { decodeEvidence, makeEvidence } from '../src/slashing/offences.ts';
import { decodeProtection, encodeProtection } from '../src/slashing/slash-protection.ts';
import { advance } from '../src/chain/transition.ts';
import { epochWith, extend, world } from './chain.ts';

const ids = ['a', 'b', 'c', 'd', 'e'];
const table = new WeightTable(ids.map((id) => ({ id, weight: 1 })));
const shape: Shape = { table, limits: { maxValueBytes: 64, maxBundleBytes: 4096 } };

const root = fc.uint8Array({ minLength: 32, maxLength: 32 });
const signature = fc.uint8Array({ maxLength: 80 });
const validator = fc.constantFrom(...ids);
const slot = fc.nat({ max: 2 ** 30 });
const attestation: fc.Arbitrary<Attestation> = fc
  .record({ validator, signature, slot, head: root, source: slot, root, length: fc.integer({ min: 1, max: 99 }) })
  .map(({ validator: by, signature: signed, slot: at, head, source, root: to, length }) => ({
    validator: by,
    signature: signed,
    data: { slot: at, head, source: makeCheckpoint(source, head), target: makeCheckpoint(source + length, to) },
  }));
const evidence = fc.record({ culprit: validator, slot, signature }).map(({ culprit, slot: at, signature: signed }) => {
  const [one, two] = [1, 2].map((fill) => ({
    payload: proposalStatement(at, new Uint8Array(32).fill(fill)),
    signature: signed,
  }));
  return makeEvidence(culprit, one!, two!)!;
});
const request = fc.record({ validator, sequence: fc.integer({ min: 1, max: 2 ** 40 }), signature });
const signedBlock = fc
  .record({
    slot,
    proposer: validator,
    parentRoot: root,
    attestations: fc.array(attestation, { maxLength: 4 }),
    evidence: fc.array(evidence, { maxLength: 2 }),
    requests: fc.array(request, { maxLength: 3 }),
  })
  .chain((body) =>
    signature.map((signed) => ({ block: makeBlock({ ...body, bundles: [] }, table), signature: signed })),
  );
const message: fc.Arbitrary<Message> = fc.oneof(
  fc.record({ t: fc.constant('block' as const), signed: signedBlock }),
  fc.record({ t: fc.constant('blocks' as const), blocks: fc.array(signedBlock, { maxLength: 3 }) }),
  fc.record({ t: fc.constant('attestations' as const), attestations: fc.array(attestation, { maxLength: 4 }) }),
  fc.record({
    t: fc.constant('testimony' as const),
    wantsAnswer: fc.boolean(),
    attestations: fc.array(attestation, { maxLength: 4 }),
  }),
  fc.record({ t: fc.constant('requests' as const), requests: fc.array(request, { maxLength: 4 }) }),
  fc.record({ t: fc.constant('fetch' as const), after: fc.nat(), root }),
  fc.record({
    t: fc.constant('status' as const),
    finalizedSlot: slot,
    finalizedRoot: root,
    headSlot: slot,
    head: root,
  }),
);

messageCodecTests<Message>({
  forEach: (holds) => fc.assert(fc.property(message, fc.nat(), holds), { numRuns: 150 }),
  encode: (one) => encodeMessage(one, shape),
  decode: (bytes) => decodeMessage(bytes, shape),
  describe: describeMessage,
  readers: [
    (bytes) => decodeEvidence(bytes),
    (bytes) => decodeChainState(bytes, { ...world(4).rules, table }),
    (bytes) => readFinalityProof(bytes, table),
    (bytes) => readStatement(bytes),
    (bytes) => readHeader(bytes),
    (bytes) => decodeProtection(bytes),
  ],
});

describe('stored and transmitted data', () => {
  const w = world(5);

  it('a corrupted chain state is rejected or decodes to a different state, and never throws', async () => {
    const voted = epochWith(w, epochWith(w, w.genesis, 2, w.ids), 3, w.ids.slice(0, 3));
    const state = extend(w, advance(voted, 16, w.rules), 16, {
      requests: [{ validator: 'n5', sequence: 1, signature: new Uint8Array([1]) }],
    });
    const bytes = encodeChainState(state, w.table);
    expect(encodeChainState(decodeChainState(bytes, w.rules)!, w.table)).toEqual(bytes);
    await fc.assert(
      fc.property(fc.nat({ max: bytes.length - 1 }), fc.integer({ min: 1, max: 255 }), (at, change) => {
        const damaged = bytes.slice();
        damaged[at]! ^= change;
        const read = decodeChainState(damaged, w.rules);
        if (read !== null) expect(encodeChainState(read, w.table)).not.toEqual(bytes);
      }),
      { numRuns: 300 },
    );
  });

  it('the slashing protection record round-trips', async () => {
    const place = fc.integer({ min: -1, max: 2 ** 40 });
    await fc.assert(
      fc.property(fc.record({ proposedSlot: place, source: place, target: place }), (record) => {
        expect(decodeProtection(encodeProtection(record))).toEqual(record);
      }),
    );
  });
});
