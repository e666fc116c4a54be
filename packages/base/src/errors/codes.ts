import { AGENT_CODES } from './agent.ts';
import { API_CODES } from './api.ts';
import { BASE_CODES } from './base.ts';
import { CONSENSUS_CODES } from './consensus.ts';
import { ENTITLEMENT_CODES } from './entitlement.ts';
import { FORGE_CODES } from './forge.ts';
import { ELECTION_CODES } from './election.ts';
import { CONTAINER_CODES } from './containers.ts';
import { HOST_CODES } from './host.ts';
import { INSTALLER_CODES } from './installer.ts';
import { MANIFEST_CODES } from './manifest.ts';
import { NETWORK_CODES } from './network.ts';
import { NODE_CODES } from './node.ts';
import { OBSERVE_CODES } from './observe.ts';
import { PUBLISHER_CODES } from './publisher.ts';
import { REGISTRY_CLIENT_CODES } from './registry-client.ts';
import { REGISTRY_CODES } from './registry.ts';
import { STATE_CODES } from './state.ts';
import { STORE_CODES } from './store.ts';
import { TRUST_CODES } from './trust.ts';

/** Symbolic names of the error codes. Source code uses these names; users and stored data see only the `HS-` values. */
export const codes = {
  ...API_CODES,
  ...BASE_CODES,
  ...CONSENSUS_CODES,
  ...ENTITLEMENT_CODES,
  ...FORGE_CODES,
  ...ELECTION_CODES,
  ...CONTAINER_CODES,
  ...AGENT_CODES,
  ...HOST_CODES,
  ...INSTALLER_CODES,
  ...MANIFEST_CODES,
  ...NETWORK_CODES,
  ...NODE_CODES,
  ...OBSERVE_CODES,
  ...PUBLISHER_CODES,
  ...REGISTRY_CLIENT_CODES,
  ...REGISTRY_CODES,
  ...STATE_CODES,
  ...STORE_CODES,
  ...TRUST_CODES,
} as const;
