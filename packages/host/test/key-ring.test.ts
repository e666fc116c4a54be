import { generateKeyPairSync } from 'node:crypto';
import { expect, it } from 'vitest';
import { isRecognised, keyRingFrom, publicKeyOf } from '../src/driver/key-ring.ts';

it('a member is recognised by the public key of its signing key, and by no other', async () => {
  const [own, other] = [generateKeyPairSync('ed25519').privateKey, generateKeyPairSync('ed25519').privateKey];
  const ring = (publicKey: string) => keyRingFrom('a', own, [{ id: 'a', publicKey }]);
  expect(await isRecognised(ring(publicKeyOf(own)), 'a')).toBe(true);
  expect(await isRecognised(ring(publicKeyOf(other)), 'a')).toBe(false);
  expect(await isRecognised(ring(''), 'a')).toBe(false);
  expect(await isRecognised(keyRingFrom('a', null, [{ id: 'a', publicKey: publicKeyOf(own) }]), 'a')).toBe(false);
});
