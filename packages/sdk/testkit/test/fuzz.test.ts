// @module-tag slow
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ConsensusMechanism, MechanismPlugin } from '@hypersync/interface';
import { fuzz } from '../src/consensus.ts';
import { toySynod } from './fixtures/toy-synod.ts';

type Step = ConsensusMechanism<'total-order'>['step'];

const NO_TIME_LIMIT = { step: Number.POSITIVE_INFINITY };

function withStep(change: (step: Step) => Step): MechanismPlugin<'total-order'> {
  const toy = toySynod();
  const wrap = (inner: ConsensusMechanism<'total-order'>): ConsensusMechanism<'total-order'> => ({
    descriptor: inner.descriptor,
    step: change((now, inputs) => inner.step(now, inputs)),
    nextDeadline: () => inner.nextDeadline(),
    status: () => inner.status(),
    fingerprint: () => inner.fingerprint(),
    clone: () => wrap(inner.clone()),
  });
  return { ...toy, create: (init, image) => wrap(toy.create(init, image)) };
}

describe('the fuzzer', () => {
  it('finds no problem in the correct toy protocol', () => {
    expect(fuzz({ plugin: toySynod() }, 1000, 1, NO_TIME_LIMIT)).toMatchObject({ inputs: 1000, problem: null });
  });

  it('reports an exception', () => {
    expect(fuzz({ plugin: toySynod('throws-on-garbage') }, 3000, 1, NO_TIME_LIMIT).problem).toMatch(
      /^Message 0x[0-9a-f]* from node "\w+" caused an exception: /,
    );
  });

  it('reports unbounded memory growth', () => {
    const kept: Uint8Array[] = [];
    const limits = { ...NO_TIME_LIMIT, growth: 8 << 20 };
    const hoard = withStep((step) => (now, inputs) => {
      for (const input of inputs) if (input.t === 'message') kept.push(new Uint8Array(20_000).fill(input.bytes.length));
      return step(now, inputs);
    });
    expect(fuzz({ plugin: hoard }, 1000, 1, limits).problem).toMatch(
      /^Memory use grew by \d+ bytes after 1000 fuzzed messages\.$/,
    );
  });

  it('reports a step that exceeds the CPU time limit', () => {
    let calls = 0;
    let user = 0;
    const cpuClock = vi
      .spyOn(process, 'threadCpuUsage')
      .mockImplementation((start) => ({ user: user - (start?.user ?? 0), system: 0 }));
    onTestFinished(() => cpuClock.mockRestore());
    const slow = withStep((step) => (now, inputs) => {
      if (inputs.some((input) => input.t === 'message' && input.from === 'outsider') && ++calls === 3) user += 400_000;
      return step(now, inputs);
    });
    expect(fuzz({ plugin: slow }, 3000, 1, { step: 350_000 }).problem).toMatch(/bytes\) took 400 ms\.$/);
  });
});
