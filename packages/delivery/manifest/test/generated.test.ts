import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { generateValidators } from '../src/compile-validators.ts';

it('the generated validators match the schemas (run `npm run docs`)', () => {
  const committed = (name: string): string =>
    readFileSync(new URL(`../src/generated/${name}`, import.meta.url), 'utf8');
  const stale = [...generateValidators()].filter(([name, text]) => committed(name) !== text).map(([name]) => name);
  expect(stale).toEqual([]);
});
