import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { KeyPair } from '../../src/index.ts';

/** The openssl commands that generate each kind of key, with the encoding that each writes. */
export const KEYS = {
  'RSA in PKCS#1': 'genrsa -traditional 2048',
  'RSA in PKCS#8': 'genpkey -algorithm RSA',
  'P-256 in SEC1': 'ecparam -name prime256v1 -genkey',
  'P-384 in PKCS#8': 'genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384',
  'Ed25519 in PKCS#8': 'genpkey -algorithm ed25519',
} as const;

export interface Request {
  readonly subject?: string;
  readonly key?: keyof typeof KEYS;
  /** Lines of an openssl extension file. Without any, the certificate has X.509 version 1. */
  readonly extensions?: readonly string[];
  readonly days?: number;
}

/** Runs openssl in a temporary directory with these files, and returns its output. */
export function openssl(args: readonly string[], files: Readonly<Record<string, string>> = {}): string {
  const cwd = mkdtempSync(join(tmpdir(), 'hypersync openssl '));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(cwd, name), text);
    return execFileSync('openssl', args, { cwd, encoding: 'utf8', stdio: 'pipe' });
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

/** Issues a certificate with openssl. It is self-signed if `issuer` is null. */
export function issue(issuer: KeyPair | null, request: Request): KeyPair {
  const { subject = '/O=Example/CN=host', key: kind = 'P-256 in SEC1', extensions = [], days = 30 } = request;
  const key = openssl(KEYS[kind].split(' '));
  const csr = openssl(['req', '-new', '-utf8', '-key', 'key', '-subj', subject], { key });
  const signer = issuer === null ? '-signkey key' : '-CA ca.crt -CAkey ca.key';
  const command = `x509 -req -in csr -days ${days} ${signer}${extensions.length === 0 ? '' : ' -extfile extensions'}`;
  const authority = issuer === null ? {} : { 'ca.crt': issuer.certificate, 'ca.key': issuer.key };
  return {
    key,
    certificate: openssl(command.split(' '), { key, csr, extensions: extensions.join('\n'), ...authority }),
  };
}

export function authority(issuer: KeyPair | null, { extensions = [], ...request }: Request = {}): KeyPair {
  const subject = `/C=DE/O=Müller, Example AG/OU=PKI/CN=${issuer === null ? 'Root' : 'Issuing'} CA`;
  const standard = ['basicConstraints=critical,CA:TRUE', 'keyUsage=critical,keyCertSign,cRLSign'];
  return issue(issuer, { subject, extensions: [...standard, ...extensions], ...request });
}

/** Issues a server and client certificate for alternative names such as `DNS:n1,IP:127.0.0.1`. */
export function leaf(issuer: KeyPair, names: string, { extensions = [], ...request }: Request = {}): KeyPair {
  const standard = [`subjectAltName=${names}`, 'extendedKeyUsage=serverAuth,clientAuth'];
  return issue(issuer, { extensions: [...standard, ...extensions], ...request });
}
