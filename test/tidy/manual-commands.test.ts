import { expect, it } from 'vitest';
import { checkPages } from '../harness/page-commands.ts';
import { filesBelow, read } from './source-files.ts';

it('every command in the manual exists, in its current spelling and with units', () => {
  const { count, faults } = checkPages(
    filesBelow('.', (path) => path.endsWith('.md')),
    read,
  );
  expect(count).toBeGreaterThan(400);
  expect(faults).toEqual([]);
});
