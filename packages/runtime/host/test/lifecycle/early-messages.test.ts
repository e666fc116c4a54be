import { expect, it } from 'vitest';
import { EarlyMessages } from '../../src/runner/peer-router.ts';

it('limits the buffer per sender, and returns each message once', () => {
  const early = new EarlyMessages();
  for (let i = 0; i < 100; i++) {
    early.keep('many', 2, new Uint8Array(0), 'control');
    early.keep('large', 2, new Uint8Array(100_000), 'bulk');
  }
  early.keep('honest', 2, Uint8Array.of(1), 'control');
  const kept = Map.groupBy(early.take(), ([from]) => from);
  expect([...kept.values()].map(({ length }) => length)).toEqual([64, 2, 1]);
  expect(early.take()).toEqual([]);
});
