import { isHyperSyncError, sha512Hex } from '@hypersync/base';
import { count, decode, encode, nullable, record } from '@hypersync/base/shape';
import type { NodeId, Sealed } from '@hypersync/interface';
import { decodeEpoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { faultyStores, includesHonestMember } from '../epoch/fault-model.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { REPEAT_MS, SEAL_VOTE_MS } from '../lifecycle/timeouts.ts';
import { ChangeNotifier } from '../primitives/notifier.ts';
import type { PeerCalls } from '../requests/peer-calls.ts';
import { Download } from '../transfer/download.ts';
import { readerOfCalls, STATE_LIMITS, type PartCall } from '../transfer/part-calls.ts';
import type { SealRecords } from './seal-records.ts';
import {
  advance,
  digestOf,
  firstVote,
  isSealVote,
  isUnderWay,
  metadataOf,
  outcomesIn,
  toOutcome,
  type Electorate,
  type Outcome,
  type Poll,
  type SealVote,
} from '../lifecycle/seal-votes.ts';

/** The call with which members exchange their votes. The request and the reply are both a {@link VoteMessage}. */
export const SEAL_VOTE_TOPIC = 'seal-vote';
/**
 * The call that fetches a part of a final state. The request is a `PartRequest`, whose target is the epoch, a space and
 * the digest.
 */
export const FINAL_STATE_TOPIC = 'final-state';

/** The digest in an outcome that names no final state, because each member keeps its own. */
const NO_STATE = '';

/** The sender's vote on the end of an epoch; null if it has not sealed that epoch. */
export interface VoteMessage {
  readonly epoch: number;
  readonly vote: SealVote | null;
}

export const isVoteMessage = record<VoteMessage>({ epoch: count, vote: nullable(isSealVote) });

export interface VoterDeps {
  readonly calls: Pick<PeerCalls, 'call'>;
  readonly isConnected: (peer: NodeId) => boolean;
  /** Whether a reachable peer does not take part. Such a peer may have forgotten its vote and its writes. */
  readonly isInactive: (peer: NodeId) => boolean;
  /** Returns the node's member in the current epoch, if it has one. */
  readonly current: () => EpochMember | null;
  /** Whether the node is stopped or out of its cluster. */
  readonly isOut: () => boolean;
  /** Receives the failures of the disk. The operation is tried again. */
  readonly report: (thrown: unknown) => void;
}

/** Takes part in the vote on one sealed epoch, until the run of the mechanism that has sealed the epoch ends. */
export class SealVoter {
  readonly epoch: number;
  /** This member's durable vote; null until it has one. */
  vote: SealVote | null = null;
  readonly #member: EpochMember;
  readonly #driver: EpochMember['driver'];
  readonly #end: Sealed;
  readonly #records: SealRecords;
  readonly #deps: VoterDeps;
  readonly #others: readonly NodeId[];
  readonly #electorate: Electorate;
  readonly #changes = new ChangeNotifier();
  readonly #votes = new Map<NodeId, SealVote>();
  /** The vote in the last unanswered call to each peer. */
  readonly #asking = new Map<NodeId, SealVote>();
  /** The final states that are on this member's disk, by digest. */
  readonly #states = new Map<string, Uint8Array>();
  #lastSent: { readonly vote: SealVote; readonly at: number } | null = null;
  /** The round that this member sees under way, and since when. `advance` gets the time that has passed. */
  #underWay: { readonly round: number; readonly since: number } | null = null;

  constructor(member: EpochMember, end: Sealed, records: SealRecords, deps: VoterDeps) {
    const { number, members } = member.genesis.epoch;
    this.epoch = number;
    this.#member = member;
    this.#driver = member.driver;
    this.#end = end;
    this.#records = records;
    this.#deps = deps;
    this.#others = members.map(({ id }) => id).filter((id) => id !== member.self);
    this.#electorate = electorateOf(member);
  }

  /** Resolves to the agreed end, or to null if the mechanism has stopped or the node has left the epoch before that. */
  async run(): Promise<Sealed | null> {
    while (this.#isCurrent()) {
      try {
        const before = this.vote;
        const end = this.#deps.isOut() || this.#member.isWithdrawn ? null : await this.#step();
        if (end !== null) return end;
        if (this.vote === before) await this.#changes.next(SEAL_VOTE_MS);
      } catch (thrown) {
        if (this.#isCurrent()) this.#deps.report(thrown);
        await this.#changes.until(() => !this.#isCurrent(), REPEAT_MS);
      }
    }
    return null;
  }

  /** Records a peer's vote. Null means that the peer has no vote or has stopped answering. */
  hear(peer: NodeId, vote: SealVote | null): void {
    if (!this.#others.includes(peer)) return;
    if (vote === null) this.#votes.delete(peer);
    else this.#votes.set(peer, vote);
    this.wake();
  }

  wake(): void {
    this.#changes.notify();
  }

  /** Whether the run that has sealed the epoch is still alive, and its member is still the node's current one. */
  readonly #isCurrent = (): boolean => this.#driver.ended === null && this.#deps.current() === this.#member;

  /** Resolves to the end of the epoch once this member may act on it, and to null until then. */
  async #step(): Promise<Sealed | null> {
    this.vote ??= await this.#records.readVote(this.epoch);
    if (this.vote === null) await this.#castFirstVote();
    else await this.#cast(this.#nextVote(this.vote));
    if (this.vote === null || !this.#isCurrent()) return null;
    this.#askPeers(this.vote);

    const { decided } = this.vote;
    if (decided === null || !this.#mayActOn(decided) || !(await this.#ensureState(decided))) return null;
    const sign = { nextEpoch: this.epoch + 1, metadata: metadataOf(decided) };
    return { ...this.#end, sign, state: this.#states.get(digestOf(decided)) ?? this.#end.state };
  }

  async #castFirstVote(): Promise<void> {
    const { sign, state } = this.#end;
    const digest = this.#member.kind.votesOn === 'stop-sign-and-state' ? sha512Hex(state) : NO_STATE;
    if (digest !== NO_STATE) await this.#store(digest, state);
    await this.#cast(this.#nextVote(firstVote(toOutcome(sign.metadata, digest))));
  }

  #nextVote(vote: SealVote): SealVote {
    const poll = this.#poll();
    const now = performance.now();
    if (!isUnderWay(vote, poll)) this.#underWay = null;
    else if (this.#underWay?.round !== vote.round) this.#underWay = { round: vote.round, since: now };
    return advance(vote, poll, now - (this.#underWay?.since ?? now));
  }

  #poll(): Poll {
    const peers = new Map([...this.#votes].filter(([id]) => !this.#deps.isInactive(id)));
    const pending = this.#others.filter((id) => !peers.has(id) && this.#canVote(id));
    return { ...this.#electorate, self: this.#member.self, peers, pending };
  }

  /**
   * Stores a new vote. The member first stores every final state that the vote names, so that a decided state survives
   * the failure of any member. If a state cannot be fetched, the earlier vote stays.
   */
  async #cast(vote: SealVote): Promise<void> {
    if (vote === this.vote) return;
    const backed = this.vote === null ? [] : outcomesIn(this.vote);
    for (const outcome of outcomesIn(vote))
      if (!backed.includes(outcome) && !(await this.#ensureState(outcome))) return;
    if (!this.#isCurrent()) return;
    await this.#records.writeVote(this.epoch, vote);
    this.vote = vote;
  }

  /** Resolves to whether this member has the state of an outcome, after fetching it if necessary. */
  async #ensureState(outcome: Outcome): Promise<boolean> {
    const digest = digestOf(outcome);
    if (digest === NO_STATE || this.#states.has(digest)) return true;
    const stored = await this.#records.readState(this.epoch, digest);
    if (stored !== null) this.#states.set(digest, stored);
    const holders = [...this.#votes].flatMap(([peer, vote]) => (outcomesIn(vote).includes(outcome) ? peer : []));
    for (const peer of holders) {
      if (this.#states.has(digest)) break;
      const fetched = await this.#fetch(peer, digest);
      if (fetched !== null) await this.#store(digest, fetched);
    }
    return this.#states.has(digest);
  }

  async #store(digest: string, state: Uint8Array): Promise<void> {
    if (this.#states.has(digest) || !this.#isCurrent()) return;
    await this.#records.writeState(this.epoch, digest, state);
    this.#states.set(digest, state);
  }

  /** Downloads a final state from a peer. If that fails, it forgets the peer's vote and returns null. */
  async #fetch(peer: NodeId, digest: string): Promise<Uint8Array | null> {
    const call: PartCall = (request) => this.#deps.calls.call(peer, FINAL_STATE_TOPIC, request, 'control');
    const read = readerOfCalls(call, { target: `${this.epoch} ${digest}`, base: '' }, this.#isCurrent);
    const download = new Download({ ...STATE_LIMITS, isIntact: (state) => sha512Hex(state) === digest });
    try {
      const transfer = await download.from(peer, read);
      if (transfer.kind === 'done') return transfer.content;
    } catch (thrown) {
      if (!isHyperSyncError(thrown) && !(thrown instanceof RangeError)) throw thrown;
    }
    this.#votes.delete(peer);
    return null;
  }

  /** Sends a new vote at once, and repeats it at intervals. */
  #askPeers(vote: SealVote): void {
    if (this.#lastSent?.vote === vote && performance.now() - this.#lastSent.at < SEAL_VOTE_MS) return;
    this.#lastSent = { vote, at: performance.now() };
    for (const peer of this.#others) if (this.#asking.get(peer) !== vote) void this.#ask(peer, vote);
  }

  async #ask(peer: NodeId, vote: SealVote): Promise<void> {
    this.#asking.set(peer, vote);
    try {
      const reply = await this.#deps.calls.call(peer, SEAL_VOTE_TOPIC, encode({ epoch: this.epoch, vote }), 'control');
      this.hear(peer, decode(reply, isVoteMessage)?.vote ?? null);
    } catch {
      // The peer is asked again, whatever has kept it from answering.
      this.hear(peer, null);
    } finally {
      if (this.#asking.get(peer) === vote) this.#asking.delete(peer);
    }
  }

  #canVote(peer: NodeId): boolean {
    return this.#deps.isConnected(peer) && !this.#deps.isInactive(peer);
  }

  /**
   * Whether this member may leave the epoch. A removed member may be switched off at once, so it waits until all
   * remaining members report the decision, or enough of them to include an honest one.
   */
  #mayActOn(decided: Outcome): boolean {
    const next = decodeEpoch(metadataOf(decided), "The migration's stop sign").members.map(({ id }) => id);
    if (next.includes(this.#member.self)) return true;
    const staying = this.#others.filter((id) => next.includes(id));
    const informed = staying.filter((id) => this.#votes.get(id)?.decided === decided);
    return informed.length === staying.length || this.#electorate.isCredible(informed);
  }
}

/**
 * Returns the fault model of the vote. The mechanism's read and write quorums are ignored: a majority is enough here,
 * and is never larger than the larger of the two.
 */
function electorateOf({ descriptor, genesis: { epoch } }: EpochMember): Electorate {
  const config = { faultyStores: faultyStores(epoch.config) };
  const { voters, isMetBy } = quorumOf(descriptor, { members: epoch.members, config });
  const model = { members: voters, faults: descriptor.faults, config };
  return { isQuorum: isMetBy, isCredible: (ids) => includesHonestMember(model, ({ id }) => ids.includes(id)) };
}
