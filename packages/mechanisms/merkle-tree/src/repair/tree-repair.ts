import { sameBytes } from '@hypersync/consensus-kit';
import type { StateWriter, Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import type { KeyedSet, PeerRows } from '../keyed-set.ts';
import { PullSession, type Asked } from './pull-session.ts';
import { answerBytes, answerRange, type Answer } from './range-diff.ts';
import { messageCost, type Row } from '../row.ts';
import { isServable, rowsIn } from '../signed-rows.ts';
import { find, type Tree } from '../search-tree.ts';
import { ServedTrees } from './served-trees.ts';
import type { Message, MessageOf } from '../wire.ts';

export interface RepairLimits {
  readonly maxPartBytes: number;
  readonly maxTransferBytes: number;
  /** Time before an unanswered request is first retried. */
  readonly retryInterval: Micros;
  /** If true, a row is served only with its author's signature. */
  readonly signs: boolean;
}

/** The result of processing an answer. */
export type Progress =
  | { readonly kind: 'ask'; readonly message: Message }
  | { readonly kind: 'done'; readonly rows: PeerRows; readonly vector: Vector }
  | { readonly kind: 'failed' };

/** Both sides of tree repair. A member pulls from one peer at a time and serves any number of peers. */
export class TreeRepair {
  readonly #limits: RepairLimits;
  #served = new ServedTrees();
  #pull: PullSession | null = null;
  #finished = 0;

  constructor(limits: RepairLimits) {
    this.#limits = limits;
  }

  /** Status counters. `repairs` counts the completed repairs. */
  get counters(): { readonly repairs: number; readonly repairing: boolean } {
    return { repairs: this.#finished, repairing: this.#pull !== null };
  }

  /** The last repair request, for inspection; null if no repair is running. */
  get asked(): Asked | null {
    return this.#pull?.asked ?? null;
  }

  get base(): Tree | undefined {
    return this.#pull?.base;
  }

  /** Adds the signature of a local write to the retained trees, which cannot be served without it. */
  sign(signed: Row): void {
    this.#served.sign(signed);
  }

  /** Retains the tree announced in a digest, so that the peer can repair from it. */
  offer(peer: number, tree: Tree): void {
    this.#served.offer(peer, tree);
  }

  /** Answers as much of a request as fits in one message, and at least one item. */
  answer(peer: number, { root, ask }: MessageOf<'ask'>): Message {
    const tree = this.#served.find(peer, root);
    if (tree === undefined) return { type: 'gone', root };
    const rows: Row[] = [];
    const answers: Answer[] = [];
    let budget = this.#limits.maxPartBytes;
    for (const key of ask.keys) {
      const row = budget > 0 ? find(tree, key) : undefined;
      if (row === undefined) continue;
      rows.push(row);
      budget -= messageCost(row);
    }
    for (const range of ask.ranges) {
      if (budget <= 0) break;
      const answer = answerRange(tree, range, budget);
      answers.push(answer);
      budget -= answerBytes(answer);
    }
    const answer = { type: 'answer', root, number: ask.number, answers, rows } as const;
    // A local row is not signed yet. Abort, so that the peer retries after the next digest.
    return this.#limits.signs && !rowsIn(answer).every(isServable) ? { type: 'gone', root } : answer;
  }

  /** Starts a repair from the peer's tree and returns the first request. Returns null if one is already running. */
  begin(now: Micros, peer: number, root: Uint8Array, vector: Vector): Message | null {
    if (this.#pull !== null) return null;
    this.#pull = new PullSession(now, peer, root, vector, this.#limits.maxTransferBytes);
    return { type: 'ask', root, ask: this.#pull.takeNextAsk() };
  }

  /** Processes an answer. Returns null if it does not match the outstanding request. */
  answered(now: Micros, peer: number, set: KeyedSet, answer: MessageOf<'answer'>): Progress | null {
    const pull = this.#pull;
    if (pull === null || pull.peer !== peer || !sameBytes(pull.root, answer.root) || !pull.awaits(answer.number))
      return null;
    if (!pull.receive(now, set, answer.answers, answer.rows)) {
      this.#pull = null;
      return { kind: 'failed' };
    }
    if (!pull.complete) return { kind: 'ask', message: { type: 'ask', root: pull.root, ask: pull.takeNextAsk() } };
    this.#pull = null;
    this.#finished++;
    return { kind: 'done', rows: pull.finish(set.tree), vector: pull.vector };
  }

  /** Aborts the repair from this tree. The next digest starts a new one. */
  gone(peer: number, root: Uint8Array): void {
    if (this.#pull?.peer === peer && sameBytes(this.#pull.root, root)) this.#pull = null;
  }

  /** Returns the request to retry, if one is due. Aborts the repair if the peer has timed out. */
  pollRetry(now: Micros): { readonly peer: number; readonly message: Message } | null {
    const pull = this.#pull;
    const verdict = pull?.pollRetry(now, this.#limits.retryInterval) ?? null;
    if (verdict === 'dead') this.#pull = null;
    if (pull === null || verdict !== 'ask') return null;
    return { peer: pull.peer, message: { type: 'ask', root: pull.root, ask: pull.lastAsk() } };
  }

  get deadline(): Micros {
    return this.#pull?.deadline(this.#limits.retryInterval) ?? Number.POSITIVE_INFINITY;
  }

  clone(): TreeRepair {
    const copy = new TreeRepair(this.#limits);
    copy.#served = this.#served.clone();
    copy.#pull = this.#pull?.clone() ?? null;
    copy.#finished = this.#finished;
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#served.writeTo(state);
    state.varint(this.#finished);
    state.bool(this.#pull !== null);
    this.#pull?.writeTo(state);
  }
}
