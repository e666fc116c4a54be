import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { guidesWithTables } from '../guide-tables.ts';

it('the tables in the guides are current (run `npm run docs`)', async () => {
  const pages = [...(await guidesWithTables())];
  expect(pages.filter(([path, text]) => readFileSync(path, 'utf8') !== text).map(([path]) => path)).toEqual([]);
  for (const [, text] of pages) expect(text).toMatch(/^\| .* \|$/m);
});
