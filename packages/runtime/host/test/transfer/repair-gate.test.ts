import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { systemTime } from '../../src/primitives/time.ts';
import { RepairGate } from '../../src/transfer/repair-gate.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function congestedFor(ms: number) {
  const gate = new RepairGate(systemTime, () => false);
  const sent: number[] = [];
  const offer = (content: number, { to = 'n2', length = 100_000 } = {}): void =>
    gate.offer(to, new Uint8Array(length).fill(content), () => void sent.push(content));
  gate.update(['n2']);
  vi.advanceTimersByTime(ms);
  return { gate, sent, offer };
}

it('drops only the large repairs for a member that is receiving slowly', () => {
  const { gate, sent, offer } = congestedFor(1000);
  offer(1);
  offer(2, { length: 1000 });
  offer(3, { to: 'n3' });
  vi.advanceTimersByTime(1000);
  gate.update([]);
  expect(sent).toEqual([2, 3]);
});

it('passes each distinct repair during the brief congestion of a fast link', () => {
  const { sent, offer } = congestedFor(100);
  for (const content of [1, 1, 2]) offer(content);
  expect(sent).toEqual([1, 2]);
});

it('lets the member that was sending continue with one repair as soon as the congestion ends', () => {
  const { gate, sent, offer } = congestedFor(0);
  offer(1);
  vi.advanceTimersByTime(1000);
  offer(2);
  vi.advanceTimersByTime(100);
  gate.update([]);
  offer(3);
  expect(sent).toEqual([1, 2]);
});

it.each([
  ['yields to another member that continues sending', ['n2'], []],
  ['takes over from another member that has stopped sending', [], [1]],
])('%s', (_rule, congested, expected) => {
  const { gate, sent, offer } = congestedFor(1000);
  offer(1);
  gate.update([]);
  vi.advanceTimersByTime(400);
  gate.update(congested);
  vi.advanceTimersByTime(1000);
  expect(sent).toEqual(expected);
});

it('does not starve a member that stays congested', () => {
  const { sent, offer } = congestedFor(1000);
  offer(1);
  vi.advanceTimersByTime(30_000);
  offer(2);
  expect(sent).toEqual([2]);
});
