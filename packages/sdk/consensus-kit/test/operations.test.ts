import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Outcome, Ticket } from '@hypersync/interface';
import {
  Authenticator,
  SignedBatchPool,
  ByteReader,
  ByteWriter,
  certifierOf,
  RequestTracker,
  EffectsBuilder,
  encodeStopSign,
  Inbox,
  isProven,
  Ledger,
  makeSignedBatch,
  ORIGIN_WINDOW,
  readSignedBatch,
  ServingBudget,
  StateWriter,
  writeSignedBatch,
  type SignedBatch,
  type RequestTrackerOptions,
  type Operation,
} from '../src/index.ts';

const LIMITS = { maxValueBytes: 100, maxBundleBytes: 1000 };
const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));

function append(text: string, session = 0, sequence = 0): Operation {
  return { kind: 'append', session, sequence, value: bytes(text) };
}

function batch(origin: string, number: number, operations: Operation[], incarnation = 1): SignedBatch {
  return makeSignedBatch(origin, incarnation, number, operations, new Uint8Array([number & 0xff]));
}

function fingerprint(part: { writeTo(state: StateWriter): void }): string {
  const writer = new StateWriter();
  part.writeTo(writer);
  return Buffer.from(writer.finish()).toString('hex');
}

describe('certificates of single operations', () => {
  /** A mechanism whose proof is the list of batch ids itself. */
  const rules = {
    domain: () => 'test',
    read: (proof: Uint8Array) => ({ bundleIds: new ByteReader(proof).list(9, (r) => r.raw(32)), statements: [] }),
  };
  const believed = (certificate: Uint8Array, value: Uint8Array): Promise<boolean> =>
    isProven(rules, { epoch: 1, members: [{ id: 'a', weight: 1 }], value, certificate, verify: () => true });

  it('prove each operation of a batch of any size, and none that is not in it', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 40 }), fc.nat(), async (size, any) => {
        const operations = Array.from({ length: size }, (_, i) => append(`value ${i}`, i, i));
        const place = any % size;
        const one = batch('a', 3, operations);
        const proof = new ByteWriter()
          .list([batch('b', 1, [append('x')]), one], (w, { id }) => void w.raw(id))
          .finish();
        const certificate = certifierOf(proof, one)(place);
        expect(await believed(certificate, operations[place]!.value)).toBe(true);
        expect(await believed(certificate, bytes('another'))).toBe(false);
        if (size > 1) expect(await believed(certificate, operations[(place + 1) % size]!.value)).toBe(false);
      }),
    );
  });

  it('traverse a batch a constant number of times, not once per operation', () => {
    const operations = Array.from({ length: 1024 }, (_, i) => append(`value ${i}`));
    let reads = 0;
    const counted = new Proxy(operations, {
      get(target, key): unknown {
        if (/^\d+$/.test(String(key))) reads++;
        return Reflect.get(target, key);
      },
    });
    const large = batch('a', 1, counted);
    reads = 0;
    const certify = certifierOf(bytes('proof'), large);
    for (const place of operations.keys()) certify(place);
    expect(reads).toBeGreaterThan(0);
    expect(reads).toBeLessThanOrEqual(3 * operations.length);
  });

  it('are empty and invalid without a proof', async () => {
    expect(certifierOf(new Uint8Array(0), batch('a', 1, [append('x')]))(0)).toEqual(new Uint8Array(0));
    expect(await believed(new Uint8Array(0), bytes('x'))).toBe(false);
  });

  it('never throw on arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), async (any) => {
        expect(await believed(any, any)).toBe(false);
      }),
    );
  });
});

describe('signed batches', () => {
  it('round-trip with the same ID', () => {
    const original = batch('a', 7, [append('x', 3, 9), { ...append(''), kind: 'read' }]);
    const writer = new ByteWriter();
    writeSignedBatch(writer, original);
    const reader = new ByteReader(writer.finish());
    const copy = readSignedBatch(reader, LIMITS);
    expect(reader.done()).toBe(true);
    expect(copy).toEqual(original);
  });

  it.each([
    ['a value above the limit', [append('x'.repeat(101))], 1, 'a'],
    ['more than the batch size limit', Array.from({ length: 20 }, () => append('x'.repeat(90))), 1, 'a'],
    ['no operation', [], 1, 'a'],
    ['batch number zero', [append('x')], 0, 'a'],
    ['no origin', [append('x')], 1, ''],
  ])('refuses %s', (_what, operations, number, origin) => {
    const writer = new ByteWriter();
    writeSignedBatch(writer, batch(origin, number, operations));
    const reader = new ByteReader(writer.finish());
    readSignedBatch(reader, LIMITS);
    expect(reader.ok).toBe(false);
  });
});

describe('the ledger', () => {
  it('delivers a batch once, however often it is decided', () => {
    const ledger = new Ledger({ epoch: 1 });
    const one = batch('a', 1, [append('x'), append('y')]);
    expect(ledger.apply(one).map(({ index }) => index)).toEqual([1, 2]);
    expect(ledger.apply(one)).toEqual([]);
    expect(ledger.index).toBe(2);
  });

  it('rejects a replay from outside the window, and accepts a late batch within it', () => {
    const ledger = new Ledger({ epoch: 1 });
    const early = batch('a', 1, [append('early')]);
    const late = batch('a', 2, [append('late')]);
    ledger.apply(early);
    ledger.apply(batch('a', ORIGIN_WINDOW + 1, [append('far')]));
    expect(ledger.apply(late).length).toBe(1);
    expect(ledger.apply(early)).toEqual([]);
    ledger.apply(batch('a', ORIGIN_WINDOW + 2, [append('farther')]));
    expect(ledger.isDecided(batch('a', 2, [append('other')]))).toBe(true);
  });

  it('ignores batches of an older incarnation once a newer one is decided', () => {
    const ledger = new Ledger({ epoch: 1 });
    ledger.apply(batch('a', 1, [append('new')], 2));
    expect(ledger.apply(batch('a', 5, [append('old')], 1))).toEqual([]);
    expect(ledger.apply(batch('b', 5, [append('other origin')], 1)).length).toBe(1);
  });

  it('deduplicates a client retry through another origin, but not a different value with the same sequence number', () => {
    const ledger = new Ledger({ epoch: 1 });
    ledger.apply(batch('a', 1, [append('x', 4, 1)]));
    expect(ledger.apply(batch('b', 1, [append('x', 4, 1)]))[0]).toMatchObject({ result: 'duplicate', index: 1 });
    expect(ledger.apply(batch('b', 2, [append('forged', 4, 1)]))[0]).toMatchObject({ result: 'delivered', index: 2 });
    expect(ledger.apply(batch('b', 3, [append('x', 0, 0)]))[0]).toMatchObject({ result: 'delivered' });
  });

  it('ends at a stop sign: nothing is delivered after it, not even from the same batch', () => {
    const ledger = new Ledger({ epoch: 1 });
    const sign = { nextEpoch: 2, metadata: bytes('m') };
    const stop: Operation = { kind: 'stop', session: 0, sequence: 0, value: encodeStopSign(sign) };
    const results = ledger.apply(batch('a', 1, [append('x'), stop, append('y')]));
    expect(results.map(({ result }) => result)).toEqual(['delivered', 'stopped', 'sealed']);
    expect(ledger.sealed).toEqual(sign);
    expect(ledger.apply(batch('b', 1, [append('z')]))).toEqual([]);
    expect(ledger.index).toBe(1);
  });

  it('rejects a stop sign for an earlier epoch', () => {
    const ledger = new Ledger({ epoch: 3 });
    const value = encodeStopSign({ nextEpoch: 3, metadata: bytes('') });
    const [result] = ledger.apply(batch('a', 1, [{ kind: 'stop', session: 0, sequence: 0, value }]));
    expect(result?.result).toBe('invalid');
    expect(ledger.sealed).toBeNull();
  });

  it('waits for enough origins to request the same stop sign, if configured', () => {
    const ledger = new Ledger({ epoch: 1, mayStop: (origins) => origins.size >= 2 });
    const stop = (nextEpoch: number): Operation => ({
      kind: 'stop',
      session: 0,
      sequence: 0,
      value: encodeStopSign({ nextEpoch, metadata: bytes('') }),
    });
    ledger.apply(batch('a', 1, [stop(2)]));
    ledger.apply(batch('a', 2, [stop(2)]));
    ledger.apply(batch('b', 1, [stop(3)]));
    expect(ledger.sealed).toBeNull();
    ledger.apply(batch('b', 2, [stop(2)]));
    expect(ledger.sealed?.nextEpoch).toBe(2);
  });

  it('round-trips through its canonical encoding with identical behaviour', () => {
    const ledger = new Ledger({ epoch: 1, mayStop: (origins) => origins.size >= 2 });
    ledger.apply(batch('b', 3, [append('x', 4, 1)]));
    ledger.apply(batch('a', 9, [append('y')]));
    const copy = Ledger.decode(ledger.encode(), { epoch: 1 })!;
    expect(fingerprint(copy)).toBe(fingerprint(ledger));
    for (const one of [ledger, copy]) one.apply(batch('b', 4, [append('x', 4, 1), append('z')]));
    expect(copy.encode()).toEqual(ledger.encode());
    expect(Ledger.decode(ledger.encode().slice(1), { epoch: 1 })).toBeNull();
  });
});

describe('the pool', () => {
  it('keeps each origin within its quota', () => {
    const pool = new SignedBatchPool();
    const ledger = new Ledger({ epoch: 1 });
    const added = Array.from({ length: 40 }, (_, i) =>
      pool.add(batch('flood', i + 1, [append('x'.repeat(2 ** 20))]), ledger),
    );
    expect(added.filter(Boolean).length).toBe(7);
    expect(pool.add(batch('honest', 1, [append('y')]), ledger)).toBe(true);
  });

  it('serves origins round-robin, each in order, within the limits', () => {
    const pool = new SignedBatchPool();
    const ledger = new Ledger({ epoch: 1 });
    for (const number of [3, 1, 2]) pool.add(batch('a', number, [append('x')]), ledger);
    pool.add(batch('b', 1, [append('x')]), ledger);
    const name = ({ origin, number }: SignedBatch): string => `${origin}${number}`;
    expect(pool.select({ bytes: 1000, count: 10 }, new Set()).map(name)).toEqual(['a1', 'b1', 'a2', 'a3']);
    expect(pool.select({ bytes: 1000, count: 10 }, new Set(), 1).map(name)[0]).toBe('b1');
    expect(pool.select({ bytes: 1000, count: 2 }, new Set()).length).toBe(2);
    expect(pool.select({ bytes: 1, count: 2 }, new Set())).toEqual([]);
    expect(
      pool.select({ bytes: 1000, count: 9 }, new Set([pool.get(batch('b', 1, [append('x')]).key)!.key])).length,
    ).toBe(3);
  });

  it('accepts the batches of a restarted origin even if older ones fill its quota', () => {
    const pool = new SignedBatchPool();
    const ledger = new Ledger({ epoch: 1 });
    const large = (number: number, incarnation: number): SignedBatch =>
      batch('a', number, [append('x'.repeat(2 ** 20))], incarnation);
    const before = Array.from({ length: 7 }, (_, i) => large(i + 1, 1));
    for (const one of before) expect(pool.add(one, ledger)).toBe(true);
    expect(pool.add(batch('a', 1, [append('y')], 2), ledger)).toBe(true);
    expect(pool.size).toBe(8); // what fits beside it stays
    for (let number = 2; number <= 8; number++) expect(pool.add(large(number, 2), ledger)).toBe(true);
    expect(pool.add(before[0]!, ledger)).toBe(false);
    expect(before.some(({ key }) => pool.has(key))).toBe(false);
  });

  it('treats a stored batch as verified only with the signature that was verified', () => {
    const pool = new SignedBatchPool();
    const known = batch('a', 1, [append('x')]);
    const corrupted = { ...known, signature: new Uint8Array([99]) };
    pool.add(known, new Ledger({ epoch: 1 }));
    expect(pool.unverified([known])).toEqual([]);
    expect(pool.unverified([known, corrupted])).toMatchObject([{ signer: 'a', signature: corrupted.signature }]);
  });

  it('discards decided batches and rejects them afterwards', () => {
    const pool = new SignedBatchPool();
    const ledger = new Ledger({ epoch: 1 });
    const one = batch('a', 1, [append('x')]);
    pool.add(one, ledger);
    ledger.apply(one);
    pool.prune(ledger);
    expect(pool.size).toBe(0);
    expect(pool.add(one, ledger)).toBe(false);
  });
});

describe('the request tracker', () => {
  function tracker(overrides: Partial<RequestTrackerOptions> = {}) {
    const fx = new EffectsBuilder<'total-order'>();
    const authenticator = new Authenticator<'total-order'>({
      self: 'a',
      members: ['a'],
      domain: 'test',
      epoch: 1,
      maxPayload: 64,
    });
    const options = {
      self: 'a',
      epoch: 1,
      incarnation: 1,
      limits: LIMITS,
      maxPending: 4,
      ticketTimeout: 1000,
      ...overrides,
    };
    const ledger = new Ledger({ epoch: 1 });
    const subject = new RequestTracker(options);
    const outcomes = (): Map<Ticket, Outcome<'total-order'>> =>
      new Map(fx.take().resolve.map(({ ticket, outcome }) => [ticket, outcome]));
    const propose = (ticket: number, text: string, session = 0, sequence = 0, now = 0): void =>
      subject.accept(
        fx,
        now,
        { t: 'propose', ticket, op: { kind: 'append', value: bytes(text) }, session, sequence },
        ledger,
      );
    const batches = (): SignedBatch[] => {
      subject.flush(fx, authenticator);
      return fx.take().crypto.flatMap(({ token }) => {
        const statement = authenticator.signed(fx, token, new Uint8Array([1]));
        const finished = statement === null ? null : subject.signed(statement);
        return finished === null ? [] : [finished];
      });
    };
    return { fx, authenticator, ledger, subject, outcomes, propose, batches };
  }

  it('batches waiting operations and resolves each ticket with its own index', () => {
    const { fx, ledger, subject, outcomes, propose, batches } = tracker();
    propose(1, 'x');
    propose(2, 'y');
    const [one, ...none] = batches();
    expect(none).toEqual([]);
    subject.applied(fx, one!, ledger.apply(one!));
    const answers = outcomes();
    expect(answers.get(1)).toMatchObject({ kind: 'committed', position: { index: 1 } });
    expect(answers.get(2)).toMatchObject({ kind: 'committed', position: { index: 2 } });
    expect(subject.pending).toBe(0);
  });

  it('rejects oversized, excess, unsupported and invalid operations', () => {
    const { fx, ledger, subject, outcomes, propose } = tracker();
    propose(1, 'x'.repeat(101));
    for (const ticket of [2, 3, 4, 5, 6]) propose(ticket, 'x');
    subject.accept(fx, 0, { t: 'read', ticket: 7, level: 'causal', key: '' }, ledger);
    subject.accept(fx, 0, { t: 'stop', ticket: 8, sign: { nextEpoch: 1, metadata: bytes('') } }, ledger);
    const answers = outcomes();
    expect(answers.get(1)).toMatchObject({ kind: 'rejected', reason: 'too-large' });
    expect(answers.get(6)).toMatchObject({ kind: 'rejected', reason: 'overloaded', retryable: true });
    expect(answers.get(7)).toMatchObject({ kind: 'rejected', reason: 'unsupported' });
    expect(answers.get(8)).toMatchObject({ kind: 'rejected', reason: 'invalid' });
    expect([...answers.keys()]).toEqual([1, 6, 7, 8]);
  });

  it('attaches a retry to a pending operation, and resolves it immediately if already decided', () => {
    const { fx, ledger, subject, outcomes, propose, batches } = tracker();
    propose(1, 'x', 5, 1);
    propose(2, 'x', 5, 1);
    const [one] = batches();
    expect(one!.operations.length).toBe(1);
    subject.applied(fx, one!, ledger.apply(one!));
    propose(3, 'x', 5, 1);
    const answers = outcomes();
    for (const ticket of [1, 2, 3])
      expect(answers.get(ticket)).toMatchObject({ kind: 'committed', position: { index: 1 } });
  });

  it('resolves a ticket whose operation was decided through another member', () => {
    const { fx, ledger, subject, outcomes, propose, batches } = tracker();
    propose(1, 'x', 5, 1);
    const [own] = batches();
    const other = batch('b', 1, [append('x', 5, 1)]);
    subject.applied(fx, other, ledger.apply(other));
    expect(outcomes().get(1)).toMatchObject({ kind: 'committed', position: { index: 1 } });
    subject.applied(fx, own!, ledger.apply(own!));
    expect(outcomes().size).toBe(0);
    expect(ledger.index).toBe(1);
  });

  it('resolves a timed-out ticket as unknown, and only once', () => {
    const { fx, ledger, subject, outcomes, propose, batches } = tracker();
    propose(1, 'x', 0, 0, 500);
    const [one] = batches();
    expect(subject.nextDeadline()).toBe(1500);
    subject.expire(fx, 1499);
    expect(outcomes().size).toBe(0);
    subject.expire(fx, 1500);
    expect(outcomes().get(1)).toEqual({ kind: 'unknown' });
    subject.applied(fx, one!, ledger.apply(one!));
    expect(outcomes().size).toBe(0);
    expect(subject.nextDeadline()).toBeNull();
  });

  it('rejects pending tickets when the epoch is sealed, but still deduplicates decided operations', () => {
    const { fx, ledger, subject, outcomes, propose } = tracker();
    const before = batch('b', 1, [append('x', 5, 1)]);
    const value = encodeStopSign({ nextEpoch: 2, metadata: bytes('') });
    ledger.apply(before);
    propose(1, 'y');
    ledger.apply(batch('b', 2, [{ kind: 'stop', session: 0, sequence: 0, value }]));
    subject.sealed(fx);
    propose(2, 'z');
    propose(3, 'x', 5, 1);
    const answers = outcomes();
    expect(answers.get(1)).toMatchObject({ kind: 'rejected', reason: 'sealed' });
    expect(answers.get(2)).toMatchObject({ kind: 'rejected', reason: 'sealed' });
    expect(answers.get(3)).toMatchObject({ kind: 'committed', position: { index: 1 } });
  });

  it('resolves tickets that an installed snapshot covers as committed or unknown, and keeps the rest pending', () => {
    const { fx, subject, outcomes, propose, batches } = tracker();
    propose(1, 'x', 5, 1);
    propose(2, 'y');
    const [first] = batches();
    propose(3, 'z');
    const [second] = batches();
    const theirs = new Ledger({ epoch: 1 });
    theirs.apply(first!);
    subject.installed(fx, theirs);
    const answers = outcomes();
    expect(answers.get(1)).toMatchObject({ kind: 'committed', position: { index: 1 } });
    expect(answers.get(2)).toEqual({ kind: 'unknown' });
    subject.applied(fx, second!, theirs.apply(second!));
    expect(outcomes().get(3)).toMatchObject({ kind: 'committed', position: { index: 3 } });
  });

  it('rejects operations while the queue is full, and accepts them once it drains', () => {
    const limits = { maxValueBytes: 2 ** 20, maxBundleBytes: 2 ** 20 + 280 };
    const { fx, ledger, subject, outcomes, propose, batches } = tracker({ limits, maxPending: 100 });
    for (let ticket = 1; ticket <= 40; ticket++) propose(ticket, 'x'.repeat(2 ** 20));
    const refused = outcomes();
    expect(refused.size).toBe(24);
    expect(refused.get(40)).toMatchObject({ kind: 'rejected', reason: 'overloaded', retryable: true });
    for (const one of batches()) subject.applied(fx, one, ledger.apply(one));
    propose(41, 'x'.repeat(2 ** 20));
    expect(outcomes().get(41)).toBeUndefined();
  });

  it('signs only as many batches as the pools can hold, and the rest after a decision', () => {
    const limits = { maxValueBytes: 2 ** 20, maxBundleBytes: 2 ** 20 + 280 };
    const { fx, ledger, subject, outcomes, propose, batches } = tracker({ limits, maxPending: 100 });
    const pool = new SignedBatchPool();
    for (let ticket = 1; ticket <= 12; ticket++) propose(ticket, 'x'.repeat(2 ** 20));
    const committed = new Set<Ticket>();
    for (let round = 0; subject.pending > 0 && round < 20; round++) {
      for (const one of batches()) expect(pool.add(one, ledger)).toBe(true);
      const [oldest] = pool.select({ bytes: 2 ** 21, count: 1 }, new Set());
      subject.applied(fx, oldest!, ledger.apply(oldest!));
      pool.prune(ledger);
      for (const [ticket, { kind }] of outcomes()) if (kind === 'committed') committed.add(ticket);
    }
    expect(committed.size).toBe(12);
  });

  it('has independent clones', () => {
    const { fx, ledger, subject, propose, batches } = tracker();
    propose(1, 'x', 5, 1);
    const [one] = batches();
    const copy = subject.clone();
    expect(fingerprint(copy)).toBe(fingerprint(subject));
    subject.applied(fx, one!, ledger.apply(one!));
    expect(copy.pending).toBe(1);
    expect(fingerprint(copy)).not.toBe(fingerprint(subject));
  });
});

describe('bounds per peer', () => {
  it('an inbox limits the bytes held per peer', () => {
    const inbox = new Inbox<string>(100);
    const tag = inbox.enter('a', 'first', 80);
    expect(inbox.enter('a', 'second', 30)).toBeNull();
    expect(inbox.enter('b', 'other', 30)).not.toBeNull();
    expect(inbox.leave(tag!)?.message).toBe('first');
    expect(inbox.leave(tag!)).toBeNull();
    expect(inbox.enter('a', 'third', 100)).not.toBeNull();
  });

  it('a budget allows one reply per window of any size, and further replies only if they fit', () => {
    const budget = new ServingBudget(1000, 100);
    expect(budget.spend('a', 500, 0)).toBe(true);
    expect(budget.spend('a', 1, 999)).toBe(false);
    expect(budget.spend('b', 60, 999)).toBe(true);
    expect(budget.spend('b', 60, 999)).toBe(false);
    expect(budget.spend('a', 1, 1000)).toBe(true);
  });

  it('a peer over its budget gets nothing more in that window, and no response is built', () => {
    const budget = new ServingBudget(1000, 100);
    const fx = new EffectsBuilder();
    let made = 0;
    const answer = (peer: string, bytes: number, now: number): void =>
      budget.answer(fx, peer, now, () => {
        made++;
        return new Uint8Array(bytes);
      });
    for (const bytes of [60, 60, 1, 1]) answer('a', bytes, 0);
    answer('b', 100, 0);
    answer('b', 1, 0);
    answer('a', 2, 1000);
    expect(fx.take().send.map(({ to, bytes }) => [to, bytes.length])).toEqual([
      ['a', 60],
      ['b', 100],
      ['a', 2],
    ]);
    expect(made).toBe(4);
  });
});

it('a decoded batch does not retain the buffer of its message', () => {
  const sent = batch('a', 1, [append('x'.repeat(90)), append(''), append('y'.repeat(80))]);
  const writer = new ByteWriter();
  writeSignedBatch(writer, sent);
  const message = writer.finish();
  const read = readSignedBatch(new ByteReader(message), LIMITS);
  message.fill(0);
  expect(read).toEqual(sent);
});
