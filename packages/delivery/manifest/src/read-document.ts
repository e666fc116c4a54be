import { LIMITS, parseJson } from '@hypersync/base';
import type { Documents, SchemaId } from './documents.ts';
import { validateDocument } from './validate.ts';

/**
 * Parses untrusted JSON and validates it against a schema.
 * @throws HS-1003, HS-1008 or HS-1103.
 */
export function readDocument<S extends SchemaId>(
  schema: S,
  bytes: Uint8Array,
  source: string,
  maxBytes: number = LIMITS.manifestBytes,
): Documents[S] {
  const value = parseJson(bytes, { maxBytes, maxDepth: LIMITS.manifestDepth, source });
  validateDocument(schema, value, source);
  return value as unknown as Documents[S];
}
