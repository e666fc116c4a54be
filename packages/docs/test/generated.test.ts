import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { commandPages } from '../commands/pages.ts';
import { serveFlagsSource } from '../commands/serve-flags.ts';
import { referencePages } from '../reference-tables.ts';
import { generatedPages } from '../src/index.ts';

const directory = fileURLToPath(new URL('..', import.meta.url));

it('the generated pages are current (run `npm run docs`)', () => {
  const stale = [...generatedPages(), ...referencePages()]
    .filter(([path, text]) => readText(path) !== text)
    .map(([path]) => path);
  expect(stale).toEqual([]);
});

it('no page remains for a removed error code', () => {
  expect(readdirSync(join(directory, 'errors')).filter((name) => !generatedPages().has(`errors/${name}`))).toEqual([]);
});

it('the command reference and the help of serve are current (run `npm run docs`)', async () => {
  const pages = await commandPages();
  const found = readdirSync(join(directory, 'reference/commands')).map((name) => `reference/commands/${name}`);
  expect([...found, ...pages.keys()].filter((path) => readText(path) !== pages.get(path))).toEqual([]);
  expect(readText('../cli/src/generated/serve-flags.ts')).toBe(serveFlagsSource());
});

function readText(path: string): string | null {
  try {
    return readFileSync(join(directory, path), 'utf8');
  } catch {
    return null;
  }
}
