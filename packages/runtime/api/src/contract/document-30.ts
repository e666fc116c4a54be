import { openApi31 } from './document.ts';
import type { Schema } from './operation.ts';

/** Keywords that apply to a specific type. All others apply to every type. */
const OWN_KEYWORDS: Readonly<Record<string, readonly string[]>> = {
  object: ['properties', 'required', 'additionalProperties'],
  array: ['items', 'minItems', 'maxItems'],
  string: ['pattern', 'format', 'minLength', 'maxLength'],
  number: ['minimum', 'maximum'],
  integer: ['minimum', 'maximum'],
};

/** OpenAPI 3.0 schema that accepts only null. */
const NULL: Schema = { type: 'string', nullable: true, enum: [null] };

/**
 * Returns the contract as OpenAPI 3.0, for tools that do not support 3.1. It is derived from the 3.1 document, so the
 * two cannot diverge.
 */
export function openApi30(): Schema {
  const { info, components, ...document } = openApi31();
  const { license, ...rest } = info as { license: { name: string } };
  const { securitySchemes, ...others } = components as { securitySchemes: { token: object } };
  const { token } = securitySchemes;
  return {
    ...(convert({ ...document, components: { ...others, securitySchemes: { token } } }) as object),
    openapi: '3.0.3',
    info: { ...rest, license: { name: license.name } },
    // OpenAPI 3.0 has no mutualTLS security scheme.
    security: [{ token: [] }],
  };
}

/** Converts schemas wherever they occur in the document. Examples and enum values are data and stay unchanged. */
function convert(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(convert);
  if (typeof value !== 'object' || value === null) return value;
  const found = value as Schema;
  if (found['type'] === 'null') return NULL;
  if (Array.isArray(found['type'])) return severalTypes(found, found['type'] as string[]);
  const entries = Object.entries(found).map(([key, inner]): [string, unknown] => {
    if (key === 'const') return ['enum', [inner]];
    return [key, key === 'example' || key === 'examples' || key === 'enum' ? inner : convert(inner)];
  });
  return Object.fromEntries(entries);
}

/** Converts a type list. OpenAPI 3.0 allows one type per schema and uses `nullable` for null. */
function severalTypes(schema: Schema, types: readonly string[]): Schema {
  const others = types.filter((type) => type !== 'null');
  const nullable = others.length < types.length ? { nullable: true } : {};
  const [only] = others;
  if (others.length === 1) return { ...(convert({ ...schema, type: only }) as Schema), ...nullable };
  const { description, ...rest } = schema;
  const forms = others.map((type) => {
    const foreign = Object.entries(OWN_KEYWORDS).flatMap(([owner, keywords]) => (owner === type ? [] : keywords));
    const own = OWN_KEYWORDS[type] ?? [];
    const kept = Object.entries(rest).filter(([key]) => own.includes(key) || !foreign.includes(key));
    return convert({ ...Object.fromEntries(kept), type }) as Schema;
  });
  const anyOf = others.length < types.length ? [...forms, NULL] : forms;
  return { ...(description === undefined ? {} : { description }), anyOf };
}
