import assert from 'node:assert/strict';
import { toHex } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import { randomBytes } from './attackers/attackers.ts';
import { describe, it } from './test-runner.ts';

/** A mechanism's message codec, as input to `messageCodecTests`. */
export interface MessageCodec<M extends { readonly t: string }> {
  /**
   * Calls `holds` with many generated messages, each with a natural number. For example:
   * `fc.assert(fc.property(message, fc.nat(), holds))`. If it returns a promise, the test waits for it.
   */
  forEach(holds: (message: M, n: number) => void): unknown;
  readonly encode: (message: M) => Uint8Array;
  /** Returns null for bytes that are not a valid message. */
  readonly decode: (bytes: Uint8Array) => M | null;
  readonly describe: (bytes: Uint8Array) => string;
  /** Other functions that parse untrusted bytes. */
  readonly readers: readonly ((bytes: Uint8Array) => unknown)[];
}

const NOISE = 2000;

/** Registers tests that a codec round-trips, rejects truncated and extended messages, and never throws. */
export function messageCodecTests<M extends { readonly t: string }>(codec: MessageCodec<M>): void {
  const { encode, decode, readers } = codec;

  describe('message codec', () => {
    it('round-trips every message byte for byte', async () => {
      await codec.forEach((message) => {
        const bytes = encode(message);
        const read = decode(bytes);
        assert.ok(read !== null, `A valid ${message.t} message was rejected.`);
        assert.equal(read.t, message.t);
        assert.equal(toHex(encode(read)), toHex(bytes));
        assert.doesNotMatch(codec.describe(bytes), /garbage|damaged/);
      });
    });

    it('rejects truncated messages and trailing bytes', async () => {
      await codec.forEach((message, cut) => {
        const bytes = encode(message);
        assert.equal(decode(bytes.subarray(0, cut % bytes.length)), null);
        assert.equal(decode(new Uint8Array([...bytes, 0])), null);
      });
    });

    it('never throws on random bytes', () => {
      const random = new Prng(1);
      for (let i = 0; i < NOISE; i++) {
        const bytes = randomBytes(random);
        for (const read of [decode, codec.describe, ...readers]) assert.doesNotThrow(() => read(bytes));
      }
    });
  });
}
