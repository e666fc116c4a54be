import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeFrame, readFrame, type Part, type Signals } from '../../src/peer/frame.ts';
import { Inbox } from '../../src/peer/inbox.ts';
import { Outbox } from '../../src/peer/outbox.ts';
import { FRAME_PAYLOAD } from '../../src/grpc/frame-writer.ts';
import { FrameSchema, PartSchema } from '../generated/peer_pb.ts';

type Beat = Required<Signals>;

/** Decodes a frame with the hand-written reader; null if it is malformed. */
function read(bytes: Uint8Array): { parts: Part[]; beat: Beat } | null {
  const parts: Part[] = [];
  const beat: Beat = {
    ping: null,
    pong: null,
    mark: null,
    ack: null,
    flags: null,
    probe: false,
    offer: null,
    held: null,
  };
  const good = readFrame(bytes, {
    part: (channel, remaining, payload) => void parts.push({ channel, remaining, payload }),
    ping: (stamp) => void (beat.ping = stamp),
    pong: (stamp) => void (beat.pong = stamp),
    mark: (number) => void (beat.mark = number),
    ack: (number) => void (beat.ack = number),
    flags: (flags) => void (beat.flags = flags),
    probe: () => void (beat.probe = true),
    offer: (offer) => void (beat.offer = offer),
    held: (held) => void (beat.held = held),
  });
  return good ? { parts, beat } : null;
}

function byGeneratedCode({ parts, beat }: { parts: readonly Part[]; beat: Beat }): Uint8Array {
  const message = create(FrameSchema, { parts: parts.map((part) => create(PartSchema, part)) });
  for (const field of ['ping', 'pong', 'mark', 'ack', 'flags'] as const)
    if (beat[field] !== null) message[field] = beat[field];
  if (beat.probe) message.probe = new Uint8Array(10_000);
  if (beat.offer !== null) message.offer = beat.offer;
  if (beat.held !== null) message.held = beat.held;
  return toBinary(FrameSchema, message);
}

const uint32 = fc.oneof(fc.nat(300), fc.integer({ min: 0, max: 0xffff_ffff }));
const frames = fc.record({
  parts: fc.array(fc.record({ channel: uint32, remaining: uint32, payload: fc.uint8Array({ maxLength: 300 }) })),
  beat: fc.record({
    ping: fc.option(uint32),
    pong: fc.option(uint32),
    mark: fc.option(uint32),
    ack: fc.option(uint32),
    flags: fc.option(uint32),
    probe: fc.nat(9).map((n) => n === 9),
    offer: fc.option(fc.uint8Array()),
    held: fc.option(fc.uint8Array()),
  }),
});

describe('the frame codec', () => {
  it('encodes and decodes like the generated code', async () => {
    await fc.assert(
      fc.property(frames, (frame) => {
        const bytes = byGeneratedCode(frame);
        expect(Buffer.compare(encodeFrame(frame.parts, frame.beat), bytes)).toBe(0);
        expect(read(bytes)).toEqual(frame);
      }),
    );
  });

  it('agrees with the generated code on corrupted bytes', async () => {
    const bent = fc.tuple(frames, fc.array(fc.tuple(fc.nat(), fc.nat(255)), { maxLength: 3 }), fc.nat(3));
    await fc.assert(
      fc.property(bent, ([frame, changes, cut]) => {
        const whole = byGeneratedCode(frame);
        const bytes = Uint8Array.from(whole.subarray(0, whole.length - cut));
        for (const [at, value] of changes) if (bytes.length > 0) bytes[at % bytes.length] = value;
        const mine = read(bytes);
        if (mine === null) return;
        const theirs = fromBinary(FrameSchema, bytes);
        expect(mine.parts).toEqual(
          theirs.parts.map(({ channel, remaining, payload }) => ({ channel, remaining, payload })),
        );
        const { ping = null, pong = null, mark = null, ack = null, flags = null, offer = null, held = null } = theirs;
        expect(mine.beat).toEqual({ ping, pong, mark, ack, flags, probe: theirs.probe !== undefined, offer, held });
      }),
      { numRuns: 2000 },
    );
  });

  it('never throws on arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        expect(() => read(bytes)).not.toThrow();
      }),
      { numRuns: 2000 },
    );
  });

  it('skips unknown fields', () => {
    const later = Uint8Array.of(0x50, 0xff, 0x01, 0x5a, 2, 9, 9, 0x61, 1, 2, 3, 4, 5, 6, 7, 8, 0x6d, 1, 2, 3, 4);
    const known = encodeFrame([{ channel: 1, remaining: 0, payload: Uint8Array.of(7) }], { ping: 5, pong: null });
    expect(read(Buffer.concat([later, known, later]))).toEqual(read(known));
  });
});

/** All that leaves an outbox until it is empty. */
function drain(outbox: Outbox): Part[][] {
  const taken: Part[][] = [];
  while (outbox.length > 0) taken.push(outbox.take());
  return taken;
}

describe('from outbox to inbox', () => {
  it('every message arrives whole and in order, in frames of bounded size', async () => {
    const sizes = fc.oneof(fc.nat(100), fc.integer({ min: FRAME_PAYLOAD - 50, max: 3 * FRAME_PAYLOAD }));
    await fc.assert(
      fc.property(fc.array(sizes, { maxLength: 30 }), (lengths) => {
        const outbox = new Outbox(Number.POSITIVE_INFINITY);
        lengths.forEach((length, i) => outbox.add(i, new Uint8Array(length).fill(i)));
        const arrived: [number, Uint8Array][] = [];
        const inbox = new Inbox(3 * FRAME_PAYLOAD, (channel, bytes) => void arrived.push([channel, bytes]));
        for (const parts of drain(outbox)) {
          expect(encodeFrame(parts, { ping: 0, pong: 0 }).length).toBeLessThan(FRAME_PAYLOAD + 100);
          for (const part of parts) inbox.part(part.channel, part.remaining, part.payload);
        }
        expect(inbox.fault).toBeNull();
        expect(arrived.map(([channel, bytes]) => [channel, bytes.length])).toEqual(
          lengths.map((length, i) => [i, length]),
        );
        expect(arrived.every(([channel, bytes]) => bytes.every((byte) => byte === channel))).toBe(true);
        expect(outbox.size).toBe(0);
      }),
      { numRuns: 50 },
    );
  });

  it('thousands of queued messages are sent in order', () => {
    const outbox = new Outbox(Number.POSITIVE_INFINITY);
    for (let i = 0; i < 10_000; i++) outbox.add(i, new Uint8Array(100));
    const left = drain(outbox).flatMap((parts) => parts.map(({ channel }) => channel));
    expect(left).toEqual(Array.from({ length: 10_000 }, (_, i) => i));
  });

  it('empty messages count toward the limit of an outbox', () => {
    const outbox = new Outbox(10_000);
    let taken = 0;
    while (taken < 1000 && outbox.add(0, new Uint8Array(0))) taken++;
    expect(taken).toBeLessThan(200);
  });

  it('an inbox allocates nothing for a message that is too large, and reads no further', () => {
    const inbox = new Inbox(1000, () => expect.unreachable());
    inbox.part(1, 4_000_000_000, new Uint8Array(10));
    expect(inbox.fault).toContain('4000000010 bytes');
    inbox.part(1, 0, new Uint8Array(1));
  });

  it.each([
    ['of another channel', 2, 5, 5],
    ['that are shorter than announced', 1, 0, 5],
    ['that are longer than announced', 1, 9, 5],
    ['that are empty', 1, 10, 0],
  ])('an inbox refuses parts %s', (_name, channel, remaining, length) => {
    const inbox = new Inbox(1000, () => expect.unreachable());
    inbox.part(1, 10, new Uint8Array(10));
    inbox.part(channel, remaining, new Uint8Array(length));
    expect(inbox.fault).toContain('inconsistent message fragments');
  });
});
