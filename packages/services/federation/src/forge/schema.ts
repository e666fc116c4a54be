import { codes, HyperSyncError } from '@hypersync/base';

type JsonType = 'object' | 'array' | 'string' | 'number' | 'integer' | 'boolean' | 'null';

/** The subset of JSON Schema that the forge's description uses. */
export interface Schema {
  readonly type: JsonType | readonly JsonType[];
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly enum?: readonly (string | null)[];
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
}

/** Describes an object of type `T`. The compiler checks that every member is described. */
export function object<T>(properties: Record<keyof T, Schema>, optional: readonly (keyof T)[] = []): Schema {
  const required = Object.keys(properties).filter((name) => !optional.includes(name as keyof T));
  return { type: 'object', properties, required };
}

export function nullable(schema: Schema): Schema {
  return {
    ...schema,
    type: [schema.type, 'null' as const].flat(),
    ...(schema.enum && { enum: [...schema.enum, null] }),
  };
}

export const list = (items: Schema): Schema => ({ type: 'array', items });

/**
 * Checks a value against its schema and returns a copy without unknown members, which newer agents may send.
 * @param path The value's name in error messages.
 * @throws HS-2306 for the first violation.
 */
export function conform(value: unknown, schema: Schema, path: string): unknown {
  const violation = violationOf(value, schema);
  if (violation !== null) throw new HyperSyncError(codes.invalidRequest, `Invalid request: ${path} ${violation}.`);
  if (value === null) return null;
  const { items, properties, required = [] } = schema;
  if (items !== undefined) return (value as unknown[]).map((item, i) => conform(item, items, `${path}[${i}]`));
  if (properties === undefined) return value;
  const members = value as Record<string, unknown>;
  return Object.fromEntries(
    Object.entries(properties)
      .filter(([name]) => members[name] !== undefined || required.includes(name))
      .map(([name, member]) => [name, conform(members[name], member, `${path}.${name}`)]),
  );
}

function violationOf(value: unknown, schema: Schema): string | null {
  const { pattern, minimum = -Infinity, maximum = Infinity } = schema;
  const types = [schema.type].flat();
  if (value === undefined) return 'is missing';
  if (!types.some((type) => hasType(value, type))) return `must be of type ${types.join(' or ')}`;
  if (typeof value === 'number' && (value < minimum || value > maximum)) return `must be from ${minimum} to ${maximum}`;
  if (typeof value !== 'string') return null;
  if (schema.enum?.includes(value) === false) return `must be one of ${schema.enum.join(', ')}`;
  return pattern === undefined || new RegExp(pattern).test(value) ? null : `must match ${pattern}`;
}

function hasType(value: unknown, type: JsonType): boolean {
  if (value === null) return type === 'null';
  if (Array.isArray(value)) return type === 'array';
  return type === 'integer' ? Number.isInteger(value) : typeof value === type;
}
