import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const PROGRAM = fileURLToPath(new URL('./store.ts', import.meta.url));

/** A sample. Without an argument, the program plants all bugs. */
it.each([0, 9])('the model test finds bug %i in the store', (bug) => {
  expect(execFileSync(process.execPath, [PROGRAM, `${bug}`], { encoding: 'utf8' })).toContain('found at seed');
});
