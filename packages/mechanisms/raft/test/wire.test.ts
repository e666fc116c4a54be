import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteWriter, Sessions } from '@hypersync/consensus-kit';
import { decodeConfiguration, encodeConfiguration, stable, type Configuration } from '../src/configuration.ts';
import { encodeStopSign, newEntry, type EntryKind } from '../src/entry.ts';
import { decodeMessage, describeMessage, encodeMessage, type Message } from '../src/messages.ts';
import { decodePayload, encodePayload } from '../src/storage.ts';

const EPOCH = 3;
const count = fc.oneof(fc.nat({ max: 5 }), fc.nat({ max: 2 ** 40 }));
const bytes = fc.uint8Array({ maxLength: 40 });
const type = <T extends string>(one: T): fc.Arbitrary<T> => fc.constant(one);

const names = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 8 }), { minLength: 1, maxLength: 6 });
const weighed = (ids: readonly string[]) => ids.map((id, i) => ({ id, weight: i + 1 }));
const configuration: fc.Arbitrary<Configuration> = fc
  .tuple(names, fc.nat({ max: 5 }), fc.option(names))
  .map(([ids, cut, outgoing]) => {
    const voters = ids.slice(0, ids.length - Math.min(cut, ids.length - 1));
    return { voters: weighed(voters), outgoing: weighed(outgoing ?? []), learners: ids.slice(voters.length) };
  });

/** The valid values of an entry or a forwarded proposal depend on its kind. */
const content: fc.Arbitrary<{ readonly kind: EntryKind; readonly value: Uint8Array }> = fc.oneof(
  fc.record({ kind: type('append'), value: bytes }),
  fc.record({ kind: type('config'), value: configuration.map(encodeConfiguration) }),
  fc.record({ kind: type('stop'), value: fc.tuple(count, bytes).map(([epoch, rest]) => encodeStopSign(epoch, rest)) }),
);
const proposal = { boot: count, serial: count, session: count, sequence: count };

/** Terms rise along the log, up to the leader's own. */
const append: fc.Arbitrary<Message> = fc
  .record({
    prevIndex: count,
    prevTerm: count,
    commit: count,
    entries: fc.array(fc.tuple(fc.nat({ max: 3 }), content, fc.record(proposal), count, count), { maxLength: 4 }),
  })
  .map(({ entries, ...rest }) => {
    let term = rest.prevTerm;
    const log = entries.map(([later, what, named, earliest, width]) => {
      term += later;
      return newEntry(term, { ...what, ...named, proposer: 'n1' }, earliest, earliest + width);
    });
    return { type: 'append', term, ...rest, entries: log };
  });

const message: fc.Arbitrary<Message> = fc.oneof(
  append,
  fc.record({
    type: type('vote'),
    pre: fc.boolean(),
    transfer: fc.boolean(),
    term: count,
    lastIndex: count,
    lastTerm: count,
  }),
  fc.record({ type: type('vote-reply'), pre: fc.boolean(), term: count, granted: fc.boolean() }),
  fc.record({
    type: type('append-reply'),
    term: count,
    ok: fc.boolean(),
    index: count,
    hint: count,
    hintTerm: count,
  }),
  fc.record({ type: type('heartbeat'), term: count, commit: count, round: count }),
  fc.record({ type: type('heartbeat-reply'), term: count, round: count }),
  fc.record({ type: type('commit'), term: count, commit: count }),
  fc.record({
    type: type('snapshot'),
    term: fc.constant(9),
    index: fc.constant(7),
    indexTerm: fc.nat(9),
    decision: count,
    total: fc.constant(99),
    offset: fc.nat(59),
    bytes,
  }),
  fc.record({ type: type('snapshot-reply'), term: count, index: count, received: count }),
  fc
    .tuple(content, fc.record({ term: count, ...proposal }))
    .map(([what, named]) => ({ type: 'forward', ...named, ...what }) as Message),
  fc.record({
    type: type('forward-reply'),
    term: count,
    boot: count,
    serial: count,
    reason: fc.constantFrom(null, 'overloaded' as const, 'sealed' as const),
  }),
  fc.record({ type: type('read'), term: count, boot: count, id: count, lease: fc.boolean() }),
  fc.record({ type: type('read-reply'), term: count, boot: count, id: count, index: fc.option(count) }),
  fc.record({ type: type('timeout-now'), term: count, released: count }),
);

const DECISIONS = 1000;
const payload = fc
  .tuple(configuration, fc.array(fc.tuple(count, count), { maxLength: 5 }), bytes)
  .map(([members, operations, state]) => {
    const sessions = new Sessions();
    for (const [i, [session, sequence]] of operations.entries()) sessions.remember(session, sequence, i + 1);
    return encodePayload(members, sessions, DECISIONS, state);
  });

/** One small thing wrong: the end, a byte, or one too many. */
const damaged = (whole: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc.tuple(whole, fc.nat(), fc.nat(255), fc.nat(2)).map(([good, at, byte, how]) => {
    const place = at % good.length;
    if (how === 0) return good.slice(0, place);
    if (how === 1) return good.with(place, byte);
    return Uint8Array.of(...good.subarray(0, place), byte, ...good.subarray(place));
  });
const nearly = (whole: fc.Arbitrary<Uint8Array>): fc.Arbitrary<Uint8Array> =>
  fc.oneof(fc.uint8Array({ maxLength: 200 }), damaged(whole), whole);

describe('messages', () => {
  it('round-trip, and decode only in their own epoch', async () => {
    await fc.assert(
      fc.property(message, (m) => {
        const wire = encodeMessage(EPOCH, m);
        const read = decodeMessage(EPOCH, wire);
        expect(read?.type).toBe(m.type);
        expect(encodeMessage(EPOCH, read!)).toEqual(wire);
        expect(decodeMessage(EPOCH + 1, wire)).toBeNull();
        expect(describeMessage(wire)).toContain(`raft ${m.type} `);
      }),
      { numRuns: 500 },
    );
  });

  it('have a canonical encoding, and decoding never throws', async () => {
    await fc.assert(
      fc.property(nearly(message.map((m) => encodeMessage(EPOCH, m))), (wire) => {
        const read = decodeMessage(EPOCH, wire);
        if (read !== null) expect(encodeMessage(EPOCH, read)).toEqual(wire);
        expect(typeof describeMessage(wire)).toBe('string');
      }),
      { numRuns: 2000 },
    );
  });

  it('cannot force a large allocation with a forged count or length', () => {
    const head = (kind: number): ByteWriter => new ByteWriter().u8(1).varint(EPOCH).u8(kind).varint(1);
    const [appendKind, snapshotKind, forwardKind] = [2, 7, 9];
    const forged = [
      head(appendKind).varint(0).varint(0).varint(0).varint(65_536),
      head(snapshotKind)
        .varint(1)
        .varint(1)
        .varint(1)
        .varint(2 ** 50)
        .varint(0)
        .varint(2 ** 30),
      head(forwardKind)
        .u8(1)
        .varint(1)
        .varint(1)
        .varint(1)
        .varint(1)
        .varint(2 ** 50),
    ];
    for (const writer of forged) expect(decodeMessage(EPOCH, writer.finish())).toBeNull();
  });
});

describe('configurations', () => {
  it('have a canonical encoding, and decoding never throws', async () => {
    await fc.assert(
      fc.property(nearly(configuration.map(encodeConfiguration)), (wire) => {
        const read = decodeConfiguration(wire);
        if (read !== null) expect(encodeConfiguration(read)).toEqual(wire);
      }),
      { numRuns: 2000 },
    );
    await fc.assert(
      fc.property(configuration, (c) => {
        expect(decodeConfiguration(encodeConfiguration(c))).toEqual(c);
      }),
    );
  });

  it('are rejected with no voters, a duplicate or empty name, zero weight or too many members', () => {
    const good = [{ id: 'a', weight: 1 }];
    const sides = [
      [...good, ...good],
      [{ id: '', weight: 1 }],
      [{ id: 'a', weight: 0 }],
      Array.from({ length: 1025 }, (_, i) => ({ id: `n${i}`, weight: 1 })),
    ];
    const read = (c: Configuration) => decodeConfiguration(encodeConfiguration(c));
    expect(read(stable([]))).toBeNull();
    for (const side of sides) {
      expect(read(stable(side))).toBeNull();
      expect(read({ ...stable(good), outgoing: side })).toBeNull();
    }
  });
});

describe('the payload of a snapshot', () => {
  it('has a canonical encoding, and decoding never throws', async () => {
    const again = (wire: Uint8Array): Uint8Array | null => {
      const read = decodePayload(wire);
      return read === null ? null : encodePayload(read.configuration, read.sessions, DECISIONS, read.state);
    };
    await fc.assert(
      fc.property(payload, (wire) => {
        expect(again(wire)).toEqual(wire);
      }),
    );
    await fc.assert(
      fc.property(nearly(payload), (wire) => {
        const first = again(wire);
        if (first !== null) expect(again(first)).toEqual(first);
      }),
      { numRuns: 2000 },
    );
  });

  it('holds no more session entries than a leader would send', () => {
    const writer = new ByteWriter();
    writer.raw(encodeConfiguration(stable([{ id: 'a', weight: 1 }]))).varint(2 ** 20);
    for (let i = 1; i <= 20_000; i++) writer.varint(1).varint(i).varint(i);
    expect(decodePayload(writer.finish())).toBeNull();
  });
});
