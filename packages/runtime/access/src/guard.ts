import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import { isReserved, RESERVED_PREFIX, type StoreRequest, type StoreResponse } from '@hypersync/kv-model';
import { isKeyAction, type Action } from './actions.ts';
import type { DecisionPoint, Permission, Requester } from './decision-point.ts';
import { accessFor, ALL_KEYS, permissionsFor, type LeaseAccess } from './permissions.ts';

type LeaseQuery = Extract<StoreRequest, { readonly type: 'lease' }>;

/** How a guard reaches the store. */
export interface GuardedStore<Response> {
  /** Carries out the client's request. */
  run(): Promise<Response>;
  /** Answers a query of the guard itself. It must be linearizable, so it takes none of the client's options. */
  query(request: LeaseQuery): Promise<StoreResponse>;
}

/** How a listener reports denials. */
export interface DenialReporting {
  /** The code of the error that the client gets. */
  readonly code: ErrorCode;
  readonly refused: (message: string) => void;
}

const POLICY_HINT = 'Ask the operator to run hypersync access explain, which names the rule that decides.';

const BACKUP = permissionsFor('backup:read');

/** Enforces the decisions of a decision point for one client of a listener. */
export class AccessGuard {
  readonly #policy: DecisionPoint;
  readonly #requester: Requester;
  readonly #reporting: DenialReporting;

  constructor(policy: DecisionPoint, requester: Requester, reporting: DenialReporting) {
    this.#policy = policy;
    this.#requester = requester;
    this.#reporting = reporting;
  }

  /** @throws The listener's error unless every permission is granted. No policy grants a change to reserved keys. */
  require(permissions: readonly Permission[]): void {
    for (const { action, keys } of permissions)
      if (keys !== undefined && isReserved(keys) && isKeyAction(action)) this.#requireReserved(action);
    const denial = this.#policy.decide(this.#requester, permissions);
    if (denial === null) return;
    const { message, needed } = denial;
    this.#reporting.refused(message);
    const options = needed === undefined ? { hint: POLICY_HINT } : { details: { needed, role: this.#requester.role } };
    throw new HyperSyncError(this.#reporting.code, message, options);
  }

  /** Whether the client may read the reserved keys, as it could in a backup. */
  seesReserved(): boolean {
    return BACKUP.every((permission) => this.#policy.allows(this.#requester, permission));
  }

  /**
   * Checks the permissions of a stream now and whenever the policy changes, and calls `revoked` once they are denied.
   * Returns a function to call when the stream ends.
   */
  monitor(permissions: readonly Permission[], revoked: (error: unknown) => void): () => void {
    const check = (): void => {
      try {
        this.require(permissions);
      } catch (error) {
        unsubscribe();
        revoked(error);
      }
    };
    const unsubscribe = this.#policy.onChange(check);
    check();
    return unsubscribe;
  }

  /**
   * Carries out a store request if it is allowed. Unless the keys of a lease must be looked up, the request is
   * started, or the denial thrown, before this returns, so pipelined requests keep their order.
   */
  execute<Response extends StoreResponse>(request: StoreRequest, store: GuardedStore<Response>): Promise<Response> {
    const { permissions, leases } = accessFor(request);
    this.require(permissions);
    if (request.type === 'lease' && request.keys === true)
      return store.run().then((response) => (this.#requireListed('keys:read', response), response));
    const unsettled = leases.filter(({ action }) => !this.#policy.allows(this.#requester, { action, keys: ALL_KEYS }));
    return unsettled.length === 0 ? store.run() : this.#requireLeases(unsettled, store).then(() => store.run());
  }

  #requireReserved(action: Action): void {
    const isRead = action === 'keys:read' || action === 'keys:watch';
    if (isRead && this.seesReserved()) return;
    const rule = isRead ? 'Reading them takes the right to back up' : 'No client may change them';
    const message = `Client "${this.#requester.name}" is denied ${action}: the keys below ${RESERVED_PREFIX} are reserved. ${rule}.`;
    this.#reporting.refused(message);
    throw new HyperSyncError(this.#reporting.code, message, {
      hint: 'Use hypersync personal-data for personal values, and another prefix for your own keys.',
    });
  }

  async #requireLeases(leases: readonly LeaseAccess[], store: GuardedStore<unknown>): Promise<void> {
    for (const { action, lease } of leases) {
      try {
        this.#requireListed(action, await store.query({ type: 'lease', lease, keys: true }));
      } catch (thrown) {
        // The request may be the retry of a revocation, or name the lease in a branch that does not run.
        if (!isHyperSyncError(thrown) || thrown.code !== codes.leaseNotFound) throw thrown;
      }
    }
  }

  /** Requires an action on the keys of a lease. If their list is incomplete, they could be any keys. */
  #requireListed(action: Action, response: StoreResponse): void {
    const ranges = response.type === 'lease' && !response.more ? response.keys.map((key) => ({ key })) : [ALL_KEYS];
    this.require(ranges.map((keys) => ({ action, keys })));
  }
}
