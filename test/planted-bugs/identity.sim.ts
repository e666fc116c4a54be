// @module-tag slow
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

const PROGRAM = fileURLToPath(new URL('./identity.ts', import.meta.url));

it.each(['enters-any-epoch', 'ignores-the-storage-id', 'votes-before-asking'])(
  'the simulator catches a blank member that votes: %s',
  (bug) => {
    expect(execFileSync(process.execPath, [PROGRAM, bug], { encoding: 'utf8' })).toContain('as its former self');
  },
);
