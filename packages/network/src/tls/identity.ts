import type { NodeId } from '@hypersync/interface';

/** Each may do what those before it may. */
export const ROLES = ['read', 'write', 'admin'] as const;
export type Role = (typeof ROLES)[number];

/** Who asks, by token or certificate. */
export interface ClientIdentity {
  readonly name: string;
  readonly role: Role;
}

const NODE = 'urn:hypersync:node:';
const CLIENT = 'urn:hypersync:client:';

/** How a certificate names its node: a subject alternative name of type URI. */
export function nodeUri(id: NodeId): string {
  return NODE + id;
}

/** How a certificate names a client and its role: `urn:hypersync:client:<role>:<name>`. */
export function clientUri({ role, name }: ClientIdentity): string {
  return `${CLIENT}${role}:${name}`;
}

/** The node that a certificate was issued to, from the text that Node makes of its alternative names; null without one. */
export function nodeOf(alternativeNames: string | undefined): NodeId | null {
  return only(alternativeNames, NODE, /^[a-z0-9._-]{1,64}$/);
}

/** The client that a certificate was issued to; null without one. */
export function clientOf(alternativeNames: string | undefined): ClientIdentity | null {
  const [role, name] = only(alternativeNames, CLIENT, /^[a-z]+:[a-z0-9._-]{1,64}$/)?.split(':') ?? [];
  const known = ROLES.find((one) => one === role);
  return known === undefined || name === undefined ? null : { name, role: known };
}

/**
 * What follows `prefix` in the one name that begins so. Node quotes names that hold special characters: a quote is a name
 * that may try to look like two.
 */
function only(alternativeNames = '', prefix: string, form: RegExp): string | null {
  if (alternativeNames.includes('"')) return null;
  const uris = alternativeNames.split(', ').filter((name) => name.startsWith(`URI:${prefix}`));
  const rest = uris[0]?.slice(`URI:${prefix}`.length) ?? '';
  return uris.length === 1 && form.test(rest) ? rest : null;
}
