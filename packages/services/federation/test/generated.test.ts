import { readFileSync } from 'node:fs';
import { buildPages } from '@hypersync/web/build';
import { expect, it } from 'vitest';

it('the served view is built from the current `src/view` (run `npm run docs`)', () => {
  const committed = readFileSync(new URL('../src/generated/view-files.ts', import.meta.url), 'utf8');
  expect(committed).toBe(buildPages(new URL('../src/view/', import.meta.url)));
});
