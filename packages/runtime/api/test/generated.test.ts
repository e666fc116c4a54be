import { readFileSync } from 'node:fs';
import { buildPages } from '@hypersync/web/build';
import { Validator } from '@seriousme/openapi-schema-validator';
import { expect, it } from 'vitest';
import { openApi30 } from '../src/contract/document-30.ts';
import { openApi31 } from '../src/contract/document.ts';

const committed = (name: string): string => readFileSync(new URL(`../${name}`, import.meta.url), 'utf8');

it('the published OpenAPI documents match the contract (run `npm run docs`)', () => {
  const current = (document: object): unknown => JSON.parse(JSON.stringify(document));
  expect(JSON.parse(committed('openapi.json'))).toEqual(current(openApi31()));
  expect(JSON.parse(committed('openapi-3.0.json'))).toEqual(current(openApi30()));
});

it.each([
  ['openapi.json', '3.1'],
  ['openapi-3.0.json', '3.0'],
])('%s is valid under the OpenAPI %s schema', async (name, version) => {
  const validator = new Validator();
  expect(await validator.validate(JSON.parse(committed(name)) as Record<string, unknown>)).toEqual({ valid: true });
  expect(validator.version).toBe(version);
});

it('the served dashboard is built from the current `src/dashboard` (run `npm run docs`)', () => {
  expect(committed('src/generated/dashboard-files.ts')).toBe(buildPages(new URL('../src/dashboard/', import.meta.url)));
});
