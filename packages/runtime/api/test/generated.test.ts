import { readFileSync } from 'node:fs';
import { Validator } from '@seriousme/openapi-schema-validator';
import { expect, it } from 'vitest';
import { openApi30 } from '../src/contract/document-30.ts';
import { openApi31 } from '../src/contract/document.ts';

const asJson = (document: object) => JSON.parse(JSON.stringify(document)) as Record<string, unknown>;

it('the committed OpenAPI document matches the contract (run `npm run docs`)', () => {
  expect(JSON.parse(readFileSync(new URL('../openapi.json', import.meta.url), 'utf8'))).toEqual(asJson(openApi31()));
});

it.each([
  ['3.1', openApi31],
  ['3.0', openApi30],
])('the OpenAPI %s document is valid under the schema of its version', async (version, document) => {
  const validator = new Validator();
  expect(await validator.validate(asJson(document()))).toEqual({ valid: true });
  expect(validator.version).toBe(version);
});
