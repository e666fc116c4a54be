import { hash } from 'node:crypto';
import { hasFeature } from '@hypersync/kv-model';
import { boundSequence, wasDecided, type OperationId } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';

/**
 * An operation whose session a client has chosen. `id` and `sequence` are those under which release 0.2.0 proposes it,
 * whoever the client is.
 */
export abstract class ClientOperation implements OperationId {
  readonly id: number;
  readonly sequence: number;

  constructor({ id, sequence }: OperationId) {
    this.id = id;
    this.sequence = sequence;
  }

  /**
   * Returns the ID under which to propose the operation in the member's epoch.
   *
   * @throws HS-2058 if it must not be proposed, because it may have been decided under another ID.
   */
  abstract idIn(member: EpochMember): OperationId;
}

/** Returns the 16 bits that stand for a client in the sequence numbers of its operations. */
export function ownerNumberOf(client: string): number {
  return hash('sha256', client, 'buffer').readUInt16BE();
}

/**
 * An operation whose session ID is a hash of its client, its idempotency key and its request. A client could search for
 * a key with the same hash as another client's, so from feature version 3 on the sequence number names the client too.
 */
export class IdempotentOperation extends ClientOperation {
  readonly #client: string;

  constructor(client: string, session: number) {
    super({ id: session, sequence: 1 });
    this.#client = client;
  }

  idIn({ genesis, state }: EpochMember): OperationId {
    if (!hasFeature(genesis.epoch.featureVersion, 'boundSessions') || wasDecided(state, this)) return this;
    return { id: this.id, sequence: boundSequence(ownerNumberOf(this.#client), this.sequence, 0) };
  }
}
