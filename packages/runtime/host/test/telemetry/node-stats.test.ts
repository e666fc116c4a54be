import { HyperSyncError } from '@hypersync/base';
import type { Decision } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { Latencies } from '../../src/telemetry/latencies.ts';
import { NodeStats } from '../../src/telemetry/node-stats.ts';
import type { Time } from '../../src/primitives/time.ts';

function heldTime(): Time & { seconds: number } {
  const time = {
    seconds: 1000,
    monotonic: () => time.seconds * 1_000_000,
    wall: () => ({ at: time.seconds * 1_000_000, uncertainty: 0 }),
    wake: () => () => undefined,
  };
  return time;
}

const decision: Decision = {
  position: { class: 'total-order', epoch: 1, index: 1 },
  proposer: 'a',
  session: 0,
  sequence: 0,
  key: '',
  value: Uint8Array.of(1, 2, 3),
  certificate: new Uint8Array(),
};

describe('node statistics', () => {
  it('count decisions and proposals per second, and drop old samples', () => {
    const time = heldTime();
    const record = new NodeStats(time);
    record.onEvent({ type: 'decision', node: 'a', decision, applied: true });
    const began = record.clock();
    time.seconds += 0.3;
    record.committed(began);
    time.seconds += 1;
    expect(record.seconds().at(-1)).toEqual({ at: 1_000_000, decisions: 1, proposals: 1, median: 0.5, p99: 0.5 });
    time.seconds += 300;
    expect(record.seconds().every(({ decisions, proposals }) => decisions + proposals === 0)).toBe(true);
    expect(record.decisions).toBe(1);
  });

  it('count proposals by outcome', () => {
    const record = new NodeStats(heldTime());
    for (const code of ['HS-2017', 'HS-2018', 'HS-2020'] as const) record.notCommitted(new HyperSyncError(code, ''));
    expect(record.proposals).toEqual({ committed: 0, rejected: 1, unanswered: 1, failed: 1 });
  });

  it('number events, keep the latest, and stream them to subscribers', async () => {
    const record = new NodeStats(heldTime());
    const following = record.follow();
    for (let term = 1; term <= 3000; term++) record.onEvent({ type: 'leader', node: 'a', leader: 'a', term });
    const { noted } = record;
    expect(noted.length).toBeLessThanOrEqual(2000);
    expect(noted.at(-1)).toMatchObject({ number: 3000, event: { term: 3000 } });
    expect((await following.next()).value).toMatchObject({ type: 'lagged' });
  });
});

describe('latencies', () => {
  it('report quantiles', () => {
    const latencies = new Latencies();
    expect(latencies.within(0.5)).toBeNull();
    for (let i = 0; i < 99; i++) latencies.add(0.0009);
    latencies.add(100);
    expect([latencies.within(0.5), latencies.within(0.99), latencies.within(1)]).toEqual([0.001, 0.001, 10]);
  });
});
