/** @file The issuer of a cluster's certificates, and the requests that hosts send to it. */
export type { ClusterAccess, ClusterView } from './cluster-access.ts';
export { readRecord, writeOwned, writeRecord } from './files.ts';
export { IssuerFolder } from './folder.ts';
export { createInvitation, deleteInvitation, listInvitations, revokeInvitation } from './invitations.ts';
export { MemberClient } from './member-client.ts';
export { isName, ISSUER_NAME, MEMBER, type Member, type Place } from './protocol.ts';
export { listIssued, Signer } from './signer.ts';
