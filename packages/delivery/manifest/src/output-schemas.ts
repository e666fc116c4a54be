/**
 * @file Validates `--output json` results in tests. It is a separate entry point so that programs bundle neither ajv
 * nor the output schemas.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { createAjv, readSchemas } from './compile-validators.ts';
import { explainProblem } from '@hypersync/document-parser';

let ajv: ReturnType<typeof createAjv> | undefined;

/**
 * Validates a result against the schema named by its `kind`.
 * @throws HS-1103 if that schema does not exist or the value does not match it.
 */
export function checkOutput(value: unknown): void {
  const kind = String((value as { readonly kind?: unknown } | null)?.kind);
  ajv ??= createAjv(readSchemas('output'));
  const validate = ajv.getSchema(`https://hypersync.io/schemas/output-${kind}.schema.json`);
  if (validate === undefined) throw new HyperSyncError(codes.schemaViolation, `There is no schema output-${kind}.`);
  if (validate(value) === true) return;
  const { path, message, fix } = explainProblem(validate.errors?.[0], value);
  throw new HyperSyncError(codes.schemaViolation, `output-${kind}: ${path} ${message}`, { hint: fix });
}
