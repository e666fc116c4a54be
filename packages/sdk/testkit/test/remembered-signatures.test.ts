import { createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { rememberSignatures } from '../src/index.ts';

const [mine, other] = [generateKeyPairSync('ed25519'), generateKeyPairSync('ed25519')];
const read = ({ publicKey }: typeof mine) =>
  createPublicKey({ key: publicKey.export({ format: 'der', type: 'spki' }), format: 'der', type: 'spki' });

it('a cached valid signature does not apply to another message, key or signature', () => {
  onTestFinished(rememberSignatures());
  const [text, signature] = [Buffer.from('a'), sign(null, Buffer.from('a'), mine.privateKey)];
  expect(verify(null, text, { key: read(mine) }, signature)).toBe(true);
  expect(verify(null, Buffer.from('b'), { key: read(mine) }, signature)).toBe(false);
  expect(verify(null, text, { key: read(other) }, signature)).toBe(false);
  expect(verify(null, text, { key: read(mine) }, signature.reverse())).toBe(false);
});

it('parses each key once until caching is disabled', () => {
  const stop = rememberSignatures();
  const isSame = read(mine) === read(mine);
  stop();
  expect([isSame, read(mine) === read(mine)]).toEqual([true, false]);
});
