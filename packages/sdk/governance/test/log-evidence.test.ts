import { expect, it, vi } from 'vitest';
import { emitSealed } from '../src/index.ts';

it.for(['requestTracker', 'desk'])('emitSealed notifies the request tracker in the field `%s`', (field) => {
  const sealed = vi.fn<(fx: unknown) => void>();
  const fx = {};
  const state: unknown = { [field]: { sealed }, fx, ledger: { sealed: {} }, guard: { mayEndEpoch: false } };
  emitSealed(state as Parameters<typeof emitSealed>[0]);
  expect(sealed).toHaveBeenCalledExactlyOnceWith(fx);
});
