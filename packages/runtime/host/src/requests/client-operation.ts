import { boundSequence, ownerNumberOf } from '@hypersync/kv-model';
import { wasDecided, type OperationId } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';

/**
 * An operation whose session a client has chosen. `id` and `sequence` are the client's own numbers. A retry table
 * from an old epoch can hold the operation under these, without the client's name.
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

/**
 * An operation whose session ID is a hash of its client, its idempotency key and its request. A client could search for
 * a key with the same hash as another client's, so the sequence number names the client too.
 */
export class IdempotentOperation extends ClientOperation {
  readonly #client: string;

  constructor(client: string, session: number) {
    super({ id: session, sequence: 1 });
    this.#client = client;
  }

  idIn({ state }: EpochMember): OperationId {
    if (wasDecided(state, this)) return this;
    return { id: this.id, sequence: boundSequence(ownerNumberOf(this.#client), this.sequence, 0) };
  }
}
