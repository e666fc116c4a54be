// @module-tag slow
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { LIFE_BUGS } from './life-bugs.ts';
import { anchorProblem } from './plant.ts';

const PROGRAM = fileURLToPath(new URL('./lives.ts', import.meta.url));
/** Each bug needs a process of its own, so a regular run plants only one. */
const PLANTED = LIFE_BUGS.filter(({ id }) => IS_LONG || id === 'receipt-of-failed-comparison');

it('every bug that is planted in a life has its anchor', () => {
  expect(LIFE_BUGS.flatMap((bug) => anchorProblem(bug) ?? [])).toEqual([]);
});

it.each(PLANTED.filter(({ isRandom }) => !isRandom))('a life with a traitor catches the bug $id', ({ id, breaks }) => {
  expect(execFileSync(process.execPath, [PROGRAM, id], { encoding: 'utf8' })).toContain(`breaks ${breaks}`);
});
