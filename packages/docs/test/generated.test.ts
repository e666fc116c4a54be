import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { commandPages } from '../commands/pages.ts';
import { referencePages } from '../reference-tables.ts';
import { generatedPages } from '../src/index.ts';

const directory = fileURLToPath(new URL('..', import.meta.url));

it('the generated pages are current (run `npm run docs`)', () => {
  const stale = [...generatedPages(), ...referencePages()]
    .filter(([path, text]) => readText(path) !== text)
    .map(([path]) => path);
  expect(stale).toEqual([]);
});

it('the command reference is current (run `npm run docs`)', async () => {
  const pages = await commandPages();
  const found = readdirSync(join(directory, 'reference/commands')).map((name) => `reference/commands/${name}`);
  expect([...found, ...pages.keys()].filter((path) => readText(path) !== pages.get(path))).toEqual([]);
});

function readText(path: string): string | null {
  try {
    return readFileSync(join(directory, path), 'utf8');
  } catch {
    return null;
  }
}
