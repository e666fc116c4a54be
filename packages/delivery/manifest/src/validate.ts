import type { SchemaId } from './documents.ts';
import { INSTALLATION_VALIDATORS } from './generated/installation-validators.mjs';
import { NODE_VALIDATORS } from '@hypersync/settings';
import { checkSchema } from './check-schema.ts';
import { VENDOR_VALIDATORS } from './generated/vendor-validators.mjs';

const VALIDATORS = { ...INSTALLATION_VALIDATORS, ...NODE_VALIDATORS, ...VENDOR_VALIDATORS };

/** The names of all schemas that {@link validateDocument} accepts. */
export const SCHEMA_IDS = Object.keys(VALIDATORS) as readonly SchemaId[];

/**
 * Validates a parsed document against a schema.
 * @throws HS-1103 for the first violation.
 */
export function validateDocument(schema: SchemaId, value: unknown, source: string): void {
  checkSchema(VALIDATORS[schema], value, { schema, source });
}
