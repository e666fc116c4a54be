import type { Micros, NodeId, Token } from '@hypersync/interface';
import { invariant, type StateWriter } from '@hypersync/consensus-kit';
import type { Block, Outline } from './chain/block.ts';
import type { ChainState } from './chain/chain-state.ts';
import { HeightVotes } from './rounds/height-votes.ts';
import type { Proposers } from './chain/validators.ts';
import { NO_ROUND } from './chain/vote.ts';
import type { Interval } from './wall-clock.ts';

/** The paper's steps, plus `new-height` for an idle height before StartRound(0). */
export type Step = 'new-height' | 'propose' | 'prevote' | 'precommit';

/** A round's proposal whose signature is verified. Its bundles may still be missing. */
export interface Proposal {
  readonly proposer: NodeId;
  readonly polRound: number;
  readonly outline: Outline;
  /** The block's ID. */
  readonly id: Uint8Array;
  readonly key: string;
  readonly signature: Uint8Array;
  /** When to fetch the block if some of its bundles have still not arrived. */
  readonly fetchAt: Micros;
  /** Wall-clock bounds on its arrival time; null without a clock. */
  readonly arrival: Interval | null;
}

/** A locked or valid value and its round. `NO_ROUND` means none. */
export interface Chosen {
  readonly round: number;
  readonly key: string;
}

const NONE: Chosen = { round: NO_ROUND, key: '' };
/** Proposed values are kept for this many past rounds. Locked, valid and certified values are always kept. */
const VALUES_BEHIND = 4;

/** The variables of Algorithm 1 for one height, and the messages received for it. */
export class Instance {
  readonly height: number;
  readonly votes: HeightVotes;
  readonly #chain: ChainState;
  readonly #proposers: Proposers;
  round = 0;
  step: Step = 'new-height';
  /** lockedValue and lockedRound. */
  locked: Chosen = NONE;
  /** The last round in which a value other than the currently locked one was locked; `NO_ROUND` if none. */
  leftRound = NO_ROUND;
  /** validValue and validRound. */
  valid: Chosen = NONE;
  /** The first verified proposal of each round. */
  readonly proposals = new Map<number, Proposal>();
  /** Proposed or certified blocks, by key. */
  readonly values = new Map<string, Block>();
  /** Keys of the blocks that have been persisted. */
  readonly stored = new Set<string>();
  startedAt: Micros = 0;
  timeoutPropose: Micros | null = null;
  timeoutPrevote: Micros | null = null;
  timeoutPrecommit: Micros | null = null;
  /** When to broadcast this round's proof of lock, unless the round ends first. */
  relayPolAt: Micros | null = null;
  /** Whether pending operations have been forwarded to this round's proposer. */
  forwarded = false;
  resendAt: Micros | null = null;
  /** The write that must be durable before our latest proposal is sent. */
  proposalToken: Token = 0;

  constructor(chain: ChainState) {
    this.height = chain.height + 1;
    this.votes = new HeightVotes(this.height, chain.validators);
    this.#chain = chain;
    this.#proposers = chain.proposers();
  }

  proposer(round: number): NodeId {
    return this.#proposers.of(round);
  }

  /** Whether any vote or proposal has been seen at this height. */
  get hasMessages(): boolean {
    return !this.votes.isEmpty || this.proposals.size > 0;
  }

  /** Returns the value proposed in a round, from the proposal itself or else from the round's proof of lock. */
  headOf(round: number): { readonly key: string; readonly id: Uint8Array; readonly polRound: number } | null {
    return this.proposals.get(round) ?? this.votes.pol(round);
  }

  enter(round: number, now: Micros): void {
    invariant(round >= this.round, 'the round never falls', { height: this.height, from: this.round, to: round });
    this.round = round;
    this.step = 'propose';
    this.startedAt = now;
    this.timeoutPrevote = null;
    this.timeoutPrecommit = null;
    this.relayPolAt = null;
    this.forwarded = false;
    this.#forgetValues();
  }

  /** Lines 38 and 39: locks a value. */
  lock(chosen: Chosen): void {
    invariant(chosen.round >= this.locked.round, 'the locked round never falls', {
      height: this.height,
      from: this.locked.round,
      to: chosen.round,
    });
    if (this.locked.key !== chosen.key) this.leftRound = this.locked.round;
    this.locked = chosen;
  }

  #forgetValues(): void {
    const least = this.round - VALUES_BEHIND;
    for (const round of this.proposals.keys()) if (round < least) this.proposals.delete(round);
    if (this.values.size <= 2 * VALUES_BEHIND) return;
    const wanted = new Set([this.locked.key, this.valid.key]);
    for (const { key } of this.proposals.values()) wanted.add(key);
    for (const { key } of this.votes.certificates()) wanted.add(key);
    for (const key of this.values.keys()) if (!wanted.has(key)) this.values.delete(key);
  }

  clone(): Instance {
    const copy = new Instance(this.#chain);
    return Object.assign(copy, {
      votes: this.votes.clone(),
      round: this.round,
      step: this.step,
      locked: this.locked,
      leftRound: this.leftRound,
      valid: this.valid,
      proposals: new Map(this.proposals),
      values: new Map(this.values),
      stored: new Set(this.stored),
      startedAt: this.startedAt,
      timeoutPropose: this.timeoutPropose,
      timeoutPrevote: this.timeoutPrevote,
      timeoutPrecommit: this.timeoutPrecommit,
      relayPolAt: this.relayPolAt,
      forwarded: this.forwarded,
      resendAt: this.resendAt,
      proposalToken: this.proposalToken,
    });
  }

  writeTo(state: StateWriter): void {
    this.votes.writeTo(state);
    state.data([this.height, this.round, this.step, this.locked.round, this.locked.key, this.valid.round]);
    state.data([this.valid.key, this.startedAt, this.timeoutPropose, this.timeoutPrevote, this.timeoutPrecommit]);
    state.data([
      this.leftRound,
      this.relayPolAt,
      this.forwarded,
      this.resendAt,
      this.proposalToken,
      new Set(this.values.keys()),
      this.stored,
    ]);
    state.map(this.proposals, (w, { proposer, polRound, key, fetchAt, arrival }) => {
      w.data([proposer, polRound, key, fetchAt, arrival === null ? null : [arrival.earliest, arrival.latest]]);
    });
  }
}
