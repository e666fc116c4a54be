/** @file Follows a client's credential files, which are replaced while it runs. */
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { createSecureContext, type SecureContextOptions } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { LIMITS, readUserText } from '@hypersync/base';
import { readClientCredentials } from './client-credentials.ts';
import { invalidCredentials } from './credential-file.ts';
import { tlsOptions } from './credentials.ts';

/** A directory with `ca.crt`, `client.crt` and `client.key`, or with `ca.crt` and `token`; or the path of each file. */
export type CredentialFiles = string | { readonly ca: string; readonly certificate?: string; readonly key?: string };

/** The TLS options of a connection, and the token of a directory that has one in place of a certificate. */
export type Presented = SecureContextOptions & { readonly token?: string };

/** Returns the credentials for the next connection. */
export type CredentialSource = () => Presented;

/** The text of each file, by its path. */
type Texts = ReadonlyMap<string, string>;

interface Paths {
  readonly ca: string;
  readonly certificate?: string;
  readonly key?: string;
  readonly token?: string;
}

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
  const choose = pathsOf(files);
  const read = (paths: Paths): Texts =>
    new Map(Object.values(paths).map((path) => [path, readUserText(path, LIMITS.certificateBundleBytes)]));

  const first = choose();
  let texts = read(first);
  let options = parse(first, texts);
  return () => {
    try {
      const paths = choose();
      const present = Object.values(paths).every(isRereadable) ? read(paths) : texts;
      if (!isDeepStrictEqual(present, texts)) {
        const next = parse(paths, present);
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

/**
 * Returns the entries of the file `addresses` in a directory of credentials, or undefined if there is no such file.
 * Commas or white space separate them.
 */
export function addressesIn(directory: string): readonly string[] | undefined {
  const path = `${directory}/addresses`;
  return existsSync(path) ? (readUserText(path, LIMITS.certificateBundleBytes).match(/[^\s,]+/g) ?? []) : undefined;
}

function parse(paths: Paths, texts: Texts): Presented {
  const sources = { certificate: '', key: '', ...paths };
  const [ca = '', certificate, key = ''] = [sources.ca, sources.certificate, sources.key].map((path) =>
    texts.get(path),
  );
  if (certificate === '') throw invalidCredentials(`${sources.certificate} is empty.`, 'Issue the certificate again.');
  const tls = tlsOptions(readClientCredentials({ ca, certificate: certificate ?? '', key }, sources));
  if (paths.token === undefined) return tls;
  const token = texts.get(paths.token)!.trim();
  if (/^[!-~]+$/.test(token)) return { ...tls, token };
  throw invalidCredentials(`${paths.token} holds no token.`, 'Put the token into that file, and nothing else.');
}

/** Returns a function that gives the absolute paths of the files to read now. */
function pathsOf(files: CredentialFiles): () => Paths {
  if (typeof files !== 'string') {
    const { ca, certificate, key } = { ...files };
    const paths = {
      ca: absolute(ca),
      ...((certificate ?? key) !== undefined && { certificate: absolute(certificate), key: absolute(key) }),
    };
    return () => paths;
  }
  const pathOf = (name: string): string => absolute(`${files}/${name}`);
  const [ca, certificate, key, token] = [pathOf('ca.crt'), pathOf('client.crt'), pathOf('client.key'), pathOf('token')];
  return () => ([certificate, key].some(existsSync) || !existsSync(token) ? { ca, certificate, key } : { ca, token });
}

function absolute(path: unknown): string {
  // The value is never quoted, because it may be a key.
  if (typeof path === 'string' && !path.includes('-----BEGIN')) return resolve(path);
  throw invalidCredentials(
    'credentialFiles lacks a path, or holds the contents of a file.',
    'Pass a directory, or paths as { ca } or { ca, certificate, key }. Contents belong in credentials.',
  );
}
