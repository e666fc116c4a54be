import { LIMITS, parseJson } from '@hypersync/base';
import { INSTALLATION_VALIDATORS } from './generated/installation-validators.mjs';
import { checkSchema } from './check-schema.ts';

/** Like `readDocument`, but loads only the validators that the installer and host need at startup. */
export function readInstallationDocument(
  schema: keyof typeof INSTALLATION_VALIDATORS,
  bytes: Uint8Array,
  source: string,
): unknown {
  const value = parseJson(bytes, { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source });
  checkSchema(INSTALLATION_VALIDATORS[schema], value, { schema, source });
  return value;
}
