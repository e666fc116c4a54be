import { readFileSync } from 'node:fs';
import { FAILURES } from '@hypersync/base/host-report';
import { expect, it } from 'vitest';

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly enum?: readonly string[];
}

const read = (path: string): string => readFileSync(new URL(`../../../../../${path}`, import.meta.url), 'utf8');
const schema = JSON.parse(read('schemas/host-report.schema.json')) as Schema;

function fieldsOf({ properties = {} }: Schema, prefix = ''): readonly string[] {
  return Object.entries(properties).flatMap(([name, field]) => [
    `${prefix}${name}`,
    ...fieldsOf(field, `${prefix}${name}.`),
    ...fieldsOf(field.items ?? {}, `${prefix}${name}[].`),
  ]);
}

/** Returns the first column of the manual's table that has this heading. */
function documented(heading: string): readonly string[] {
  const table = read('packages/docs/reference/publishing/reports.md')
    .split('\n\n')
    .find((block) => block.startsWith(`| ${heading} |`));
  return [...(table ?? '').matchAll(/^\| `(.+?)` \|/gm)].map(([, name]) => name!);
}

it('the manual lists exactly the fields and results that a report can have', () => {
  expect(documented('Field')).toEqual(fieldsOf(schema));
  expect(documented('Result')).toEqual(schema.properties?.['outcomes']?.items?.properties?.['result']?.enum);
  expect(documented('Result')).toEqual(['installed', ...FAILURES]);
});
