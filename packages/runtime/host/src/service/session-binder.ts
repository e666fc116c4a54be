/**
 * @file Binds the sessions of the client protocol to the authenticated client. A write is proposed under a session ID
 * that is a hash of the client's name and session, and a bound sequence number (see state/dedup/bound-sequence.ts).
 * Both are the same on every member, whichever certificate or token the client presents.
 *
 * Older releases propose a write under the client's own numbers. A retry at another member, or a client that sends each
 * write to all members, would take effect twice if the members differed in that. So up to feature version 2, a node
 * uses the client's own numbers as long as an older member may do so.
 */
import { hash } from 'node:crypto';
import { hasFeature } from '@hypersync/kv-model';
import {
  boundSequence,
  isRecognized,
  resultGone,
  SEQUENCES_PER_SESSION,
  wasDecided,
  type OperationId,
} from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Node } from '../node/node.ts';
import { ClientOperation, ownerNumberOf } from '../requests/client-operation.ts';
import { requestChecksum } from './request-checksum.ts';

/** Sessions from this ID on are derived: first those of idempotency keys, and then the bound ones. */
const FIRST_DERIVED = 2 ** 52;
const FIRST_BOUND = FIRST_DERIVED + 2 ** 51;
/** Limit on the cached hashes of sessions. */
const MAX_CACHED = 65_536;
/** How long the answer to whether there are older members is reused. */
const MEMBERS_CACHED_MS = 20;

type BindingNode = Pick<Node, 'id' | 'health' | 'supportOf'>;
type OlderMembers = 'present' | 'possible' | 'absent';

interface Client {
  readonly owner: number;
  /** By the client's session ID: the bound ID for one range of its sequence numbers. */
  readonly sessions: Map<number, { readonly range: number; readonly id: number }>;
}

/** Whether a session ID looks like the 48 random bits that client libraries draw, which nobody else can guess. */
const isRandom = (id: number): boolean => id >= 2 ** 32 && id <= 2 ** 48;

/** Converts the session IDs that clients choose into IDs that are bound to the client's name. */
export class SessionBinder {
  readonly #node: BindingNode;
  readonly #clients = new Map<string, Client>();
  #cachedSessions = 0;
  #olderMembers: OlderMembers = 'possible';
  #checkedAt = Number.NEGATIVE_INFINITY;

  constructor(node: BindingNode) {
    this.#node = node;
  }

  /** @param request What the client asks for, without anything that may change in a retry. */
  bind(client: string, own: OperationId, request: object): ClientOperation {
    const { owner, sessions } = this.#clientOf(client);
    const range = Math.floor(own.sequence / SEQUENCES_PER_SESSION);
    let session = sessions.get(own.id);
    if (session?.range !== range) {
      session = { range, id: boundSessionId(client, own.id, range) };
      sessions.set(own.id, session);
      this.#cachedSessions++;
    }
    const sequence = boundSequence(owner, own.sequence, requestChecksum(request));
    return new BoundOperation(this, own, { id: session.id, sequence });
  }

  /** Whether a member runs a release that does not bind sessions. */
  get olderMembers(): OlderMembers {
    const now = performance.now();
    if (now - this.#checkedAt < MEMBERS_CACHED_MS) return this.#olderMembers;
    this.#olderMembers = findOlderMembers(this.#node);
    this.#checkedAt = now;
    return this.#olderMembers;
  }

  #clientOf(name: string): Client {
    if (this.#cachedSessions >= MAX_CACHED) {
      this.#clients.clear();
      this.#cachedSessions = 0;
    }
    let client = this.#clients.get(name);
    if (client === undefined) this.#clients.set(name, (client = { owner: ownerNumberOf(name), sessions: new Map() }));
    return client;
  }
}

class BoundOperation extends ClientOperation {
  readonly #binder: SessionBinder;
  readonly #bound: OperationId;

  constructor(binder: SessionBinder, own: OperationId, bound: OperationId) {
    super(own);
    this.#binder = binder;
    this.#bound = bound;
  }

  idIn(member: EpochMember): OperationId {
    const { kind, genesis, state } = member;
    if (!kind.hasLog) return this.#bound;
    if (!hasFeature(genesis.epoch.featureVersion, 'boundSessions') && this.#staysUnbound(member))
      return wasDecided(state, this.#bound) ? this.#bound : this;
    // The earlier decision under the unbound ID may belong to this client or to another client, so the write is not
    // repeated and the result is not revealed.
    if (this.id < FIRST_DERIVED && wasDecided(state, this) && !wasDecided(state, this.#bound)) throw resultGone();
    return this.#bound;
  }

  /**
   * Whether the operation keeps the client's own ID. A random session that has begun unbound continues so, because
   * members learn of an upgrade at different times.
   */
  #staysUnbound({ state }: EpochMember): boolean {
    const { olderMembers } = this.#binder;
    if (olderMembers === 'present') return true;
    if (!isRandom(this.id)) return false;
    const previous = { id: this.id, sequence: this.sequence - 1 };
    return olderMembers === 'possible' || isRecognized(state, this) || isRecognized(state, previous);
  }
}

/** Returns `FIRST_BOUND` plus 51 bits of a hash, which is at most `Number.MAX_SAFE_INTEGER`. */
function boundSessionId(client: string, session: number, range: number): number {
  const digest = hash('sha256', JSON.stringify([client, session, range]), 'buffer');
  return FIRST_BOUND + (digest[6]! & 0x07) * 2 ** 48 + digest.readUIntBE(0, 6);
}

/**
 * Finds out whether members of older releases are present. A member that is up and has sent no report runs release
 * 0.1.0. If such a member is not up, its release is unknown, and the result is at least `possible`. An in-process
 * cluster sends no reports at all, and has no older members.
 */
function findOlderMembers(node: BindingNode): OlderMembers {
  if (node.supportOf(node.id) === null) return 'absent';
  const members = node.health.members.map(({ id, state }) => ({ state, support: node.supportOf(id) }));
  const hasOlder = members.some(({ state, support }) =>
    support === null ? state === 'up' : !hasFeature(support.runtime, 'boundSessions'),
  );
  if (hasOlder) return 'present';
  return members.some(({ support }) => support === null) ? 'possible' : 'absent';
}
