import { generateKeyPairSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { hasMatchingKey, keyRingFrom, publicKeyOf } from '../../src/driver/key-ring.ts';

it('a signing key matches only its own public key', async () => {
  const [own, other] = [generateKeyPairSync('ed25519').privateKey, generateKeyPairSync('ed25519').privateKey];
  const ring = (publicKey: string) => keyRingFrom('a', own, [{ id: 'a', publicKey }]);
  expect(await hasMatchingKey(ring(publicKeyOf(own)), 'a')).toBe(true);
  expect(await hasMatchingKey(ring(publicKeyOf(other)), 'a')).toBe(false);
  expect(await hasMatchingKey(ring(''), 'a')).toBe(false);
  expect(await hasMatchingKey(keyRingFrom('a', null, [{ id: 'a', publicKey: publicKeyOf(own) }]), 'a')).toBe(false);
});
