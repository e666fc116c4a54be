// @module-tag slow
import { expect, it } from 'vitest';
import { SUITES } from '../runner/suites.ts';
import { read } from './source-files.ts';
import { filesOf, timeoutsIn } from './timeouts.ts';

// A timeout only ends a test that hangs. A short one also fails a correct test on a busy machine.
it.each(SUITES)('no test or hook of the suite $name has a shorter timeout than the suite', (suite) => {
  const isShort = ({ milliseconds }: { milliseconds: number }): boolean => milliseconds < suite.timeoutSeconds * 1000;
  expect(filesOf(suite).filter((path) => timeoutsIn(read(path)).some(isShort))).toEqual([]);
});

it('the check finds each way to set a timeout, and ignores the timeouts of other calls', () => {
  const source = `
    const SLOW = { timeout: 1000 };
    describe('a', SLOW, () => {});
    it.each([9000])('b', { tags: ['slow'], timeout: 2000 }, () => vi.waitFor(() => {}, { timeout: 9000 }));
    beforeAll(() => {}, 3000);
    vi.setConfig({ testTimeout: 4000 });`;
  expect(timeoutsIn(source).map(({ milliseconds }) => milliseconds)).toEqual([1000, 2000, 3000, 4000]);
});
