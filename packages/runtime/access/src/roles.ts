/** Client roles. Each includes the permissions of those before it. */
export const ROLES = ['read', 'write', 'admin'] as const;

/** The role that a token or certificate gives a client. */
export type Role = (typeof ROLES)[number];

/** A client, authenticated by token or certificate. */
export interface ClientIdentity {
  readonly name: string;
  readonly role: Role;
}
