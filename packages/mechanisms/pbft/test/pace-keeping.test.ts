import { describe, expect, it } from 'vitest';
import { makeSignedBatch } from '@hypersync/consensus-kit';
import { mergeConfig } from '../src/config.ts';
import { PrimaryMonitor } from '../src/views/primary-monitor.ts';
import { FlowControl } from '../src/flow-control.ts';

const MS = 1000;

describe('flow control', () => {
  const config = mergeConfig({ targetLatencyMs: 10, maxPipeline: 16, maxBatch: 64, maxPending: 5000 });

  /** Executes `rounds` batches that take `latency` each; returns the controller. */
  function run(flow: FlowControl, rounds: number, latency: number, backlog: number, start: number): number {
    let now = start;
    for (let i = 0; i < rounds; i++) {
      flow.proposed(start + i, now);
      now += latency;
      flow.executed(start + i, now, backlog);
    }
    return now;
  }

  it('deepens the pipeline by one per round while batches are quick and requests wait, up to the limit', () => {
    const flow = new FlowControl(config);
    const before = flow.depth;
    const now = run(flow, 8, 2 * MS, 5, 1);
    expect(flow.depth).toBe(before + 1);
    run(flow, 1000, 2 * MS, 5, now);
    expect(flow.depth).toBe(16);
    expect(flow.batchSize).toBe(1);
  });

  it('uses fewer and larger batches under high latency, and recovers afterwards', () => {
    const flow = new FlowControl(config);
    const now = run(flow, 60, 40 * MS, 50, 1);
    expect(flow.depth).toBe(1);
    expect(flow.batchSize).toBe(64);
    run(flow, 400, 2 * MS, 0, now);
    expect(flow.batchSize).toBe(1);
  });

  it('keeps the pipeline depth while no request waits', () => {
    const flow = new FlowControl(config);
    const before = flow.depth;
    run(flow, 500, 2 * MS, 0, 1);
    expect(flow.depth).toBe(before);
  });

  it('admits requests in proportion to throughput, between a minimum and maxPending', () => {
    const flow = new FlowControl(config);
    expect(flow.admission).toBe(64);
    let now = 0;
    for (let i = 0; i < 50; i++) flow.served(1000, (now += 100 * MS)); // 10,000 a second
    expect(flow.admission).toBeGreaterThan(1500);
    expect(flow.admission).toBeLessThanOrEqual(1600);
    for (let i = 0; i < 50; i++) flow.served(100_000, (now += 100 * MS));
    expect(flow.admission).toBe(5000);
    for (let i = 0; i < 50; i++) flow.served(1, (now += 1500 * MS));
    expect(flow.admission).toBe(64);
  });
});

describe('the latency limit of a primary', () => {
  const config = mergeConfig({ viewChangeTimeoutMs: 1000, slowPrimaryFactor: 4 });
  const bundles = Array.from({ length: 400 }, (_, i) =>
    makeSignedBatch('a', 1, i + 1, [{ kind: 'read', session: 0, sequence: 0, value: new Uint8Array(0) }]),
  );

  /** A view in which every request waits `wait`. */
  function view(expectation: PrimaryMonitor, start: number, wait: number): number {
    let now = start;
    for (const bundle of bundles.slice(0, 60)) {
      expectation.arrived(now, bundle);
      now += wait;
      expectation.executed(now, [bundle], true);
    }
    return now;
  }

  it('without a predecessor is half of the timeout', () => {
    const expectation = new PrimaryMonitor(config, 'a', 4);
    expectation.enter(0);
    view(expectation, 0, 400 * MS);
    expect(expectation.isTooSlow).toBe(false);
    view(expectation, 60_000 * MS, 600 * MS);
    expect(expectation.isTooSlow).toBe(true);
  });

  it('is derived from the fastest primary of the last rotation', () => {
    const expectation = new PrimaryMonitor(config, 'a', 4);
    let now = view(expectation, 0, 50 * MS);
    expectation.enter(now);
    expect(expectation.allowed).toBe(200 * MS);
    now = view(expectation, now, 300 * MS);
    expect(expectation.isTooSlow).toBe(true);
    for (let i = 0; i < 4; i++) {
      expectation.enter(now); // all others are as slow: it is the network
      now = view(expectation, now, 300 * MS);
    }
    expect(expectation.allowed).toBe(1200 * MS);
    expect(expectation.isTooSlow).toBe(false);
  });

  it('is at least an eighth of the timeout, and is not applied without samples', () => {
    const expectation = new PrimaryMonitor(config, 'a', 4);
    const now = view(expectation, 0, 5 * MS);
    expectation.enter(now);
    expect(expectation.allowed).toBe(125 * MS);
    expectation.arrived(now, bundles[0]!);
    expectation.executed(now + 900 * MS, [bundles[0]!], true);
    expect(expectation.isTooSlow).toBe(false);
  });

  it('does not blame the primary for local execution delays', () => {
    const expectation = new PrimaryMonitor(config, 'a', 4);
    let now = 0;
    for (const bundle of bundles) {
      expectation.arrived(now, bundle);
      now += 900 * MS;
      expectation.executed(now, [bundle], false);
    }
    expect(expectation.isTooSlow).toBe(false);
  });

  it('is still measured, however many requests were never executed', () => {
    const expectation = new PrimaryMonitor(config, 'a', 4);
    for (let i = 0; i < 10_000; i++) expectation.arrived(0, { ...bundles[0]!, key: `void ${i}` });
    view(expectation, 0, 600 * MS);
    expect(expectation.isTooSlow).toBe(true);
  });

  describe('a primary observed by a replica with its own requests', () => {
    /** The same waits, of `a` and of `b`. */
    const isDisappointed = (self: string, waits: Readonly<Record<string, number>>): boolean => {
      const expectation = new PrimaryMonitor(config, self, 4);
      for (let i = 0, now = 0; i < 60; i++) {
        now += 50 * MS;
        for (const [origin, wait] of Object.entries(waits)) {
          const bundle = { ...bundles[i]!, origin, key: `${origin} ${i}` };
          expectation.arrived(now - wait * MS, bundle);
          expectation.executed(now, [bundle], true);
        }
      }
      return expectation.isTooSlow;
    };

    it('is assessed by those requests, because other origins may withhold theirs or collude', () => {
      expect(isDisappointed('a', { a: 5, b: 900 })).toBe(false);
      expect(isDisappointed('a', { b: 5, a: 900 })).toBe(true);
    });

    it('is kept if more than f origins are served well, because a lone view change would fail', () => {
      expect(isDisappointed('a', { b: 5, c: 5, a: 900 })).toBe(false);
      expect(isDisappointed('a', { b: 5, c: 800, a: 900 })).toBe(true);
    });

    it('is assessed by the best-served origin if there are none', () => {
      expect(isDisappointed('c', { b: 900, a: 5 })).toBe(false);
      expect(isDisappointed('c', { b: 900, a: 800 })).toBe(true);
    });
  });

  describe('the latency per origin', () => {
    /** A view in which others are served at once; so are four requests of n2 after each that waits. */
    const isDisappointed = (waits: readonly number[]): boolean => {
      const expectation = new PrimaryMonitor(config, 'a', 4);
      expectation.enter(view(expectation, 0, 5 * MS));
      for (const wait of waits) {
        expectation.served('n2', wait * MS);
        for (const origin of ['n2', 'n3', 'n2', 'n4', 'n2', 'n2']) expectation.served(origin, 5 * MS);
      }
      return expectation.isTooSlow;
    };

    it('has the same limit as the overall latency, regardless of fast service to others', () => {
      expect(isDisappointed(Array.from({ length: 8 }, () => 950))).toBe(true);
    });

    it('tolerates one slow request', () => expect(isDisappointed([950])).toBe(false));
  });

  it('adapts to the network even if no view lasts a whole window', () => {
    const expectation = new PrimaryMonitor(mergeConfig({}), 'a', 4);
    let now = view(expectation, 0, 20 * MS);
    const isDisappointed = (): boolean => {
      expectation.enter(now);
      for (const bundle of bundles.slice(0, 15)) {
        expectation.arrived(now, bundle);
        expectation.executed((now += 1200 * MS), [bundle], true);
        expectation.served('n2', 1200 * MS);
      }
      return expectation.isTooSlow;
    };
    expect(isDisappointed()).toBe(true);
    for (let i = 0; i < 4; i++) isDisappointed();
    expect(isDisappointed()).toBe(false);
  });

  it('is disabled with factor 0', () => {
    const expectation = new PrimaryMonitor(mergeConfig({ viewChangeTimeoutMs: 1000, slowPrimaryFactor: 0 }), 'a', 4);
    view(expectation, 0, 900 * MS);
    for (let i = 0; i < 100; i++) expectation.served('n2', 900 * MS);
    expect(expectation.isTooSlow).toBe(false);
  });
});
