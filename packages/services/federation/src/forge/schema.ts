import { codes, HyperSyncError } from '@hypersync/base';
import { Ajv, type DefinedError } from 'ajv';

type JsonType = 'object' | 'array' | 'string' | 'number' | 'integer' | 'boolean' | 'null';

/** The subset of JSON Schema that the forge's description uses. */
export interface Schema {
  readonly type: JsonType | readonly JsonType[];
  readonly description?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly items?: Schema;
  readonly maxItems?: number;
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

/** Returns a schema that also accepts null. */
export function nullable(schema: Schema): Schema {
  return {
    ...schema,
    type: [schema.type, 'null' as const].flat(),
    ...(schema.enum && { enum: [...schema.enum, null] }),
  };
}

export const list = (items: Schema): Schema => ({ type: 'array', items });

let ajv: Ajv | undefined;

/**
 * Checks a value against its schema and returns a copy without unknown members, which newer agents may send.
 * @param schema Is compiled once and kept, so it must not be created for each call.
 * @param path The value's name in error messages.
 * @throws HS-2306 for the first violation.
 */
export function conform(value: unknown, schema: Schema, path: string): unknown {
  // Ajv caches the compiled validator by the identity of the schema.
  ajv ??= new Ajv({
    allowUnionTypes: true,
    removeAdditional: 'all',
    unicodeRegExp: false,
    meta: false,
    validateSchema: false,
  });
  const validate = ajv.compile(schema);
  const copy = structuredClone(value);
  if (validate(copy)) return copy;
  const [error] = validate.errors as [DefinedError];
  throw new HyperSyncError(codes.invalidRequest, `Invalid request: ${path}${describeViolation(error)}.`);
}

/** Returns the path of the violation below the root, and what is wrong. */
function describeViolation(error: DefinedError): string {
  const path = error.instancePath.replaceAll(/\/(\d+)(?=\/|$)/g, '[$1]').replaceAll('/', '.');
  if (error.keyword === 'required') return `${path}.${error.params.missingProperty} is missing`;
  if (error.keyword === 'type') return `${path} must be of type ${[error.params.type].flat().join(' or ')}`;
  if (error.keyword === 'enum') return `${path} must be one of ${error.params.allowedValues.join(', ')}`;
  if (error.keyword === 'pattern') return `${path} must match ${error.params.pattern}`;
  return `${path} ${error.message}`;
}
