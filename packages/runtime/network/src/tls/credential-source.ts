/** @file Follows a client's credential files, which are replaced while it runs. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { LIMITS, readUserText } from '@hypersync/base';
import { readClientCredentials } from './client-credentials.ts';
import { invalidCredentials } from './credential-file.ts';
import { tlsOptions } from './credentials.ts';

/** A directory with `ca.crt`, `client.crt` and `client.key`, or the path of each file. */
export type CredentialFiles = string | { readonly ca: string; readonly certificate?: string; readonly key?: string };

/** Returns the TLS options for the next connection. */
export type CredentialSource = () => SecureContextOptions;

/** Whether a path can be read again, which a pipe cannot. */
export function isRereadable(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    // A path that cannot be examined is not read again, so the credentials that were read from it stay in use.
    return false;
  }
}

/**
 * Reads the files now and at each call of the result. While they are missing or do not match, as in the middle of a
 * renewal, the last valid ones stay in use.
 * @throws HS-1004 or HS-2202 if they are unreadable or invalid now.
 */
export function followCredentialFiles(files: CredentialFiles): CredentialSource {
  const paths = pathsOf(files);
  const sources = { ca: paths[0]!, certificate: paths[1] ?? '', key: paths[2] ?? '' };
  const read = (): readonly string[] => paths.map((path) => readUserText(path, LIMITS.certificateBundleBytes));
  const parse = ([ca = '', certificate, key]: readonly string[]): SecureContextOptions => {
    if (certificate === '')
      throw invalidCredentials(`${sources.certificate} is empty.`, 'Issue the certificate again.');
    return tlsOptions(readClientCredentials({ ca, certificate: certificate ?? '', key: key ?? '' }, sources));
  };

  let texts = read();
  let options = parse(texts);
  return () => {
    try {
      const present = paths.every(isRereadable) ? read() : texts;
      if (present.some((text, i) => text !== texts[i])) {
        const next = parse(present);
        // OpenSSL refuses more than the checks do, such as a weak key.
        createSecureContext(next);
        options = next;
        texts = present;
      }
    } catch {
      // The next call reads the files again.
    }
    return options;
  };
}

/** Returns the absolute paths of the CA and, if there is one, of the certificate and its key. */
function pathsOf(files: CredentialFiles): readonly string[] {
  const { ca, certificate, key } =
    typeof files === 'string'
      ? { ca: `${files}/ca.crt`, certificate: `${files}/client.crt`, key: `${files}/client.key` }
      : { ...files };
  return ((certificate ?? key) === undefined ? [ca] : [ca, certificate, key]).map((path) => {
    // The value is never quoted, because it may be a key.
    if (typeof path === 'string' && !path.includes('-----BEGIN')) return resolve(path);
    throw invalidCredentials(
      'credentialFiles lacks a path, or holds the contents of a file.',
      'Pass a directory, or paths as { ca } or { ca, certificate, key }. Contents belong in credentials.',
    );
  });
}
