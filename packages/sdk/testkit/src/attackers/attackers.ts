import { bytesEqual, concatBytes } from '@hypersync/base';
import type { Effects, Guarantee, Micros, Send } from '@hypersync/interface';
import { decodeEnvelope, type Prng } from '@hypersync/consensus-kit';
import type { Attacker } from '../simulator/options.ts';
import { attacker, type AttackContext } from './wrapper.ts';
import { amnesiac, forking, futureRound, increasingView } from './time-travel.ts';
import { doubleVoting, equivocating, impersonating } from './twins.ts';

/** Runs the protocol but sends no messages. */
const silent = attacker('silent', () => ({
  effects: (effects) => ({ ...effects, send: [] }),
}));

/** Delays every outgoing message by 10 to 400 ms. */
const delaying = attacker('delaying', <G extends Guarantee>({ random }: { random: Prng }) => {
  let held: { at: Micros; send: Send }[] = [];
  return {
    effects(effects: Effects<G>, now: Micros): Effects<G> {
      for (const send of effects.send) held.push({ at: now + random.between(10_000, 400_000), send });
      const due = held.filter(({ at }) => at <= now).map(({ send }) => send);
      held = held.filter(({ at }) => at > now);
      return { ...effects, send: due };
    },
    nextDeadline: () =>
      held.reduce<Micros | null>((least, { at }) => (least === null ? at : Math.min(least, at)), null),
  };
});

/** Drops each outgoing message with probability 1/2, independently for each peer. */
const selective = attacker('selective', ({ random, peers }) => ({
  effects: (effects) => ({ ...effects, send: splitBroadcasts(effects.send, peers).filter(() => random.chance(1, 2)) }),
}));

/** Resends messages that it sent or received earlier, to random peers at random times. */
const replaying = attacker('replaying', ({ random, peers, init }) => {
  const memory: Uint8Array[] = [];
  let next = init.now + 20_000;
  const remember = (bytes: Uint8Array) => {
    if (memory.length < 256) memory.push(bytes);
    else memory[random.nextInt(256)] = bytes;
  };
  return {
    inputs(inputs) {
      for (const input of inputs) if (input.t === 'message') remember(input.bytes);
      return inputs;
    },
    effects(effects, now) {
      for (const { bytes } of effects.send) remember(bytes);
      if (now < next || memory.length === 0) return effects;
      next = now + random.between(2000, 40_000);
      const again = Array.from({ length: random.between(1, 4) }, () =>
        controlMessage(random.pick(peers), random.pick(memory)),
      );
      return { ...effects, send: [...effects.send, ...again] };
    },
    nextDeadline: () => next,
  };
});

/**
 * Corrupts outgoing messages. Some payloads are mutated before signing, so that they carry a valid signature
 * (small-scope mutation, as in ByzzFuzz). Other messages are mutated on the wire.
 */
const mutating = attacker('mutating', ({ random, peers }) => {
  const mutations: { original: Uint8Array; mutated: Uint8Array }[] = [];
  return {
    effects(effects) {
      const crypto = effects.crypto.map((request) => {
        if (request.op !== 'sign' || !random.chance(1, 5)) return request;
        const mutated = mutateTail(request.message, random);
        if (mutations.push({ original: request.message, mutated }) > 64) mutations.shift();
        return { ...request, message: mutated };
      });
      const send = splitBroadcasts(effects.send, peers).map((one) => {
        const forged = withMutatedPayload(one.bytes, mutations);
        if (forged !== null) return { ...one, bytes: forged };
        return random.chance(1, 8) ? { ...one, bytes: mutateBytes(one.bytes, random) } : one;
      });
      return { ...effects, crypto, send };
    },
  };
});

/** Sends empty, long and random messages in addition to the correct ones. */
const garbage = attacker('garbage', ({ random, peers, init }) => {
  let next = init.now + 10_000;
  return {
    effects(effects, now) {
      if (now < next) return effects;
      next = now + random.between(2000, 30_000);
      return { ...effects, send: [...effects.send, controlMessage(random.pick(peers), randomBytes(random))] };
    },
    nextDeadline: () => next,
  };
});

/**
 * Sends oversized messages: padded ones, ones with an impossible length prefix, and a megabyte of random bytes. A
 * decoder that allocates before it validates a length runs out of memory.
 */
const oversized = attacker('oversized', ({ random, peers, init }) => {
  const HUGE = Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f);
  let next = init.now + 15_000;
  const enlarge = (bytes: Uint8Array): Uint8Array => {
    const at = random.nextInt(bytes.length + 1);
    switch (random.nextInt(12)) {
      case 0: {
        const noise = randomBytes(random, 4096);
        return concatBytes(Array.from({ length: 256 }, () => noise));
      }
      case 1:
      case 2:
        return concatBytes([bytes, new Uint8Array(random.between(1000, 100_000))]);
      default:
        return concatBytes([bytes.subarray(0, at), HUGE, bytes.subarray(at)]);
    }
  };
  return {
    effects(effects, now) {
      if (now < next || effects.send.length === 0) return effects;
      next = now + random.between(5000, 60_000);
      const { bytes } = random.pick(effects.send);
      return { ...effects, send: [...effects.send, controlMessage(random.pick(peers), enlarge(bytes))] };
    },
    nextDeadline: () => next,
  };
});

/**
 * Alternates between normal operation and periods in which it withholds messages, such as proposals and certificates.
 * In such a period it either sends only to one peer, or buffers everything and releases it in one burst.
 */
const withholding = attacker('withholding', <G extends Guarantee>({ random, peers, init }: AttackContext<G>) => {
  let held: Send[] = [];
  let favoured: string | null = null;
  let mode: 'open' | 'hold' | 'one-peer' = 'open';
  let turn = init.now + random.between(20_000, 200_000);
  return {
    effects(effects: Effects<G>, now: Micros): Effects<G> {
      let send: Send[] = [...effects.send];
      if (now >= turn) {
        send = [...held, ...send];
        held = [];
        mode = mode === 'open' ? random.pick(['hold', 'one-peer'] as const) : 'open';
        favoured = random.pick(peers);
        turn = now + random.between(50_000, 600_000);
      }
      if (mode === 'hold') {
        held.push(...send);
        return { ...effects, send: [] };
      }
      if (mode === 'one-peer') send = splitBroadcasts(send, peers).filter(({ to }) => to === favoured);
      return { ...effects, send };
    },
    nextDeadline: () => turn,
  };
});

/** The built-in attackers, by name. Each takes over one node and wraps the honest implementation. */
export const ATTACKERS = {
  silent,
  delaying,
  equivocating,
  replaying,
  selective,
  mutating,
  garbage,
  amnesiac,
  'double-voting': doubleVoting,
  forking,
  withholding,
  'future-round': futureRound,
  'increasing-view': increasingView,
  oversized,
  impersonating,
} as const satisfies Record<string, Attacker>;
/** The name of a built-in attacker. */
export type AttackerName = keyof typeof ATTACKERS;

function controlMessage(to: string, bytes: Uint8Array): Send {
  return { to, bytes, lane: 'control' };
}

/** Expands broadcasts into one send per peer, so that each can be handled separately. */
function splitBroadcasts(sends: readonly Send[], peers: readonly string[]): Send[] {
  return sends.flatMap((send) => (send.to === 'all' ? peers.map((to) => ({ ...send, to })) : [send]));
}

/**
 * If the envelope's payload was mutated before signing, returns the envelope with the mutated payload. Otherwise null.
 */
function withMutatedPayload(
  bytes: Uint8Array,
  mutations: readonly { original: Uint8Array; mutated: Uint8Array }[],
): Uint8Array | null {
  const envelope = decodeEnvelope(bytes, bytes.length);
  if (envelope === null) return null;
  const { payload, signature } = envelope;
  const found = mutations.find(
    ({ original }) => bytesEqual(original.subarray(-payload.length), payload) && original.length > payload.length,
  );
  if (found === undefined) return null;
  const head = bytes.length - payload.length - lengthPrefix(signature.length) - signature.length;
  const tail = bytes.subarray(head + payload.length);
  return concatBytes([bytes.subarray(0, head), found.mutated.subarray(-payload.length), tail]);
}

function lengthPrefix(length: number): number {
  return length < 0x80 ? 1 : 2;
}

/** Changes one byte in the last three quarters of the input, where the payload is. The length is preserved. */
function mutateTail(bytes: Uint8Array, random: Prng): Uint8Array {
  const copy = bytes.slice();
  if (copy.length === 0) return copy;
  const at = copy.length - 1 - random.nextInt(Math.ceil((copy.length * 3) / 4));
  copy[at] = random.chance(1, 2) ? random.nextInt(256) : copy[at]! ^ (1 << random.nextInt(8));
  return copy;
}

/** Returns a copy with one random mutation: truncation, or one byte appended, inserted, removed or changed. */
export function mutateBytes(bytes: Uint8Array, random: Prng): Uint8Array {
  if (bytes.length === 0) return Uint8Array.of(random.nextInt(256));
  const at = random.nextInt(bytes.length);
  switch (random.nextInt(5)) {
    case 0:
      return bytes.slice(0, at);
    case 1:
      return concatBytes([bytes, Uint8Array.of(random.nextInt(256))]);
    case 2:
      return concatBytes([bytes.subarray(0, at), Uint8Array.of(random.nextInt(256)), bytes.subarray(at)]);
    case 3:
      return concatBytes([bytes.subarray(0, at), bytes.subarray(at + 1)]);
    default: {
      const copy = bytes.slice();
      copy[at] = random.chance(1, 2) ? copy[at]! ^ (1 << random.nextInt(8)) : random.nextInt(256);
      return copy;
    }
  }
}

/**
 * Returns random bytes. Without `size`, short lengths are preferred. The first byte is usually small, so that it often
 * matches a valid message tag.
 */
export function randomBytes(random: Prng, size?: number): Uint8Array {
  const length = size ?? random.pick([0, 1, 2, 5, 12, 30, 60, 200, 5000]);
  const bytes = Uint8Array.from({ length }, () => random.nextU32());
  if (length > 0 && random.chance(3, 4)) bytes[0] = random.nextInt(16);
  return bytes;
}
