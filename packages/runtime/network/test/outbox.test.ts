import { expect, it } from 'vitest';
import { Outbox } from '../src/peer/outbox.ts';

it('a backlog of small messages does not pin their source buffers', () => {
  const outbox = new Outbox(1 << 20);
  for (let i = 0; i < 1000; i++) outbox.add(1, new Uint8Array(65_536).subarray(0, 10));
  const parts = outbox.take();
  expect(parts).toHaveLength(1000);
  expect(parts.reduce((sum, { payload }) => sum + payload.buffer.byteLength, 0)).toBeLessThan(5e6);
});
