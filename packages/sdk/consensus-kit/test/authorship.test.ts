import { describe, expect, it } from 'vitest';
import type { CryptoRequest } from '@hypersync/interface';
import { Authorship, EffectsBuilder, StateWriter } from '../src/index.ts';

const options = { self: 'a', members: ['a', 'b', 'c'], epoch: 1, domain: 'test', signs: true };
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const requests = (fx: EffectsBuilder): readonly CryptoRequest[] => fx.take().crypto;
const signedBy = (signer: string, text: string) => ({ signer, payload: bytes(text), signature: Uint8Array.of(1) });

function fingerprint(authorship: Authorship<string, string>): Uint8Array {
  const state = new StateWriter();
  authorship.writeTo(state);
  return state.digest();
}

describe('a local item', () => {
  it('is released in creation order, whatever the order of signatures', () => {
    const [authorship, fx] = [new Authorship<string, string>(options), new EffectsBuilder()];
    for (const item of ['one', 'two', 'three']) expect(authorship.make(fx, item, bytes)).toEqual([]);
    const [one, two, three] = requests(fx).map(({ token }) => token);
    expect(authorship.signed(two!, Uint8Array.of(2))).toEqual([]);
    const copy = authorship.clone();
    expect(authorship.signed(99, Uint8Array.of(9))).toEqual([]);
    expect(authorship.signed(one!, Uint8Array.of(1))).toEqual([
      { item: 'one', signature: Uint8Array.of(1) },
      { item: 'two', signature: Uint8Array.of(2) },
    ]);
    expect(authorship.signed(three!, Uint8Array.of(3))).toHaveLength(1);
    expect(copy.signed(three!, Uint8Array.of(3))).toEqual([]); // it still waits for the first
    expect(fingerprint(copy)).not.toEqual(fingerprint(authorship));
  });

  it('is released immediately if signing is disabled, as are messages from peers', () => {
    const [authorship, fx] = [new Authorship<string, string>({ ...options, signs: false }), new EffectsBuilder()];
    expect(authorship.make(fx, 'one', bytes)).toEqual([{ item: 'one', signature: new Uint8Array(0) }]);
    expect(authorship.admit(fx, 'b', 'message', 7, () => [signedBy('c', 'x')])).toBe(true);
    expect(requests(fx)).toEqual([]);
  });
});

describe('a message with signed items', () => {
  it('is held until all items are verified, and dropped if one is forged', () => {
    const [authorship, fx] = [new Authorship<string, string>(options), new EffectsBuilder()];
    const statements = [signedBy('b', 'x'), signedBy('c', 'y')];
    expect(authorship.admit(fx, 'b', 'good', 7, () => statements)).toBeNull();
    expect(authorship.admit(fx, 'b', 'bad', 7, () => [signedBy('c', 'z')])).toBeNull();
    const [x, y, z] = requests(fx).map(({ token }) => token);
    expect(authorship.verified(z!, false)).toEqual({ from: 'b', message: 'bad', isGenuine: false });
    expect(authorship.dropped).toBe(1);
    expect(authorship.verified(x!, true)).toBeNull();
    expect(authorship.verified(y!, true)).toEqual({ from: 'b', message: 'good', isGenuine: true });
    expect(authorship.verified(y!, true)).toBeNull();
    expect(authorship.admit(fx, 'c', 'the same again', 7, () => statements)).toBe(true); // verified before
  });

  it('is rejected without verification for a non-member, a missing signature or a full queue', () => {
    const [authorship, fx] = [new Authorship<string, string>(options), new EffectsBuilder()];
    expect(authorship.admit(fx, 'b', '', 7, () => [signedBy('x', 'y')])).toBe(false);
    expect(authorship.admit(fx, 'b', '', 7, () => [{ ...signedBy('c', 'y'), signature: new Uint8Array(0) }])).toBe(
      false,
    );
    const large = 9 * 1024 * 1024;
    expect(authorship.admit(fx, 'b', '', large, () => [signedBy('c', '1')])).toBeNull();
    expect(requests(fx)).toHaveLength(1);
    expect(authorship.admit(fx, 'b', '', large, () => [signedBy('c', '2')])).toBe(false);
    expect(requests(fx)).toEqual([]);
    expect(authorship.dropped).toBe(3);
    // Each peer has its own quota.
    expect(authorship.admit(fx, 'c', '', large, () => [signedBy('c', '3')])).toBeNull();
    expect(requests(fx)).toHaveLength(1);
  });
});
