import { LIMITS, parseJson } from '@hypersync/base';
import type { InstallationDocuments } from './documents.ts';
import { INSTALLATION_VALIDATORS } from './generated/installation-validators.mjs';
import { checkSchema } from './check-schema.ts';

/** Like `readDocument`, but loads only the validators that the installer and host need at startup. */
export function readInstallationDocument<S extends keyof InstallationDocuments>(
  schema: S,
  bytes: Uint8Array,
  source: string,
): InstallationDocuments[S] {
  const value = parseJson(bytes, { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source });
  checkSchema(INSTALLATION_VALIDATORS[schema], value, { schema, source });
  return value as unknown as InstallationDocuments[S];
}
