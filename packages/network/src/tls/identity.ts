import type { NodeId } from '@hypersync/interface';

/** Client roles. Each includes the permissions of those before it. */
export const ROLES = ['read', 'write', 'admin'] as const;
export type Role = (typeof ROLES)[number];

/** A client, authenticated by token or certificate. */
export interface ClientIdentity {
  readonly name: string;
  readonly role: Role;
}

const NODE = 'urn:hypersync:node:';
const CLIENT = 'urn:hypersync:client:';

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

/**
 * Returns the rest of the single URI that starts with `prefix`. Node.js quotes names with special characters, so any
 * quote is rejected: such a name could be crafted to look like two.
 */
function only(alternativeNames = '', prefix: string, form: RegExp): string | null {
  if (alternativeNames.includes('"')) return null;
  const uris = alternativeNames.split(', ').filter((name) => name.startsWith(`URI:${prefix}`));
  const rest = uris[0]?.slice(`URI:${prefix}`.length) ?? '';
  return uris.length === 1 && form.test(rest) ? rest : null;
}
