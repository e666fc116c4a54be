import { AGENT_ERRORS } from './agent.ts';
import { API_ERRORS } from './api.ts';
import { BASE_ERRORS } from './base.ts';
import { CONSENSUS_ERRORS } from './consensus.ts';
import { ENTITLEMENT_ERRORS } from './entitlement.ts';
import type { ErrorEntry } from './entry.ts';
import { FORGE_ERRORS } from './forge.ts';
import { ELECTION_ERRORS } from './election.ts';
import { CONTAINER_ERRORS } from './containers.ts';
import { HOST_ERRORS } from './host.ts';
import { INSTALLER_ERRORS } from './installer.ts';
import { MANIFEST_ERRORS } from './manifest.ts';
import { NODE_ERRORS } from './node.ts';
import { NETWORK_ERRORS } from './network.ts';
import { OBSERVE_ERRORS } from './observe.ts';
import { PUBLISHER_ERRORS } from './publisher.ts';
import { REGISTRY_CLIENT_ERRORS } from './registry-client.ts';
import { REGISTRY_ERRORS } from './registry.ts';
import { STATE_ERRORS } from './state.ts';
import { STORE_ERRORS } from './store.ts';
import { TRUST_ERRORS } from './trust.ts';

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
  ...REGISTRY_ERRORS,
  ...HOST_ERRORS,
  ...NODE_ERRORS,
  ...OBSERVE_ERRORS,
  ...CONSENSUS_ERRORS,
  ...NETWORK_ERRORS,
  ...API_ERRORS,
  ...STATE_ERRORS,
  ...FORGE_ERRORS,
  ...ELECTION_ERRORS,
  ...CONTAINER_ERRORS,
  ...AGENT_ERRORS,
} as const;

/** A stable error code, such as `HS-1001`. */
export type ErrorCode = keyof typeof ERRORS;

/** Looks up an untrusted code, such as one from a user or a log. Returns null if it is unknown. */
export function describeError(code: string): ErrorEntry | null {
  return Object.hasOwn(ERRORS, code) ? ERRORS[code as ErrorCode] : null;
}
