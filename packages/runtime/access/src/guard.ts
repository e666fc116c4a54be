import { codes, errorFrom, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import {
  isReserved,
  RESERVED_PREFIX,
  type KeyRange,
  type LeaseActor,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { isKeyAction, type Action } from './actions.ts';
import type { DecisionPoint, Permission, Requester } from './decision-point.ts';
import { accessesFor, accessesOf, type KeyAccess } from './key-accesses.ts';
import { accessFor, ALL_KEYS, permissionsFor, type LeaseAccess } from './permissions.ts';

type LeaseQuery = Extract<StoreRequest, { readonly type: 'lease' }>;

/** How a guard reaches the store. */
export interface GuardedStore<Response> {
  /** Carries out the client's request. `reauthorize` throws if the request is no longer allowed. */
  run(actor: LeaseActor | undefined, reauthorize: () => void): Promise<Response>;
  /** Answers a query of the guard itself. It must be linearizable, so it takes none of the client's options. */
  query(request: LeaseQuery, actor: LeaseActor | undefined): Promise<StoreResponse>;
}

/** What a guard records about the answer to a proposal or a read of one key. */
export interface KeyAnswer {
  /** Present if a comparison failed, so that nothing was written. */
  readonly current?: unknown;
  readonly revision?: number;
  readonly position: unknown;
}

/** How a listener reports denials. */
export interface DenialReporting {
  /** The code of the error that the client gets. */
  readonly code: ErrorCode;
  readonly refused: (message: string) => void;
}

const POLICY_HINT = 'Ask the operator to run hypersync access explain, which names the rule that decides.';
/** The caller of an open REST API that has presented no credential. */
const ANONYMOUS = 'local';
const ANONYMOUS_HINT =
  'A request without credentials runs as "local" on an open API. Pass --cert and --key of a client that has this right.';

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

  /**
   * Checks permissions. No policy can grant a change to reserved keys.
   * @throws The listener's error unless every permission is granted.
   */
  require(permissions: readonly Permission[]): void {
    for (const { action, keys } of permissions)
      if (keys !== undefined && isReserved(keys) && isKeyAction(action)) this.#requireReserved(action);
    const denial = this.#policy.decide(this.#requester, permissions);
    if (denial === null) return;
    const { message, needed } = denial;
    this.#reporting.refused(message);
    const hint = this.#requester.name === ANONYMOUS ? ANONYMOUS_HINT : POLICY_HINT;
    const options = needed === undefined ? { hint } : { details: { needed, role: this.#requester.role } };
    throw new HyperSyncError(this.#reporting.code, message, options);
  }

  /** Tests a permission without recording a denial. */
  allows(permission: Permission): boolean {
    return this.#policy.allows(this.#requester, permission);
  }

  /** Returns the permissions for a request that is open to every client that may read, write or delete some key. */
  anyKeyAccess(): readonly Permission[] {
    const actions = ['keys:read', 'keys:write', 'keys:delete'] as const;
    return [{ action: actions.find((action) => this.allows({ action })) ?? 'keys:read' }];
  }

  /** The tenant that the policy gives the client, if any. */
  get tenant(): string | undefined {
    return this.#policy.tenantOf?.(this.#requester);
  }

  /** All tenants of the policy; undefined if there is no policy. */
  get knownTenants(): readonly string[] | undefined {
    return this.#policy.tenants?.();
  }

  /** The actor with which the client looks up leases. */
  get leaseReader(): LeaseActor | undefined {
    return this.#actorFor({ type: 'leases' }, []);
  }

  /** Returns the keys on which the client may perform an action, as sorted ranges. */
  allowedKeys(action: Action): readonly KeyRange[] {
    return this.#policy.allowedKeys?.(this.#requester, action) ?? (this.#allowsAllKeys(action) ? [ALL_KEYS] : []);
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
    let isRevoked = false;
    const check = (): void => {
      try {
        this.require(permissions);
      } catch (error) {
        isRevoked = true;
        unsubscribe();
        revoked(error);
      }
    };
    const unsubscribe = this.#policy.onChange(check);
    check();
    const watched = accessesFor(permissions).filter(({ operation }) => operation === 'watch');
    if (!isRevoked) this.#policy.recorder?.()?.record(this.#requester, watched, { revision: null });
    return unsubscribe;
  }

  /**
   * Carries out a proposal or a read of one key if it is allowed, and records it. The request is started, or the denial
   * thrown, before this returns.
   *
   * @param run Starts the request. Its argument is a function that throws if the request is no longer allowed.
   */
  perform<Answer extends KeyAnswer>(
    permissions: readonly Permission[],
    run: (reauthorize: () => void) => Promise<Answer>,
  ): Promise<Answer> {
    this.require(permissions);
    return this.#recorded(
      run(() => this.require(permissions)),
      (answer) => {
        const accesses = accessesFor(permissions);
        return answer?.current === undefined ? accesses : accesses.filter(({ operation }) => operation === 'read');
      },
    );
  }

  /**
   * Carries out a store request if it is allowed, and records it. Unless the keys of a lease must be looked up, the
   * request is started, or the denial thrown, before this returns, so pipelined requests keep their order.
   */
  execute<Response extends StoreResponse>(request: StoreRequest, store: GuardedStore<Response>): Promise<Response> {
    const { permissions, leases } = accessFor(request);
    this.require(permissions);
    const actor = this.#actorFor(request, leases);
    const reauthorize = (): void => this.require(permissions);
    const recorded = (result: Promise<Response>): Promise<Response> =>
      this.#recorded(result, (response) => accessesOf(request, response));
    if (request.type === 'lease' && request.keys === true) {
      const requireReadable = (response: Response): Response => {
        this.#requireListed('keys:read', response);
        return response;
      };
      return recorded(store.run(actor, reauthorize).then(requireReadable));
    }
    const unsettled = leases.filter(({ action }) => !this.#allowsAllKeys(action));
    if (unsettled.length === 0) return recorded(store.run(actor, reauthorize));
    return this.#requireLeases(unsettled, store, actor)
      .then(reauthorize)
      .then(() => recorded(store.run(actor, reauthorize)))
      .catch((thrown: unknown) => this.#rethrow(thrown));
  }

  /**
   * Tells the recorder how a request ends. The recorder is looked up at the end, because the settings may have changed
   * in the meantime.
   */
  #recorded<Answer extends { readonly revision?: number }>(
    result: Promise<Answer>,
    accessesIn: (answer?: Answer) => readonly KeyAccess[],
  ): Promise<Answer> {
    if (this.#policy.recorder?.() === undefined) return result;
    result.then(
      (answer) =>
        this.#policy.recorder?.()?.record(this.#requester, accessesIn(answer), { revision: answer.revision ?? null }),
      (thrown: unknown) =>
        this.#policy.recorder?.()?.record(this.#requester, accessesIn(), { code: errorFrom(thrown).code }),
    );
    return result;
  }

  /** Returns the actor for a request about leases. There is none without a policy, nor for an operator. */
  #actorFor({ type }: StoreRequest, leases: readonly LeaseAccess[]): LeaseActor | undefined {
    const action = type === 'lease' || type === 'leases' ? 'keys:read' : leases[0]?.action;
    if (action === undefined && type !== 'grant') return undefined;
    const owner = this.#policy.leaseOwnerOf?.(this.#requester);
    if (owner === undefined || (action !== undefined && this.#isOperator(action))) return undefined;
    return type === 'revoke' ? { owner, deletable: this.allowedKeys('keys:delete') } : { owner };
  }

  /**
   * Whether the client may act on every lease. A tenant's client also needs `cluster:admin`, so that granting it all
   * keys by mistake does not expose the leases of other tenants.
   */
  #isOperator(action: Action): boolean {
    if (!this.#allowsAllKeys(action)) return false;
    const hasTenant = this.#policy.tenantOf?.(this.#requester) !== undefined;
    return !hasTenant || this.#policy.allows(this.#requester, { action: 'cluster:admin' });
  }

  #allowsAllKeys(action: Action): boolean {
    return this.#policy.allows(this.#requester, { action, keys: ALL_KEYS });
  }

  /** Turns the store's refusal to revoke a lease, which has gained a key since it was looked up, into a denial. */
  #rethrow(thrown: unknown): never {
    if (!isHyperSyncError(thrown) || thrown.details['reason'] !== 'lease-forbidden') throw thrown;
    this.#reporting.refused(thrown.message);
    throw new HyperSyncError(this.#reporting.code, thrown.message, { hint: POLICY_HINT });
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

  async #requireLeases(
    leases: readonly LeaseAccess[],
    store: GuardedStore<unknown>,
    actor: LeaseActor | undefined,
  ): Promise<void> {
    for (const { action, lease } of leases) {
      try {
        this.#requireListed(action, await store.query({ type: 'lease', lease, keys: true }, actor));
      } catch (thrown) {
        // The request may be the retry of a revocation, or name the lease in a branch that does not run. If the lease
        // has another owner, the store refuses the request.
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
