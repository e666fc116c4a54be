import { AGENTS_ERRORS } from './agents.ts';
import { API_ERRORS } from './api.ts';
import { BACKUP_ERRORS } from './backups.ts';
import { BASE_ERRORS } from './base.ts';
import type { codes } from './codes.ts';
import { COMPLIANCE_ERRORS } from './compliance.ts';
import { CONSENSUS_ERRORS } from './consensus.ts';
import { ENTITLEMENT_ERRORS } from './delivery/entitlement.ts';
import { INSTALLER_ERRORS } from './delivery/installer.ts';
import { MANIFEST_ERRORS } from './delivery/manifest.ts';
import { OBJECT_STORE_ERRORS } from './delivery/object-store.ts';
import { PUBLISHER_ERRORS } from './delivery/publisher.ts';
import { REGISTRY_CLIENT_ERRORS } from './delivery/registry-client.ts';
import { REGISTRY_ERRORS } from './delivery/registry.ts';
import { FLEET_ERRORS } from './delivery/fleet.ts';
import { RELEASE_ERRORS } from './delivery/releases.ts';
import { SDK_ERRORS } from './delivery/sdk.ts';
import { SELF_UPDATE_ERRORS } from './delivery/self-update.ts';
import { SERVICE_ERRORS } from './delivery/services.ts';
import { STRANDED_NODE_ERRORS } from './delivery/stranded-nodes.ts';
import { STORE_ERRORS } from './delivery/store.ts';
import { TRUST_ERRORS } from './delivery/trust.ts';
import { MIRROR_ERRORS } from './delivery/mirrors.ts';
import { VENDOR_LICENSE_ERRORS } from './delivery/vendor-licenses.ts';
import type { ErrorEntry } from './entry.ts';
import { AGENT_ERRORS } from './federation/agent.ts';
import { CONTAINER_ERRORS } from './federation/containers.ts';
import { ELECTION_ERRORS } from './federation/election.ts';
import { FORGE_ERRORS } from './federation/forge.ts';
import { ENROLLMENT_ERRORS } from './enrollment.ts';
import { GOVERNANCE_ERRORS } from './governance.ts';
import { HOST_ERRORS } from './host.ts';
import { MULTISIG_ERRORS } from './multisig.ts';
import { NETWORK_ERRORS } from './network.ts';
import { NODE_ERRORS } from './node.ts';
import { NODE_SERVICE_ERRORS } from './node-service.ts';
import { OBSERVE_ERRORS } from './observe.ts';
import { PERSONAL_DATA_ERRORS } from './personal-data.ts';
import { STATE_ERRORS } from './state.ts';
import { UPGRADE_ERRORS } from './upgrade.ts';

export { EXIT_CODES, type ErrorEntry, type ExitCode } from './entry.ts';

/** All error codes, in ranges of one hundred per package. A released code never changes its meaning. */
export const ERRORS = {
  ...BASE_ERRORS,
  ...MANIFEST_ERRORS,
  ...TRUST_ERRORS,
  ...ENTITLEMENT_ERRORS,
  ...REGISTRY_CLIENT_ERRORS,
  ...STORE_ERRORS,
  ...INSTALLER_ERRORS,
  ...PUBLISHER_ERRORS,
  ...VENDOR_LICENSE_ERRORS,
  ...MIRROR_ERRORS,
  ...FLEET_ERRORS,
  ...RELEASE_ERRORS,
  ...SDK_ERRORS,
  ...SELF_UPDATE_ERRORS,
  ...SERVICE_ERRORS,
  ...STRANDED_NODE_ERRORS,
  ...REGISTRY_ERRORS,
  ...OBJECT_STORE_ERRORS,
  ...HOST_ERRORS,
  ...NODE_ERRORS,
  ...NODE_SERVICE_ERRORS,
  ...OBSERVE_ERRORS,
  ...CONSENSUS_ERRORS,
  ...NETWORK_ERRORS,
  ...API_ERRORS,
  ...STATE_ERRORS,
  ...UPGRADE_ERRORS,
  ...BACKUP_ERRORS,
  ...FORGE_ERRORS,
  ...ELECTION_ERRORS,
  ...CONTAINER_ERRORS,
  ...AGENT_ERRORS,
  ...ENROLLMENT_ERRORS,
  ...GOVERNANCE_ERRORS,
  ...COMPLIANCE_ERRORS,
  ...PERSONAL_DATA_ERRORS,
  ...MULTISIG_ERRORS,
  ...AGENTS_ERRORS,
} as const;

/** A stable error code, such as `HS-1001`. */
export type ErrorCode = (typeof codes)[keyof typeof codes];

/** Looks up an untrusted code, such as one from a user or a log. Returns null if it is unknown. */
export function describeError(code: string): ErrorEntry | null {
  return Object.hasOwn(ERRORS, code) ? ERRORS[code as ErrorCode] : null;
}
