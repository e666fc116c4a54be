/** @file Renders the contract as TypeScript, for `src/rest.ts` and the client. The set-up writes the modules. */
import type { Operation, Parameter, Schema } from './operation.ts';
import { OPERATIONS } from './operations/index.ts';
import { SCHEMAS } from './schemas/index.ts';

/** The keywords of JSON Schema that decide a value's type. */
interface Keywords {
  readonly $ref?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly oneOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly type?: string | readonly string[];
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly description?: string;
}

const HEADER = '// Generated from src/contract by deployment/generate.ts; do not edit.\n';
const ALL_OPERATIONS: readonly (readonly [id: string, Operation])[] = Object.entries(OPERATIONS);
/** The schemas that a caller builds: those of the request bodies, and the key records that a migration carries. */
const REQUEST_SCHEMAS = new Set([...ALL_OPERATIONS.map(([, { body }]) => body?.schema), 'KeyRecord']);

/** Returns a module with a type for each schema, and with the request and result types of each operation. */
export function typesModule(): string {
  const schemas = Object.entries(SCHEMAS).map(
    ([name, schema]) => `${docComment(schema)}export type ${name} = ${typeOf(schema, name)};\n`,
  );
  const requests = ALL_OPERATIONS.map(([id, operation]) => `${id}: ${requestType(operation)};`);
  const results = ALL_OPERATIONS.flatMap(([id, { answers }]) => {
    const schema = answers[200]?.schema ?? null;
    return schema === null ? [] : [`${id}: ${schema};`];
  });
  return [
    HEADER,
    ...schemas,
    `/** What a caller passes to each operation. */\nexport interface Requests ${block(requests)}\n`,
    `/** The result of each operation that responds with JSON. */\nexport interface Results ${block(results)}\n`,
  ].join('\n');
}

/**
 * The fields of `Cluster` that the client library's `status()` returns in the same form over gRPC. Each is a published
 * name, so a new field of the contract reaches the client only when it is listed here.
 */
const CLIENT_STATUS_FIELDS = [
  'node',
  'epoch',
  'mechanism',
  'leader',
  'fault',
  'applied',
  'mayStillFail',
  'health',
  'migration',
  'migrationTarget',
  'featureVersion',
  'availableFeatureVersion',
  'formats',
  'pendingDefaults',
  'settingsProblem',
  'crashingOn',
  'transfer',
];

/** Returns a module with the type of those fields. It imports nothing, because the client is below this package. */
export function clientStatusModule(): string {
  const { properties = {}, ...cluster }: Keywords = withoutReferences(SCHEMAS['Cluster']!);
  const chosen = Object.fromEntries(CLIENT_STATUS_FIELDS.map((name) => [name, properties[name]!]));
  return `${HEADER}export type ClusterFields = ${objectType({ ...cluster, properties: chosen }, 'Cluster')};\n`;
}

/** Replaces each `$ref` with the schema that it names. */
function withoutReferences(schema: Schema): Schema {
  const inline = (_key: string, value: Keywords | null): unknown =>
    value?.$ref === undefined ? value : SCHEMAS[value.$ref.split('/').at(-1)!];
  return JSON.parse(JSON.stringify(schema, inline)) as Schema;
}

/** Returns a module with the method and the path template of each operation. */
export function routesModule(): string {
  const routes = ALL_OPERATIONS.map(([id, { method, path }]) => `${id}: ['${method}', '${path}'],`);
  return `${HEADER}export const ROUTES = ${block(routes)} as const;\n`;
}

function requestType({ parameters = {}, body, conditional }: Operation): string {
  const fieldsIn = (location: Parameter['in']): string[] =>
    Object.entries(parameters)
      .filter(([, parameter]) => parameter.in === location)
      .map(([name, { schema, description }]) => {
        const type = typeOf(schema, name);
        const field = location === 'path' ? `${name}: ${type}` : `${name}?: ${type} | undefined`;
        return `${docComment({ description })}readonly ${field};`;
      });
  const [params, query] = [fieldsIn('path'), fieldsIn('query')];
  const preconditions = "{ readonly 'if-match'?: string; readonly 'if-none-match'?: string }";
  return block([
    params.length === 0 ? 'readonly params?: never;' : `readonly params: ${block(params)};`,
    `readonly query?: ${query.length === 0 ? 'never' : block(query)};`,
    `readonly headers?: ${conditional === true ? preconditions : 'never'};`,
    body === undefined ? 'readonly body?: never;' : `readonly body: ${body.schema};`,
  ]);
}

/** @param path The name of the schema, followed by the names of the fields that lead to this part of it. */
function typeOf(schema: Keywords, path: string): string {
  if (schema.$ref !== undefined) return schema.$ref.split('/').at(-1)!;
  if (schema.const !== undefined) return JSON.stringify(schema.const);
  if (schema.enum !== undefined) return schema.enum.map((value) => JSON.stringify(value)).join(' | ');
  const alternatives = schema.oneOf ?? schema.anyOf;
  if (alternatives !== undefined) return alternatives.map((alternative) => typeOf(alternative, path)).join(' | ');
  if (schema.type === undefined) return 'unknown';
  const types = [schema.type].flat().map((type) => {
    if (type === 'object') return objectType(schema, path);
    if (type === 'array') return `readonly (${typeOf(schema.items ?? {}, path)})[]`;
    return type === 'integer' ? 'number' : type;
  });
  return types.join(' | ');
}

function objectType({ properties, required = [], additionalProperties }: Keywords, path: string): string {
  if (properties === undefined) {
    const values = typeof additionalProperties === 'object' ? typeOf(additionalProperties, path) : 'unknown';
    return `Readonly<Record<string, ${values}>>`;
  }
  // A request may set a field to `undefined`, because JSON leaves such a field out.
  const orUndefined = REQUEST_SCHEMAS.has(path.split('.')[0]) ? ' | undefined' : '';
  const fields = Object.entries(properties).map(([name, property]) => {
    const type = typeOf(property, `${path}.${name}`);
    const isRequired = required.includes(name);
    return `${docComment(property)}readonly ${isRequired ? `${name}: ${type}` : `${name}?: ${type}${orUndefined}`};`;
  });
  return block(fields);
}

function docComment({ description }: Keywords): string {
  return description === undefined ? '' : `/** ${description} */\n`;
}

function block(members: readonly string[]): string {
  return `{\n${members.join('\n').replaceAll(/^/gm, '  ')}\n}`;
}
