import type { ErrorCode } from '@hypersync/base';
import type { Refusal } from '@hypersync/network';
import { expect, it } from 'vitest';
import type { EventDescription } from '../../src/telemetry/event-texts.ts';
import { reportRefusals } from '../../src/telemetry/refusal-reports.ts';
import { systemTime } from '../../src/primitives/time.ts';

it('reports any number of refusals once a minute, and when stopped', () => {
  let now = 0;
  let wake = { at: 0, callback: (): void => {} };
  const time = {
    ...systemTime,
    monotonic: () => now,
    wake: (at: number, callback: () => void) => (
      (wake = { at, callback }),
      () => (wake = { at: 0, callback: () => {} })
    ),
  };
  const minute = (): void => {
    now = wake.at;
    wake.callback();
  };
  const peers = new Map<ErrorCode, Refusal>();
  const refuse = (code: ErrorCode, times: number): void =>
    void peers.set(code, { count: (peers.get(code)?.count ?? 0) + times, last: 'no certificate', from: '10.0.0.9' });
  const told: EventDescription[] = [];
  const stop = reportRefusals({ peers: () => peers, clients: () => new Map() }, (event) => told.push(event), time);
  minute();
  expect(told).toEqual([]);
  refuse('HS-2208', 1_000_000);
  refuse('HS-2205', 1);
  minute();
  expect(now).toBe(120_000_000);
  expect(told).toHaveLength(1);
  expect(told[0]).toMatchObject({
    id: 'peers.refused',
    facts: { 'HS-2208': { count: 1_000_000, last: 'no certificate', from: '10.0.0.9' }, 'HS-2205': { count: 1 } },
  });
  refuse('HS-2208', 2);
  stop();
  expect(told.slice(1).map(({ facts }) => facts)).toEqual([
    { 'HS-2208': { count: 2, last: 'no certificate', from: '10.0.0.9' } },
  ]);
});
