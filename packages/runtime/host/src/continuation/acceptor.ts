import type { NodeStorage } from '../datadir/node-storage.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { decodeVote, encodeVote, NO_VOTE, type Vote } from '../lifecycle/ballots.ts';

type VoteStorage = Pick<NodeStorage, 'readVote' | 'writeVote'>;

/** Keeps a member's vote on the end of its epoch, and makes the member refuse writes while it is leaving. */
export class Acceptor {
  readonly member: EpochMember;
  readonly #storage: VoteStorage;
  #queue: Promise<unknown> = Promise.resolve();
  /** The stored vote; null until it has been read. */
  #vote: Vote | null = null;

  constructor(member: EpochMember, storage: VoteStorage) {
    this.member = member;
    this.#storage = storage;
  }

  /**
   * Changes the vote after all earlier changes, and resolves to the new vote once it is durable.
   *
   * @throws HS-2024 or HS-2027 if the vote cannot be read or stored.
   */
  update(change: (vote: Vote) => Vote): Promise<Vote> {
    const updated = this.#queue.then(() => this.#apply(change));
    this.#queue = Promise.allSettled([updated]);
    return updated;
  }

  async idle(): Promise<void> {
    await this.#queue;
  }

  async #apply(change: (vote: Vote) => Vote): Promise<Vote> {
    const { number } = this.member.genesis.epoch;
    if (this.#vote === null) {
      const stored = await this.#storage.readVote(number);
      this.#vote = stored === null ? NO_VOTE : decodeVote(stored);
    }
    const vote = change(this.#vote);
    if (vote !== this.#vote) await this.#storage.writeVote(number, encodeVote(vote));
    this.#vote = vote;
    this.member.isLeaving = vote.isLeaving;
    return vote;
  }
}
