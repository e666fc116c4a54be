// Generates the reference pages for the REST API and the node configuration from their schemas.
import { readFileSync } from 'node:fs';
import { errorsOf, type Operation, type Schema } from '../runtime/api/src/contract/operation.ts';
import { OPERATIONS } from '../runtime/api/src/contract/operations/index.ts';
import { NODE_SETTINGS } from '../runtime/settings/src/node-setting-names.ts';
import { auditEvents } from './audit-events.ts';
import { errorLink } from './src/generated-pages.ts';

const MARK = '<!-- Generated from the schemas by `npm run docs`. Do not edit. -->';

/** Maps each page's path, relative to `packages/docs/`, to its text. */
export function referencePages(): ReadonlyMap<string, string> {
  return new Map([
    ['reference/rest-api.md', restApi()],
    ['reference/audit-events.md', [MARK, ...auditEvents()].join('\n')],
    ['reference/configuration.md', configuration()],
  ]);
}

function restApi(): string {
  const sections = Object.entries(OPERATIONS as Readonly<Record<string, Operation>>).flatMap(([id, operation]) => [
    `## ${operation.method} ${operation.path}`,
    '',
    [`${operation.summary}.`, operation.description ?? ''].join(' ').trim(),
    '',
    `The operation ID is \`${id}\`. It requires ${operation.role === null ? 'no credentials' : `the role \`${operation.role}\` or higher, or under an access policy the action \`${operation.action}\``}.`,
    ...parametersOf(operation),
    ...bodyOf(operation),
    '',
    ...Object.entries(operation.answers).map(([status, { description, schema }]) => {
      return `- **${status}**${schema === null ? '' : ` \`${schema}\``}: ${description}`;
    }),
    `- Errors: ${errorsOf(operation).toSorted().map(errorLink).join(' ')}`,
    '',
  ]);
  return [
    MARK,
    '# REST API',
    '',
    '[openapi.json](../../runtime/api/openapi.json) defines schemas such as `Cluster`; each node serves it at `/openapi.json`. Errors are',
    'problem details (RFC 9457) with an error code. [TLS and access](../operations/access.md) explains credentials and roles.',
    '',
    ...sections,
  ].join('\n');
}

function parametersOf({ parameters = {}, idempotent }: Operation): readonly string[] {
  const rows = Object.entries(parameters).map(([name, { in: place, description, example }]) => {
    const row = `- \`${name}\` (${place}): ${description}`;
    return example === undefined ? row : `${row} Example: \`${example}\`.`;
  });
  const key = '- `Idempotency-Key` (header): Identifies the request. Send the same key with every retry.';
  const all = idempotent === undefined ? rows : [...rows, key];
  return all.length === 0 ? [] : ['', ...all];
}

function bodyOf({ body }: Operation): readonly string[] {
  if (body === undefined) return [];
  return [
    '',
    `The request body has the schema \`${body.schema}\`. For example:`,
    '',
    '```json',
    JSON.stringify(body.example, null, 2),
    '```',
  ];
}

function configuration(): string {
  const schema = new URL('../../schemas/node-configuration.schema.json', import.meta.url);
  const rows = keysOf(JSON.parse(readFileSync(schema, 'utf8')) as Schema, []);
  return [
    MARK,
    '# Node settings',
    '',
    'These are the keys of the YAML file. A key that has an environment variable also has a flag of the same name, such as\n`CONSENSUS_BIND_ADDRESS` and `--bind-address`. See [configuring a node](../operations/configuration.md), and [memory](../operations/memory.md) for\n`HYPERSYNC_MEMORY_LIMIT`. For the keys that count days or seconds, `--audit-retention` and `--governance-epoch-length` take a duration.',
    '',
    '| Key | Variable | Default | Description |',
    '|---|---|---|---|',
    ...rows.map((cells) => `| ${cells.join(' | ')} |`),
    '',
  ].join('\n');
}

function keysOf(schema: Schema, path: readonly string[]): readonly (readonly string[])[] {
  const properties = (schema['properties'] ?? {}) as Readonly<Record<string, Schema>>;
  return Object.entries(properties).flatMap(([name, one]) => {
    const own = [...path, name];
    const key = own.join('.');
    const inner = [...keysOf(one, own), ...keysOf((one['items'] ?? {}) as Schema, [...path, `${name}[]`])];
    if (path.length === 0) return inner;
    const setting = NODE_SETTINGS.find((one) => one.path.join('.') === key);
    const variable = setting === undefined ? '' : `\`CONSENSUS_${setting.name.toUpperCase().replaceAll('-', '_')}\``;
    const { default: byDefault, description } = one as { readonly default?: unknown; readonly description: string };
    const isPlain = byDefault !== undefined && typeof byDefault !== 'object';
    const shown = isPlain ? `\`${JSON.stringify(byDefault).replaceAll('"', '')}\`` : '';
    return [[`\`${key}\``, variable, shown, description.replaceAll('|', '\\|')], ...inner];
  });
}
