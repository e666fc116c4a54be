import type { KeyRange } from '@hypersync/kv-model';
import { ROLES, type ClientIdentity, type Role } from './roles.ts';
import { ACTIONS, type Action } from './actions.ts';
import type { AccessOutcome, KeyAccess } from './key-accesses.ts';

/** An authenticated client at a source address. */
export interface Requester extends ClientIdentity {
  /** The IP address of the connection; undefined if it is no longer known. */
  readonly address: string | undefined;
}

/** One thing that a request needs to be allowed. */
export interface Permission {
  readonly action: Action;
  /** The range, or the one key as text. Without it, an action on keys must be allowed for at least one key. */
  readonly keys?: KeyRange | string;
  /** Without it, an action on personal data must be allowed for at least some of it. */
  readonly personal?: PersonalScope;
}

/** A part of the personal data. */
export interface PersonalScope {
  /** The tenant that owns it, or `_shared` for data that belongs to none. The default is all of them. */
  readonly tenant?: string | undefined;
  /** The default is all purposes. */
  readonly purpose?: string | undefined;
}

/** Why a request is denied. */
export interface Denial {
  /** A sentence for the client. It names no key, because the keys of a lease may be hidden from the client. */
  readonly message: string;
  /** The role that the default policy asks for. Absent if another policy decided. */
  readonly needed?: Role;
}

/** Records what allowed requests have done, for the audit log. It must not throw. */
export interface AccessRecorder {
  record(requester: Requester, accesses: readonly KeyAccess[], outcome: AccessOutcome): void;
}

/** Decides what clients may do. All listeners of a node share one. */
export interface DecisionPoint {
  /** Returns null if every permission is granted. Otherwise the request is denied, and the denial is recorded. */
  decide(requester: Requester, permissions: readonly Permission[]): Denial | null;
  /** Tests a permission without recording a denial. */
  allows(requester: Requester, permission: Permission): boolean;
  /** Returns the tenant that the policy gives a client, if any. */
  tenantOf?(requester: Requester): string | undefined;
  /** Returns all tenants of the policy. It returns undefined, or is absent, if there is no policy. */
  tenants?(): readonly string[] | undefined;
  /**
   * Returns the keys on which a client may perform an action, as sorted ranges. It returns undefined, or is absent, if
   * the client's role decides for all keys alike.
   */
  allowedKeys?(requester: Requester, action: Action): readonly KeyRange[] | undefined;
  /** Returns the owner of the leases that a client grants. Without a policy, leases have none. */
  leaseOwnerOf?(requester: Requester): string | undefined;
  /** Returns the recorder, if reads or writes are audited. */
  recorder?(): AccessRecorder | undefined;
  /** Calls `listener` whenever earlier decisions may no longer hold. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

/** Returns a decision point that answers like `policy`, except that `decide` makes its decisions. */
export function wrapDecisions(policy: DecisionPoint, decide: DecisionPoint['decide']): DecisionPoint {
  return { ...delegateTo(() => policy), decide };
}

/** Returns a decision point that asks whichever one `current` returns at the time. */
export function delegateTo(current: () => DecisionPoint): DecisionPoint {
  return {
    decide: (requester, permissions) => current().decide(requester, permissions),
    allows: (requester, permission) => current().allows(requester, permission),
    tenantOf: (requester) => current().tenantOf?.(requester),
    tenants: () => current().tenants?.(),
    allowedKeys: (requester, action) => current().allowedKeys?.(requester, action),
    leaseOwnerOf: (requester) => current().leaseOwnerOf?.(requester),
    recorder: () => current().recorder?.(),
    onChange: (listener) => current().onChange(listener),
  };
}

const hasRoleFor = ({ role }: Requester, { action }: Permission): boolean =>
  ROLES.indexOf(role) >= ROLES.indexOf(ACTIONS[action]);

/** The policy of a node without a policy file: the role of the token or certificate decides, for all keys alike. */
export const DEFAULT_POLICY: DecisionPoint = {
  decide(requester, permissions) {
    for (const permission of permissions) {
      if (hasRoleFor(requester, permission)) continue;
      const { name, role } = requester;
      const needed = ACTIONS[permission.action];
      return { message: `Client "${name}" has the role ${role}, but this request requires ${needed}.`, needed };
    }
    return null;
  },
  allows: hasRoleFor,
  onChange: () => () => {},
};
