/** @file What a new host needs to talk to the issuer of a cluster. The installer and the runtime share it. */
export { authorityHash, formatInvitation, parseInvitation, type Invitation } from './invitation.ts';
export {
  IssuerClient,
  ISSUER_URI,
  NEW_CA_STEPS,
  PREVIOUS_CA_SERVER,
  requireUnexpired,
  whileIssuerRestarts,
} from './issuer-client.ts';
export { DESCRIPTION, installerArguments, type ClusterDescription, type ClusterRelease } from './description.ts';
