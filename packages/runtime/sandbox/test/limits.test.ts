import { expect, it } from 'vitest';
import { DEFAULT_LIMITS, limitsForState } from '../src/index.ts';

const MIB = 2 ** 20;

it('a plugin without a state has the default limits', () => {
  expect(limitsForState(0)).toEqual(DEFAULT_LIMITS);
});

it('memory and time grow with the state', () => {
  expect(limitsForState(512 * MIB, 16_384 * MIB)).toEqual({
    memoryMb: 4352,
    buffersMb: 4096,
    stepTimeoutMs: 70_536,
    loadTimeoutMs: 85_536,
  });
});

it("no declared state lifts the limits beyond the machine's memory", () => {
  expect(limitsForState(Number.MAX_SAFE_INTEGER, 1024 * MIB)).toMatchObject({ memoryMb: 1024, stepTimeoutMs: 103_304 });
  expect(limitsForState(Number.MAX_SAFE_INTEGER, 128 * MIB)).toEqual(DEFAULT_LIMITS);
});
