// @module-tag slow
import { isHyperSyncError } from '@hypersync/base';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeGenesis, encodeGenesis, type Genesis } from '../../src/epoch/epoch.ts';
import { decodePeerMessage, encodePeerMessage, type PeerMessage } from '../../src/epoch/peer-messages.ts';

const text = fc.string({ maxLength: 20, unit: 'grapheme' });
const bytes = fc.uint8Array({ maxLength: 100 });
const count = fc.maxSafeNat();

const messages: fc.Arbitrary<PeerMessage> = fc.oneof(
  fc.record({ t: fc.constant('at' as const), epoch: count, digest: text, runs: fc.boolean() }),
  fc.record({ t: fc.constant('want' as const), digest: text, offset: count }),
  fc.record({ t: fc.constant('part' as const), digest: text, offset: count, total: count, bytes }),
  fc.record({ t: fc.constant('prepare' as const), id: count, epoch: bytes }),
  fc.record({ t: fc.constant('ready' as const), id: count, problem: text }),
  fc.record({ t: fc.constant('vouch' as const), epoch: count, genesis: text, plugin: text, signature: bytes }),
  fc.record({ t: fc.constant('handshake' as const), epoch: count, record: text, introduction: text }),
  fc.record({
    t: fc.constant('capacity' as const),
    capacity: fc.record({ limit: count, transactionOperations: count, deletionBytes: count, stateBytes: count }),
    isReply: fc.boolean(),
  }),
  fc.record({ t: fc.constant('supports' as const), run: count, runtime: count, plugin: count }),
  fc.record({ t: fc.constant('outdated' as const), epoch: count, run: count }),
  fc.record({
    t: fc.constant('progress' as const),
    epoch: count,
    run: count,
    recordsAtStart: count,
    records: count,
    applied: count,
    hasQuorum: fc.boolean(),
    runtime: text,
    plugin: text,
    prepared: text,
  }),
  fc.record({ t: fc.constant('over' as const) }),
  fc.record({ t: fc.constant('data-lost' as const), epoch: count }),
);

const ids = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 5 });
const members = ids.map((all) =>
  all.sort((a, b) => (a < b ? -1 : 1)).map((id) => ({ id, address: 'x:1', weight: 1, publicKey: '' })),
);
const config = fc.dictionary(fc.string({ maxLength: 5 }), fc.oneof(fc.boolean(), fc.integer(), fc.string()));
const geneses: fc.Arbitrary<Genesis> = fc.record({
  epoch: fc.record({ number: fc.integer({ min: 1 }), mechanism: fc.string(), config, members }),
  transferred: fc.oneof(
    fc.record({ kind: fc.constantFrom('nothing' as const, 'awaited' as const) }),
    fc.record({ kind: fc.constant('application' as const), snapshot: bytes }),
    fc.record({ kind: fc.constant('own' as const), state: bytes }),
  ),
});

/**
 * Valid encodings that are truncated or have a few bytes changed. They get further into a decoder than random bytes.
 */
const damaged = (whole: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc.tuple(whole, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 4 }), fc.nat()).map(([good, changes, cut]) => {
    const bad = good.slice(0, cut % 3 === 0 ? cut % (good.length + 1) : good.length);
    for (const [at, value] of changes) if (bad.length > 0) bad[at % bad.length] = value;
    return bad;
  });

it('peer messages and genesis records survive a round trip', async () => {
  const isUnderstood = (message: PeerMessage): void => {
    expect(decodePeerMessage(encodePeerMessage(message))).toEqual(message);
  };
  await fc.assert(fc.property(messages, isUnderstood));
  const isTheSame = (beginning: Genesis): void => {
    expect(decodeGenesis(encodeGenesis(beginning), 'it')).toEqual(beginning);
  };
  await fc.assert(fc.property(geneses, isTheSame));
});

it('arbitrary bytes are either rejected or decode to a message that survives a round trip', async () => {
  const sent = fc.oneof(bytes, damaged(messages.map(encodePeerMessage)));
  const isPlain = (input: Uint8Array): void => {
    const message = decodePeerMessage(input);
    if (message !== null) expect(decodePeerMessage(encodePeerMessage(message))).toEqual(message);
  };
  await fc.assert(fc.property(sent, isPlain), { numRuns: 5000 });
});

it('a damaged genesis is either rejected with HS-2050 or well-formed', async () => {
  const isWhole = (input: Uint8Array): void => {
    try {
      const { epoch } = decodeGenesis(input, 'it');
      for (const { id, weight } of epoch.members) expect([typeof id, weight > 0]).toEqual(['string', true]);
    } catch (error) {
      if (!isHyperSyncError(error)) throw error;
      expect(error.code).toBe('HS-2050');
    }
  };
  await fc.assert(fc.property(fc.oneof(bytes, damaged(geneses.map(encodeGenesis))), isWhole), { numRuns: 5000 });
});

it('an oversized storage ID is rejected', () => {
  const named = (introduction: string) =>
    decodePeerMessage(encodePeerMessage({ t: 'handshake', epoch: 1, record: '', introduction }));
  expect(named('x'.repeat(128))).not.toBeNull();
  expect(named('x'.repeat(129))).toBeNull();
});
