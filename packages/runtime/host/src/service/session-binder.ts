/**
 * @file Binds the sessions of the client protocol to the authenticated client. A write is proposed under a session ID
 * that is a hash of the client's name and session, and a bound sequence number (see kv-model/bound-operation.ts).
 * Both are the same on every member, whichever certificate or token the client presents.
 */
import { boundSequence, boundSessionId, ownerNumberOf, SEQUENCES_PER_SESSION } from '@hypersync/kv-model';
import { resultGone, wasDecided, type OperationId } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import { ClientOperation } from '../requests/client-operation.ts';
import { requestChecksum } from './request-checksum.ts';

/** Sessions from this ID on are derived: first those of idempotency keys, and then the bound ones. */
const FIRST_DERIVED = 2 ** 52;
/** Limit on the cached hashes of sessions. */
const MAX_CACHED = 65_536;

interface Client {
  readonly owner: number;
  /** By the client's session ID: the bound ID for one range of its sequence numbers. */
  readonly sessions: Map<number, { readonly range: number; readonly id: number }>;
}

/** Converts the session IDs that clients choose into IDs that are bound to the client's name. */
export class SessionBinder {
  readonly #clients = new Map<string, Client>();
  #cachedSessions = 0;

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
    return new BoundOperation(own, { id: session.id, sequence });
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
  readonly #bound: OperationId;

  constructor(own: OperationId, bound: OperationId) {
    super(own);
    this.#bound = bound;
  }

  idIn({ kind, state }: EpochMember): OperationId {
    if (!kind.hasLog) return this.#bound;
    // An old epoch may have decided a write under the unbound ID. That write may be this client's or another client's,
    // so this one is not repeated and the result is not revealed.
    if (this.id < FIRST_DERIVED && wasDecided(state, this) && !wasDecided(state, this.#bound)) throw resultGone();
    return this.#bound;
  }
}
