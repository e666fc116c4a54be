import { codes, HyperSyncError } from '@hypersync/base';
import type { ValidateFunction } from 'ajv';
import { explainProblem } from '@hypersync/document-parser';

/**
 * Validates a parsed document. It stops at the first violation, because an attacker could craft a document with
 * millions of them.
 * @throws HS-1103 with the source, the path and the expected value.
 */
export function checkSchema(
  validate: ValidateFunction,
  value: unknown,
  { schema, source }: { readonly schema: string; readonly source: string },
): void {
  if (validate(value)) return;
  const { path, message, fix } = explainProblem(validate.errors?.[0], value);
  throw new HyperSyncError(codes.schemaViolation, `${source}: ${path} ${message}`, {
    hint: fix,
    details: { source, schema, path },
  });
}
