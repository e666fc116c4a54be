import { expect, it, onTestFinished, vi } from 'vitest';
import { etcdError } from '../src/errors.ts';
import type { Exchange } from '../src/exchange.ts';
import { OpenCalls } from '../src/open-calls.ts';

it.for([
  ['stalled', 'stopped'],
  ['no-quorum', 'noLeader'],
] as const)('a member that is %s ends a watch that requires a leader with the error %s', ([kind, error]) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const fail = vi.fn();
  const exchange = { fail, call: { header: () => 'true', onClose: () => {} } } as unknown as Exchange;
  const calls = new OpenCalls({ unreadiness: { kind, message: '' } });
  calls.add({ exchange, hasToken: false, isLasting: true, isStillValid: () => true, patience: { stalled: 0 } });
  vi.advanceTimersByTime(4000);
  expect(fail).toHaveBeenNthCalledWith(1, etcdError(error));
});
