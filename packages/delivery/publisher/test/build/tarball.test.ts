import { expect, it } from 'vitest';
import { fileIn, packTarball } from '../../src/build/tarball.ts';

it('a missing file or a damaged tarball is an error, and never an empty file', async () => {
  const { bytes } = await packTarball(new Map([['LICENSE', Buffer.from('text')]]));
  expect(fileIn(bytes, 'LICENSE').toString()).toBe('text');
  expect(() => fileIn(bytes, 'plugin.mjs')).toThrow('lacks plugin.mjs');
  expect(() => fileIn(bytes.subarray(0, 20), 'LICENSE')).toThrow('is damaged');
});
