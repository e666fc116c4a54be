/** @file Lists the fields of JSON values, JSON Schemas and the OpenAPI document, one line per field. */
import { basename } from 'node:path';
import { readJson, type Checkout } from '../harness/checkout.ts';

interface Schema {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly patternProperties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly oneOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

interface Body {
  readonly content?: Readonly<Record<string, { readonly schema?: Schema }>>;
}

interface Operation {
  readonly operationId: string;
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly schema?: Schema }[];
  readonly requestBody?: Body;
  readonly responses: Readonly<Record<string, Body>>;
}

/** Returns the path and type of every field of a JSON value. */
export function fieldsOf(value: unknown, path = '$'): readonly string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((item) => fieldsOf(item, `${path}[]`))];
  if (value === null) return [path];
  if (typeof value !== 'object') return [path, `${path}: ${typeof value}`];
  return [path, ...Object.entries(value).flatMap(([key, item]) => fieldsOf(item, `${path}.${key}`))];
}

/** Covers the JSON output of every command, the configuration files, the stored formats and the chart's values. */
export function schemaSurface(checkout: Checkout): readonly string[] {
  return checkout.find('{schemas,deployment/helm}/*.schema.json').flatMap((file) => {
    const schema = readJson(checkout.root, file) as Schema;
    return schemaFields(schema, `${basename(file)} $`, schema);
  });
}

/** Covers each REST route with its operation ID, parameters, statuses and body fields. */
export function restSurface(checkout: Checkout): readonly string[] {
  type Document = { readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>> };
  const document = readJson(checkout.packageDirectory('@hypersync/api'), 'openapi.json') as Document;
  const bodyFields = ({ content = {} }: Body, name: string): readonly string[] => [
    name,
    ...Object.entries(content).flatMap(([type, { schema }]) => schemaFields(schema, `${name} ${type} $`, document)),
  ];
  return Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).flatMap(([method, { operationId, parameters = [], requestBody, responses }]) => {
      const route = `${method.toUpperCase()} ${path}`;
      return [
        `${route} ${operationId}`,
        ...parameters.flatMap((one) => schemaFields(one.schema, `${route} ${one.in} ${one.name}`, document)),
        ...(requestBody === undefined ? [] : bodyFields(requestBody, `${route} request`)),
        ...Object.entries(responses).flatMap(([status, body]) => bodyFields(body, `${route} ${status}`)),
      ];
    }),
  );
}

/** @param open The references that are being expanded, so that a recursive schema terminates. */
function schemaFields(schema: Schema | undefined, path: string, root: object, open: readonly string[] = []): string[] {
  const lines = [path];
  if (schema === undefined) return lines;
  const descend = (child: Schema | boolean | undefined, suffix: string, references = open): void => {
    if (typeof child === 'object') lines.push(...schemaFields(child, path + suffix, root, references));
  };
  const { $ref } = schema;
  if ($ref !== undefined && !open.includes($ref)) descend(resolve($ref, root), '', [...open, $ref]);
  for (const type of [schema.type ?? []].flat()) lines.push(`${path}: ${type}`);
  for (const value of schema.enum ?? ('const' in schema ? [schema.const] : [])) {
    lines.push(`${path} = ${JSON.stringify(value)}`);
  }
  for (const [name, property] of Object.entries(schema.properties ?? {})) descend(property, `.${name}`);
  for (const property of Object.values(schema.patternProperties ?? {})) descend(property, '.*');
  descend(schema.additionalProperties, '.*');
  descend(schema.items, '[]');
  for (const alternative of [schema.oneOf, schema.anyOf, schema.allOf].flat()) descend(alternative, '');
  return lines;
}

function resolve(reference: string, root: object): Schema {
  if (!reference.startsWith('#')) throw new Error(`Cannot follow the external schema reference ${reference}.`);
  const keys = reference.split('/').slice(1);
  return keys.reduce((node, key) => (node as Record<string, object>)[key]!, root);
}
