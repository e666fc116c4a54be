import { invalidCredentials, readCertificates, readPrivateKey, type CredentialFile } from './credential-file.ts';
import type { ClientCredentials, Credentials } from './credentials.ts';

/** The contents of a PEM file, as text or as the bytes that `readFileSync` returns. */
export type Pem = string | Uint8Array;

/** A client's credentials as an application gives them: the cluster's CA, and optionally a client certificate. */
export type PemCredentials = { readonly ca: Pem; readonly certificate: Pem; readonly key: Pem } | { readonly ca: Pem };

type Field = keyof Credentials;

const OPTION_NAMES = { ca: 'credentials.ca', certificate: 'credentials.certificate', key: 'credentials.key' };

/**
 * Checks what a client can know about its credentials without a node, and returns them as text.
 * @param sources What error messages call each part.
 * @throws HS-2202 with the part and the cause.
 */
export function readClientCredentials(
  credentials: PemCredentials,
  sources: Readonly<Record<Field, string>> = OPTION_NAMES,
): ClientCredentials {
  const given: Partial<Record<Field, unknown>> = { ...credentials };
  const ca = pemOf(given.ca, sources.ca);
  readCertificates(ca);
  if (!given.certificate && !given.key) return { ca: ca.pem };

  const certificate = pemOf(given.certificate, sources.certificate);
  const key = pemOf(given.key, sources.key);
  const [leaf] = readCertificates(certificate);
  if (!leaf.checkPrivateKey(readPrivateKey(key)))
    throw invalidCredentials(
      `The private key in ${sources.key} does not match the certificate in ${sources.certificate}.`,
      'Use the client.crt and the client.key of the same client.',
    );
  return { ca: ca.pem, certificate: certificate.pem, key: key.pem };
}

/** Converts one part of the credentials to text. Errors never quote the value, because it may be a key. */
function pemOf(value: unknown, source: string): CredentialFile {
  if (ArrayBuffer.isView(value)) return { pem: new TextDecoder().decode(value as Uint8Array), source };
  if (typeof value !== 'string')
    throw invalidCredentials(
      `${source} is ${value == null ? 'missing' : 'neither a string nor a Buffer'}.`,
      'Pass the contents of PEM files as { ca }, or as { ca, certificate, key }.',
    );
  if (/^[./~].*$|^.*\.(crt|cer|cert|pem|key)$/.test(value))
    throw invalidCredentials(
      `${source} holds a path instead of PEM text.`,
      'Pass the contents of the file, such as the result of readFileSync(path).',
    );
  return { pem: value, source };
}
