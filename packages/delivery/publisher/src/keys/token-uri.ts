import { isAbsolute } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';

/** A token, as selected by an RFC 7512 URI. */
export interface TokenAddress {
  readonly label: string;
  readonly modulePath: string;
  readonly pinFile: string | undefined;
}

/** Creates the error for a token that cannot be used. */
export function tokenError(message: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.tokenUnusable, message, { cause });
}

/** Parses a token's URI. Errors never quote it, because it may contain a PIN. */
export function parseTokenUri(uri: string): TokenAddress {
  const match = /^pkcs11:token=([^;?]+)\?module-path=([^&]+)(?:&pin-source=(?:file:)?([^&]+))?$/.exec(uri);
  try {
    const [label, modulePath, pinFile] = (match ?? []).slice(1).map((part) => part && decodeURIComponent(part));
    if (label && modulePath && isAbsolute(modulePath) && (!pinFile || isAbsolute(pinFile)))
      return { label, modulePath, pinFile };
  } catch {
    // Malformed percent-encoding gets the same error as any other invalid URI.
  }
  throw tokenError(
    'A token URI must have the form pkcs11:token=LABEL?module-path=PATH[&pin-source=file:PATH], with absolute paths.',
  );
}
