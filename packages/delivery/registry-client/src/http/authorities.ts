import { codes, decodeUserText, HyperSyncError, LIMITS } from '@hypersync/base';
import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { SecureContext } from 'node:tls';
import { isSystemCallError } from '@hypersync/base/system-error';
import { tls } from './node-http.ts';
import type { Environment } from './proxy.ts';

const PEM_CERTIFICATE = /-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----([^-]+)-----END \1-----/g;
/** A DER certificate starts with a SEQUENCE tag and a length in the long form. */
const isDer = (bytes: Uint8Array): boolean => bytes[0] === 0x30 && (bytes[1] === 0x81 || bytes[1] === 0x82);

/**
 * Converts the content of a certificate file, either a PEM bundle or one DER certificate, to PEM.
 * @throws HS-1421 if it contains no certificate, or a damaged one.
 */
export function parseCertificates(bytes: Uint8Array, source: string): string {
  const encoded = isDer(bytes)
    ? [bytes]
    : [...decodeUserText(bytes, source).matchAll(PEM_CERTIFICATE)].map(([, , base64 = '']) =>
        Buffer.from(base64, 'base64'),
      );
  const refuse = (reason: string): HyperSyncError =>
    new HyperSyncError(codes.invalidCertificateFile, `${source} ${reason}.`, { details: { path: source } });
  if (encoded.length === 0) throw refuse('contains no certificate in PEM or DER format');
  try {
    return encoded.map((der) => new X509Certificate(der).toString()).join('');
  } catch {
    throw refuse('contains a damaged certificate, or data that is not an X.509 certificate');
  }
}

/** Building a context parses hundreds of certificates, so the clients of one process share the latest one. */
let latest: { readonly added: string; readonly context: SecureContext } | null = null;

/**
 * Returns a TLS context that trusts the Node.js roots, the system's certificates, the certificates that the environment
 * names and `ca`. As in curl, an intermediate CA can be the trust anchor.
 */
export function trustedContext(ca: string | undefined, environment: Environment): SecureContext {
  const own = [...certificatesNamedIn(environment), ...(ca === undefined ? [] : [ca])];
  const added = own.join('\n');
  if (latest?.added !== added) {
    const context = tls().createSecureContext({ ca: withSystemCertificates(own), allowPartialTrustChain: true });
    latest = { added, context };
  }
  return latest.context;
}

/** Runs `work` with the same certificates as the process's default, for libraries that take no TLS options. */
export async function withTrustedCertificates<T>(
  ca: string | undefined,
  environment: Environment,
  work: () => Promise<T>,
): Promise<T> {
  const before = tls().getCACertificates('default');
  const own = [...certificatesNamedIn(environment), ...(ca?.match(PEM_CERTIFICATE) ?? [])];
  tls().setDefaultCACertificates(withSystemCertificates(own));
  try {
    return await work();
  } finally {
    tls().setDefaultCACertificates(before);
  }
}

function withSystemCertificates(own: readonly string[]): string[] {
  const all = [...tls().getCACertificates('default'), ...tls().getCACertificates('system'), ...own];
  return [...new Map(all.map((pem) => [pem.replaceAll(/\s/g, ''), pem])).values()];
}

/** Reads the files and directories in the variables of OpenSSL and curl. Like OpenSSL, it skips unreadable ones. */
function certificatesNamedIn(environment: Environment): readonly string[] {
  const directories = environment['SSL_CERT_DIR']?.split(delimiter) ?? [];
  // Node.js reads NODE_EXTRA_CA_CERTS only when it starts, so it misses a value that is loaded later from a service's
  // environment file.
  const named = ['SSL_CERT_FILE', 'CURL_CA_BUNDLE', 'NODE_EXTRA_CA_CERTS'].map((name) => environment[name]);
  const files = [...named, ...directories.flatMap(filesIn)];
  return files.flatMap((path) => (path === undefined ? [] : certificatesIn(path)));
}

function filesIn(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => join(directory, name));
  } catch (thrown) {
    if (isSystemCallError(thrown)) return [];
    throw thrown;
  }
}

function certificatesIn(path: string): readonly string[] {
  try {
    const facts = statSync(path);
    if (!facts.isFile() || facts.size > LIMITS.certificateBundleBytes) return [];
    return readFileSync(path, 'latin1').match(PEM_CERTIFICATE) ?? [];
  } catch (thrown) {
    if (isSystemCallError(thrown)) return [];
    throw thrown;
  }
}
