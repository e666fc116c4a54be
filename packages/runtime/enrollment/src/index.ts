/** @file The issuer of a cluster's certificates, and the requests that hosts send to it. */
import type { KeyRecord } from '@hypersync/base/key-records';
import type { IssuerFolder } from './folder.ts';
import { listIssued as listKeys } from './issued.ts';

/** Lists the keys of clients and members. */
export const listIssued: (folder: IssuerFolder) => readonly KeyRecord[] = listKeys;

export { backupOf, readBackup, restoreBackup, type IssuerBackup } from './backup.ts';
export { caChangeOf, dependentClients, type CaChange } from './ca-change.ts';
export { chooseView } from './choose-view.ts';
export type { ClusterAccess, ClusterView } from './cluster-access.ts';
export { readRecord, writeOwned, writeRecord } from './files.ts';
export { IssuerFolder } from './folder.ts';
export { readHostSettings, writeHostSettings } from './host-settings.ts';
export { createInvitation, deleteInvitation, listInvitations, revokeInvitation } from './invitations.ts';
export { digestOf, listOtherRecords } from './issued.ts';
export { MemberClient, requestClientRenewal, requestSync } from './member-client.ts';
export {
  HOST_SETTINGS,
  isName,
  ISSUER_NAME,
  MEMBER,
  type ClientRenewAnswer,
  type Member,
  type HostSettings,
  type Place,
  type PlaceAnswer,
  type SyncAnswer,
} from './protocol.ts';
export { Signer } from './signer.ts';
export { isSuperseded, requireInCharge, requireMayTakeOver, takeOver } from './succession.ts';
export type { Admission } from './registry.ts';
