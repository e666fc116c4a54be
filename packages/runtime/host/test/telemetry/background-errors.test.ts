import { codes, HyperSyncError } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import { backgroundErrorHandler } from '../../src/primitives/background-errors.ts';

function warningsFor(...errors: readonly Error[]): unknown[] {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  errors.forEach(backgroundErrorHandler('A step'));
  return warn.mock.calls;
}

it('a background task ignores the loss of the quorum', () => {
  expect(warningsFor(new HyperSyncError(codes.noQuorum, 'No quorum.'))).toEqual([]);
});

it('a background task reports a repeated unexpected error once, without credentials', () => {
  const error = new TypeError('Bad URL https://user:password@example.test/');
  expect(warningsFor(error, error)).toEqual([
    ['A step failed: Bad URL https://[secret]@example.test/', { code: codes.unexpected }],
  ]);
});
