import type { NodeId } from '@hypersync/interface';
import { ROLES, type ClientIdentity } from '@hypersync/access';

const NAMESPACE = 'urn:hypersync:';
const NODE = `${NAMESPACE}node:`;
const CLIENT = `${NAMESPACE}client:`;

/** Returns the URI subject alternative name that identifies a node. */
export function nodeUri(id: NodeId): string {
  return NODE + id;
}

/** Returns the URI subject alternative name that identifies a client: `urn:hypersync:client:<role>:<name>`. */
export function clientUri({ role, name }: ClientIdentity): string {
  return `${CLIENT}${role}:${name}`;
}

/** Extracts the node ID from a certificate's alternative names, as Node.js formats them; null if there is none. */
export function nodeOf(alternativeNames: string | undefined): NodeId | null {
  return only(alternativeNames, NODE, /^[a-z0-9._-]{1,64}$/);
}

/** Formats the result of `nodeOf` for a message. */
export function describeNode(id: NodeId | null): string {
  return id === null ? 'no node' : `node "${id}"`;
}

/** Extracts the client identity from a certificate's alternative names; null if there is none. */
export function clientOf(alternativeNames: string | undefined): ClientIdentity | null {
  const [role, name] = only(alternativeNames, CLIENT, /^[a-z]+:[a-z0-9._-]{1,64}$/)?.split(':') ?? [];
  const known = ROLES.find((one) => one === role);
  return known === undefined || name === undefined ? null : { name, role: known };
}

/** Whether a certificate has any HyperSync URI, valid or not. Its DNS names then identify nothing. */
export function hasHyperSyncUri(alternativeNames: string | undefined): boolean {
  return namesOfType(alternativeNames, 'URI').some((uri) => uri.toLowerCase().includes(NAMESPACE));
}

/** Returns a certificate's DNS names in lower case, without wildcard names. */
export function dnsNamesOf(alternativeNames: string | undefined): readonly string[] {
  return namesOfType(alternativeNames, 'DNS')
    .map((name) => name.toLowerCase())
    .filter((name) => /^[a-z0-9._-]+$/.test(name));
}

/** Returns the rest of the single URI that starts with `prefix`. */
function only(alternativeNames: string | undefined, prefix: string, form: RegExp): string | null {
  const uris = namesOfType(alternativeNames, 'URI').filter((uri) => uri.startsWith(prefix));
  const rest = uris[0]?.slice(prefix.length) ?? '';
  return uris.length === 1 && form.test(rest) ? rest : null;
}

/**
 * Returns the alternative names of one type. Node.js separates names with commas and writes a name with special
 * characters as a JSON string. Such a name keeps its quotes here, so that it cannot pass for another name.
 */
function namesOfType(alternativeNames = '', type: 'DNS' | 'URI'): readonly string[] {
  const entries = alternativeNames.match(/(?:"(?:[^"\\]|\\.)*"|[^,])+/g) ?? [];
  return entries
    .map((entry) => entry.trimStart())
    .filter((entry) => entry.startsWith(`${type}:`))
    .map((entry) => entry.slice(type.length + 1));
}
