import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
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

function readText(path: string): string | null {
  try {
    return readFileSync(join(directory, path), 'utf8');
  } catch {
    return null;
  }
}
