import { LIMITS, parseJson } from '@hypersync/base';
import { INSTALLATION_VALIDATORS } from './generated/installation-validators.mjs';
import { checkSchema } from './check-schema.ts';

/** Like `readDocument`, but loads only the validators that the installer and host need at startup. */
export function readInstallationDocument<Document>(
  schema: keyof typeof INSTALLATION_VALIDATORS,
  bytes: Uint8Array,
  source: string,
): Document {
  const value = parseJson(bytes, { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source });
  checkSchema(INSTALLATION_VALIDATORS[schema], value, { schema, source });
  return value as unknown as Document;
}
