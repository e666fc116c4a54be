/** @file The clients of the cluster, and their credentials. */
import { createHash, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export interface Tenant {
  readonly client: ClientName;
  readonly name: string;
  /** The prefix of all its keys. */
  readonly prefix: string;
}

export type ClientName = 'operator' | 'deployer' | 'shop' | 'clinic';

export const ACME: Tenant = { client: 'shop', name: 'acme', prefix: 'tenants/acme/' };
export const GLOBEX: Tenant = { client: 'clinic', name: 'globex', prefix: 'tenants/globex/' };
export const TENANTS = [ACME, GLOBEX];

export const otherTenant = (tenant: Tenant): Tenant => (tenant === ACME ? GLOBEX : ACME);

/** The `--clients` of `hypersync certs`. The client `clinic` has a token instead. */
export const CERTIFIED_CLIENTS = 'operator=admin,deployer=write,shop=write';

export interface Identity {
  readonly credentials: { readonly ca: string; readonly certificate?: string; readonly key?: string };
  readonly token?: string;
}

export const newToken = (): string => randomBytes(32).toString('hex');

/** Returns the content of an `api_tokens_file` that admits `clinic` with this token. */
export function tokensFile(token: string): string {
  return `write clinic ${createHash('sha256').update(token).digest('hex')}\n`;
}

/** Reads a client's credentials from the output directory of `hypersync certs`. */
export function readIdentity(folder: string, name: ClientName, token: string): Identity {
  const read = (...path: string[]): string => readFileSync(join(folder, ...path), 'utf8');
  const ca = read('ca.crt');
  if (name === 'clinic') return { credentials: { ca }, token };
  const certificate = read('clients', name, 'client.crt');
  return { credentials: { ca, certificate, key: read('clients', name, 'client.key') } };
}
