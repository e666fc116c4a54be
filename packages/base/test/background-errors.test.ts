import { readFile } from 'node:fs/promises';
import { codes, HyperSyncError } from '../src/index.ts';
import { expect, it, onTestFinished, vi } from 'vitest';
import { backgroundErrorHandler, bestEffortErrorHandler } from '../src/background-errors.ts';

function warningsFor(createHandler: typeof backgroundErrorHandler, ...errors: readonly Error[]): unknown[] {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  errors.forEach(createHandler('A step'));
  return warn.mock.calls;
}

it('a background task ignores the loss of the quorum', () => {
  expect(warningsFor(backgroundErrorHandler, new HyperSyncError(codes.noQuorum, 'No quorum.'))).toEqual([]);
});

it('a background task reports a repeated unexpected error once, without credentials', () => {
  const error = new TypeError('Bad URL https://user:password@example.test/');
  expect(warningsFor(backgroundErrorHandler, error, error)).toEqual([
    ['A step failed: Bad URL https://[secret]@example.test/', { code: codes.unexpected }],
  ]);
});

it('best-effort work ignores classified errors, failed system calls and aborts', async () => {
  const noSpace = new HyperSyncError(codes.noSpace, 'The disk is full.');
  const missing = (await readFile(new URL('missing', import.meta.url)).catch((thrown: unknown) => thrown)) as Error;
  const aborted = AbortSignal.abort().reason as Error;
  expect(warningsFor(bestEffortErrorHandler, noSpace, missing, aborted)).toEqual([]);
});

it('best-effort work reports a programming error, even one that was wrapped', () => {
  const wrapped = new HyperSyncError(codes.unexpected, 'y is undefined');
  expect(warningsFor(bestEffortErrorHandler, new TypeError('x is undefined'), wrapped)).toEqual([
    ['A step failed: x is undefined', { code: codes.unexpected }],
    ['A step failed: y is undefined', { code: codes.unexpected }],
  ]);
});
