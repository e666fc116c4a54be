// @module-tag slow
import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { splitIntoChunks, type Chunk } from '../src/chunks/chunking.ts';
import { IncomingOffers } from '../src/chunks/incoming-offers.ts';
import { decodeHeld, encodeOffer } from '../src/chunks/offer.ts';
import { RecentMessages, RETENTION_MICROS } from '../src/chunks/recent-messages.ts';
import { Inbox } from '../src/peer/inbox.ts';
import { Outbox } from '../src/peer/outbox.ts';

const SECOND = 1_000_000;

function noise(length: number, seed = ''): Uint8Array {
  return new Uint8Array(createHash('shake128', { outputLength: length }).update(seed).digest());
}

const VALUE = noise(200_000);

/** One lane, whose sender has sent the first byte of a message and offers the chunks in the middle. */
class Lane {
  readonly delivered: Uint8Array[] = [];
  readonly inbox = new Inbox(1_000_000, (_, bytes) => void this.delivered.push(bytes));
  readonly #outbox = new Outbox(Number.POSITIVE_INFINITY);
  readonly chunks: readonly Chunk[];
  /** Null until the offer has been answered. */
  held: Chunk[] | null = null;

  constructor(message: Uint8Array, chunks = splitIntoChunks(message).slice(1, -1)) {
    this.chunks = chunks;
    this.#outbox.add(1, message);
    this.sendFrame(1);
  }

  offer(offers: IncomingOffers, from: string, now = 0): this {
    const offer = this.inbox.readOffer(encodeOffer({ patienceMs: 10_000, chunks: this.chunks }), (bits) => {
      this.held = decodeHeld(bits, this.chunks);
      this.#outbox.omit(this.held);
    });
    if (offer !== null) offers.add(from, offer, now);
    return this;
  }

  sendFrame(frameBytes: number): void {
    for (const part of this.#outbox.take(frameBytes)) this.inbox.part(part.channel, part.remaining, part.payload);
  }

  finish(frameBytes = 2800): void {
    while (this.#outbox.length > 0) this.sendFrame(frameBytes);
  }

  hasDelivered(message: Uint8Array): boolean {
    return this.delivered.length === 1 && Buffer.compare(this.delivered[0]!, message) === 0;
  }
}

function receiverHolding(...messages: Uint8Array[]): IncomingOffers {
  const recent = new RecentMessages(8 * 1024 * 1024);
  for (const message of messages) recent.add(message, () => 0);
  return new IncomingOffers(recent);
}

describe('an offer of chunks', () => {
  it('yields the original message, whatever parts of it the receiver holds', async () => {
    const slices = fc.array(fc.tuple(fc.nat(VALUE.length), fc.nat(80_000)), { maxLength: 4 });
    await fc.assert(
      fc.property(slices, fc.integer({ min: 500, max: 65_536 }), (held, frameBytes) => {
        const offers = receiverHolding(...held.map(([start, length]) => VALUE.slice(start, start + length)));
        const lane = new Lane(VALUE).offer(offers, 'n1');
        lane.finish(frameBytes);
        expect(lane.hasDelivered(VALUE)).toBe(true);
      }),
      { numRuns: 20 },
    );
  });

  it('finds a value at another offset of another message', () => {
    const lane = new Lane(VALUE).offer(receiverHolding(new Uint8Array([...noise(777, 'header'), ...VALUE])), 'n1');
    expect(lane.held!.length).toBeGreaterThanOrEqual(lane.chunks.length - 2);
  });

  it('waits for a peer that is sending the same chunks, but no longer than its sender allows', () => {
    const offers = receiverHolding();
    const trickling = new Lane(VALUE).offer(offers, 'n1');
    const waiting = new Lane(VALUE).offer(offers, 'n2');
    for (let second = 1; second <= 10; second++) {
      expect(waiting.held).toBeNull();
      trickling.sendFrame(1);
      offers.answerDue(second * SECOND);
    }
    expect(waiting.held).toEqual([]);
  });

  it('does not wait for a peer that is sending other chunks', () => {
    const offers = receiverHolding();
    new Lane(noise(200_000, 'other')).offer(offers, 'n1');
    expect(new Lane(VALUE).offer(offers, 'n2').held).toEqual([]);
  });

  it.for([
    ['uses', VALUE, true],
    ['does not use forged', noise(VALUE.length, 'forged'), false],
  ] as const)('%s chunks from a peer that has stopped halfway', ([, sent, isUsed]) => {
    const offers = receiverHolding();
    const stopped = new Lane(sent, splitIntoChunks(VALUE).slice(1, -1)).offer(offers, 'n1');
    stopped.sendFrame(100_000);
    const lane = new Lane(VALUE).offer(offers, 'n2');
    offers.answerDue(3 * SECOND);
    lane.finish();
    expect(lane.held!.length > 0).toBe(isUsed);
    expect(lane.hasDelivered(VALUE)).toBe(true);
  });

  it('never changes a message that has been delivered', () => {
    const lane = new Lane(VALUE);
    const offer = lane.inbox.readOffer(encodeOffer({ patienceMs: 0, chunks: lane.chunks }), () => {})!;
    lane.finish();
    offer.answer(lane.chunks.map(({ start, end }) => new Uint8Array(end - start)));
    expect(lane.hasDelivered(VALUE)).toBe(true);
  });

  it('is a protocol violation if it is malformed, repeated, or not within the rest of a message', () => {
    const all = splitIntoChunks(VALUE);
    const offers = receiverHolding();
    const [malformed, finished] = [new Lane(VALUE), new Lane(VALUE)];
    malformed.inbox.readOffer(new Uint8Array(41), () => {});
    finished.finish();
    const lanes = [
      malformed,
      finished.offer(offers, 'n1'),
      new Lane(VALUE).offer(offers, 'n1').offer(offers, 'n1'),
      new Lane(VALUE, []).offer(offers, 'n1'),
      new Lane(VALUE, all.slice(0, -1)).offer(offers, 'n1'),
      new Lane(VALUE, all.slice(1)).offer(offers, 'n1'),
    ];
    for (const { inbox } of lanes) expect(inbox.fault).toBe('an invalid offer of chunks');
  });

  it('does not let a fragment skip chunks that the receiver lacks', () => {
    const { inbox } = new Lane(VALUE).offer(receiverHolding(), 'n1');
    inbox.part(1, 0, Uint8Array.of(1));
    expect(inbox.fault).toBe('inconsistent message fragments');
  });
});

it('forgets messages after two minutes, or once 8 MiB have followed', () => {
  const digests = new Set(splitIntoChunks(VALUE).map(({ digest }) => digest));
  const [aged, displaced] = [new RecentMessages(8 * 1024 * 1024), new RecentMessages(8 * 1024 * 1024)];
  for (const recent of [aged, displaced]) recent.add(VALUE, () => 0);
  aged.expire(RETENTION_MICROS - 1);
  expect(aged.find(digests).size).toBe(digests.size);

  aged.expire(RETENTION_MICROS);
  displaced.add(new Uint8Array(8 * 1024 * 1024).subarray(0, 200_000), () => 0);
  expect([aged.find(digests).size, displaced.find(digests).size]).toEqual([0, 0]);
});

it('keeps a message of less than 128 KiB only for two minutes after an offer', () => {
  const isKept = (offeredAt: number | null, now: number): boolean => {
    const [recent, message] = [new RecentMessages(8 * 1024 * 1024), VALUE.slice(0, 100_000)];
    if (offeredAt !== null) recent.noteOffer(offeredAt);
    recent.add(message, () => now);
    return recent.find(new Set(splitIntoChunks(message).map(({ digest }) => digest))).size > 0;
  };
  expect([isKept(null, SECOND), isKept(0, SECOND), isKept(0, RETENTION_MICROS)]).toEqual([false, true, false]);
});
