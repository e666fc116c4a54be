import { codes, HyperSyncError } from '@hypersync/base';
import { decode, encode } from '@hypersync/base/shape';
import type { NodeId, Sealed } from '@hypersync/interface';
import type { EpochMember } from '../member/epoch-member.ts';
import { decodePartRequest, encodePart, type Part, type PartRequest } from '../epoch/messages/state-copies.ts';
import { FINAL_STATE_MS } from '../lifecycle/timeouts.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { CHUNK_BYTES } from '../transfer/download.ts';
import { SealRecords, type SealStorage } from './seal-records.ts';
import {
  FINAL_STATE_TOPIC,
  isVoteMessage,
  SEAL_VOTE_TOPIC,
  SealVoter,
  type VoteMessage,
  type VoterDeps,
} from './seal-voter.ts';

/**
 * Calls from non-members are answered too, because the caller may be a member only of the epoch that this node has just
 * left.
 */
const ANY_PEER = { prospective: true } as const;

export interface SealAgreementDeps extends VoterDeps {
  readonly calls: Pick<PeerCalls, 'call' | 'serve'>;
  readonly storage: SealStorage;
}

/**
 * Makes the members agree on one stop sign, under a mechanism whose members each seal the epoch by themselves. Under a
 * register mechanism, the members also choose one of their final states. Every final state has all acknowledged writes,
 * but the states may differ in the writes that have failed. The rules of the vote are in lifecycle/seal-votes.ts.
 */
export class SealAgreement {
  readonly #deps: SealAgreementDeps;
  readonly #records: SealRecords;
  #voter: SealVoter | null = null;
  #served: { readonly target: string; readonly state: Uint8Array } | null = null;
  #expiry: NodeJS.Timeout | undefined;

  constructor(deps: SealAgreementDeps) {
    this.#deps = deps;
    this.#records = new SealRecords(deps.storage);
    const { calls } = deps;
    calls.serve(SEAL_VOTE_TOPIC, async (bytes, from) => encode(await this.#onVote(from, bytes)), ANY_PEER);
    calls.serve(FINAL_STATE_TOPIC, async (bytes) => encodePart(await this.#partOf(decodePartRequest(bytes))), ANY_PEER);
  }

  /**
   * Starts the vote after a member's mechanism has sealed. Calls `conclude` with the agreed end, unless the member
   * stops first.
   */
  settle(member: EpochMember, end: Sealed, conclude: (agreed: Sealed) => void): void {
    if (member.kind.votesOn === 'nothing') return conclude(end);
    if (member !== this.#deps.current()) return;
    const voter = new SealVoter(member, end, this.#records, this.#deps);
    this.#voter = voter;
    const finish = (agreed: Sealed | null): void => {
      if (this.#voter === voter) this.#voter = null;
      if (agreed !== null) conclude(agreed);
    };
    voter.run().then(finish).catch(this.#deps.report);
  }

  /** Stops the vote after the node has ended. Resolves when nothing here uses the data directory any more. */
  async stop(): Promise<void> {
    this.#voter?.wake();
    clearTimeout(this.#expiry);
    await this.#records.idle();
  }

  async #onVote(from: NodeId, bytes: Uint8Array): Promise<VoteMessage> {
    const message = decode(bytes, isVoteMessage);
    if (message === null) throw new HyperSyncError(codes.invalidEpoch, 'The vote on the end of an epoch is malformed.');
    const { epoch, vote } = message;
    const voter = this.#voter?.epoch === epoch ? this.#voter : null;
    voter?.hear(from, vote);
    if (voter !== null) return { epoch, vote: voter.vote };
    return { epoch, vote: this.#mayHaveSealed(epoch) ? await this.#records.readVote(epoch) : null };
  }

  async #partOf({ target, offset, length }: PartRequest): Promise<Part> {
    const state = this.#served?.target === target ? this.#served.state : await this.#readState(target);
    if (state === null) return { total: 0, bytes: new Uint8Array() };
    this.#served = { target, state };
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => (this.#served = null), FINAL_STATE_MS).unref();
    return { total: state.length, bytes: state.subarray(offset, offset + Math.min(length, CHUNK_BYTES)) };
  }

  async #readState(target: string): Promise<Uint8Array | null> {
    const [, epoch, digest] = /^(\d+) ([0-9a-f]{128})$/.exec(target) ?? [];
    const mayExist = digest !== undefined && this.#mayHaveSealed(Number(epoch));
    return mayExist ? this.#records.readState(Number(epoch), digest) : null;
  }

  /**
   * Whether this node can have a vote on the end of an epoch. A node answers for its previous epoch too, because a
   * slower member may have no quorum without it.
   */
  #mayHaveSealed(epoch: number): boolean {
    const member = this.#deps.current();
    if (member === null) return false;
    const { number } = member.genesis.epoch;
    return epoch === number - 1 || (epoch === number && member.kind.votesOn !== 'nothing');
  }
}
