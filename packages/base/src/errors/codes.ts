import { AGENTS_CODES } from './agents.ts';
import { API_CODES } from './api.ts';
import { BACKUP_CODES } from './backups.ts';
import { BASE_CODES } from './base.ts';
import { COMPLIANCE_CODES } from './compliance.ts';
import { CONSENSUS_CODES } from './consensus.ts';
import { ENTITLEMENT_CODES } from './delivery/entitlement.ts';
import { INSTALLER_CODES } from './delivery/installer.ts';
import { MANIFEST_CODES } from './delivery/manifest.ts';
import { OBJECT_STORE_CODES } from './delivery/object-store.ts';
import { PUBLISHER_CODES } from './delivery/publisher.ts';
import { REGISTRY_CLIENT_CODES } from './delivery/registry-client.ts';
import { REGISTRY_CODES } from './delivery/registry.ts';
import { FLEET_CODES } from './delivery/fleet.ts';
import { RELEASE_CODES } from './delivery/releases.ts';
import { SDK_CODES } from './delivery/sdk.ts';
import { SELF_UPDATE_CODES } from './delivery/self-update.ts';
import { SERVICE_CODES } from './delivery/services.ts';
import { STRANDED_NODE_CODES } from './delivery/stranded-nodes.ts';
import { STORE_CODES } from './delivery/store.ts';
import { TRUST_CODES } from './delivery/trust.ts';
import { MIRROR_CODES } from './delivery/mirrors.ts';
import { VENDOR_LICENSE_CODES } from './delivery/vendor-licenses.ts';
import { AGENT_CODES } from './federation/agent.ts';
import { CONTAINER_CODES } from './federation/containers.ts';
import { ELECTION_CODES } from './federation/election.ts';
import { FORGE_CODES } from './federation/forge.ts';
import { ENROLLMENT_CODES } from './enrollment.ts';
import { GOVERNANCE_CODES } from './governance.ts';
import { HOST_CODES } from './host.ts';
import { MULTISIG_CODES } from './multisig.ts';
import { NETWORK_CODES } from './network.ts';
import { NODE_CODES } from './node.ts';
import { NODE_SERVICE_CODES } from './node-service.ts';
import { OBSERVE_CODES } from './observe.ts';
import { PERSONAL_DATA_CODES } from './personal-data.ts';
import { STATE_CODES } from './state.ts';
import { UPGRADE_CODES } from './upgrade.ts';

/** Symbolic names of the error codes. Source code uses these names; users and stored data see only the `HS-` values. */
export const codes = {
  ...API_CODES,
  ...BACKUP_CODES,
  ...BASE_CODES,
  ...CONSENSUS_CODES,
  ...ENTITLEMENT_CODES,
  ...FORGE_CODES,
  ...ELECTION_CODES,
  ...CONTAINER_CODES,
  ...AGENT_CODES,
  ...ENROLLMENT_CODES,
  ...GOVERNANCE_CODES,
  ...COMPLIANCE_CODES,
  ...PERSONAL_DATA_CODES,
  ...AGENTS_CODES,
  ...HOST_CODES,
  ...INSTALLER_CODES,
  ...MANIFEST_CODES,
  ...MULTISIG_CODES,
  ...NETWORK_CODES,
  ...NODE_CODES,
  ...NODE_SERVICE_CODES,
  ...OBJECT_STORE_CODES,
  ...OBSERVE_CODES,
  ...PUBLISHER_CODES,
  ...VENDOR_LICENSE_CODES,
  ...MIRROR_CODES,
  ...REGISTRY_CLIENT_CODES,
  ...FLEET_CODES,
  ...RELEASE_CODES,
  ...SDK_CODES,
  ...SELF_UPDATE_CODES,
  ...SERVICE_CODES,
  ...STRANDED_NODE_CODES,
  ...REGISTRY_CODES,
  ...STATE_CODES,
  ...UPGRADE_CODES,
  ...STORE_CODES,
  ...TRUST_CODES,
} as const;
