import {
  covers,
  joinVectors,
  raised,
  sameBytes,
  StateWriter,
  zeroVector,
  type FinalState,
  type Vector,
} from '@hypersync/consensus-kit';
import {
  batchesOf,
  withoutThirdPartyClaims,
  MergingMember,
  type ClientInput,
} from '@hypersync/consensus-kit/leaderless';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  Status,
} from '@hypersync/interface';
import { ticksOf } from './clock.ts';
import type { MerkleTreeConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { EarlyRows } from './early-rows.ts';
import { encodeHorizon, type KeyedSet } from './keyed-set.ts';
import { Replica } from './replica.ts';
import { serve } from './requests/serve.ts';
import { MAX_COUNTER, messageCost, RESERVED, type Row } from './row.ts';
import { discardBeaten, openSalvage, repeatRow } from './salvage.ts';
import { encodeSealedState } from './state-transfer.ts';
import { rootHash, type Tree } from './search-tree.ts';
import { rowsIn, equivocationsIn, signaturesToVerify, type Delivery } from './signed-rows.ts';
import { TombstoneCollector } from './tombstones.ts';
import { TreeRepair } from './repair/tree-repair.ts';
import { decodeMessage, encodeMessage, type Message, type MessageOf } from './wire.ts';

type G = 'convergent';

const MICROS_PER_MS = 1_000;
const NOTHING = new Uint8Array(0);

/**
 * One member. It broadcasts writes immediately, and repairs losses by comparing Merkle search trees.
 * `MergingMember.step` shows the order in which its methods are called.
 */
export class MerkleTree extends MergingMember<G, Replica, Message, Row> implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  private readonly config: MerkleTreeConfig;
  private readonly collector: TombstoneCollector;
  private readonly repair: TreeRepair;
  /** The latest durable vector that each other writer has reported in this epoch. */
  private readonly acknowledged: Vector[];
  private early: EarlyRows;

  private constructor(init: MechanismInit, durable: DurableImage) {
    const replica = new Replica(init);
    const { writers, config } = replica;
    const { image, salvage } = openSalvage(durable, writers);
    super(init, { replica, cut: replica.restore(image), salvage });
    this.config = config;
    this.early = new EarlyRows(config.maxEarlyRows);
    this.repair = new TreeRepair({
      ...config,
      // Each writer may have filled its own state before they merged.
      maxTransferBytes: config.maxTransferBytes * writers.count,
      retryInterval: config.antiEntropyIntervalMs * MICROS_PER_MS,
    });
    this.collector = new TombstoneCollector(config.collectIntervalMs * MICROS_PER_MS * (1 + this.rank));
    this.acknowledged = writers.ids.map(() => zeroVector(writers.count));
  }

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another lineage.
   */
  static create(init: MechanismInit, durable: DurableImage): MerkleTree {
    return new MerkleTree(init, durable);
  }

  private get set(): KeyedSet {
    return this.replica.set;
  }

  /** This member's place among the current members. Members collect tombstones in this order. */
  private get rank(): number {
    return this.writers.active.indexOf(this.writers.self);
  }

  protected get vector(): Vector {
    return this.replica.set.vector;
  }

  protected get matrix(): readonly Vector[] {
    return this.acknowledged.with(this.writers.self, this.vector);
  }

  protected finishStep(now: Micros): Effects<G> {
    const { replica } = this;
    discardBeaten(this.salvage, replica);
    const written = replica.flush();
    if (this.config.signs) for (const row of written) this.repair.sign(row);
    // A row of this node's previous writer that was signed just now reaches the peers through repair.
    const own = written.filter(({ author }) => author === this.writers.ids[this.writers.self]);
    for (const rows of batchesOf(own, this.config.maxPartBytes, messageCost)) this.send('all', { type: 'write', rows });
    // Digests are sent after the writes that they count, because an earlier digest would start a needless repair.
    this.runAntiEntropy(now);
    return replica.output.take(replica.position);
  }

  protected override take(now: Micros, input: Input<G>): void {
    const { authorship } = this.replica;
    if (input.t === 'signed') this.replica.spread(authorship.signed(input.token, input.signature));
    else if (input.t === 'verified') {
      const checked = authorship.verified(input.token, input.valid);
      if (checked !== null) this.onChecked(now, this.writers.indexOf(checked.from), checked);
    } else if (input.t === 'clock') this.replica.wall = ticksOf(input.earliest, input.latest);
    else super.take(now, input);
  }

  protected onRequest(_now: Micros, input: ClientInput<G>): void {
    serve(this.replica, input, this.isClosed);
  }

  // Messages

  protected decode(bytes: Uint8Array): Message | null {
    const message = decodeMessage(bytes, this.init.epoch, this.writers.ids);
    return message !== null && this.isAllowed(message) ? message : null;
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(this.init.epoch, message);
  }

  protected onMessage(now: Micros, sender: number, message: Message, size: number): void {
    const { authorship, output } = this.replica;
    const { nodes, self } = this.writers;
    this.targets.heard(sender);
    if (this.isJoining && (message.type === 'write' || message.type === 'join')) return;
    switch (message.type) {
      case 'join':
        return this.sendDigest(sender, { answered: true });
      case 'write':
      case 'answer': {
        const statementsIn = (delivery: Delivery) => signaturesToVerify(delivery, this.set, this.writers);
        const isGenuine = authorship.admit(output, nodes[sender]!, message, size, statementsIn);
        if (isGenuine !== null) this.onChecked(now, sender, { message, isGenuine });
        return;
      }
      case 'digest': {
        const trusted = this.config.signs ? withoutThirdPartyClaims(message, { sender, self }) : message;
        return this.onDigest(now, sender, trusted);
      }
      case 'ask':
        return this.send(sender, this.repair.answer(sender, message), 'bulk');
      case 'gone':
        return this.repair.gone(sender, message.root);
    }
  }

  /** Whether the message and its rows exist at the cluster's feature version. */
  private isAllowed(message: Message): boolean {
    const { isCausal } = this.set;
    if (message.type !== 'write' && message.type !== 'answer') return isCausal || message.type !== 'join';
    const causalKind = message.type === 'write' ? 'erase' : 'shadow';
    const kinds = ['value', 'tombstone', isCausal ? causalKind : 'collect'];
    return rowsIn(message).every(({ kind, replaces }) => kinds.includes(kind) && (isCausal || replaces === undefined));
  }

  /** Handles rows after signature verification. An answer with a forged row aborts the repair. */
  private onChecked(
    now: Micros,
    sender: number,
    { message, isGenuine }: { message: Delivery; isGenuine: boolean },
  ): void {
    if (!isGenuine) {
      if (message.type === 'answer') this.repair.gone(sender, message.root);
      return;
    }
    for (const evidence of equivocationsIn(message, this.set, this.writers)) this.replica.output.evidence(evidence);
    if (message.type === 'answer') this.onAnswer(now, sender, message);
    else this.onWrite(now, sender, message.rows);
  }

  private onWrite(now: Micros, sender: number, rows: readonly Row[]): void {
    const author = this.writers.ids[sender];
    for (const row of rows) {
      if (row.author !== author) {
        this.malformed++; // only the author broadcasts a row; other members serve it through repair
        continue;
      }
      this.acknowledge(sender, raised(zeroVector(this.writers.count), sender, row.sequence));
      // Ignore rows beyond the end-of-epoch cut, which no correct member sends.
      if (row.sequence <= this.end.limits[sender]! && !this.set.includes(row)) this.takeNext(row);
    }
    if (this.early.count > 0) this.timer.gapSeen(now, sender);
  }

  /**
   * Applies a row and any buffered rows that it unblocks, or buffers it if it is out of order. Without an argument,
   * applies the buffered rows that are no longer blocked.
   */
  private takeNext(row = this.early.takeNext(this.set)): void {
    if (row !== null && !this.set.isNext(row)) return this.early.hold(row);
    for (let next = row; next !== null; next = this.early.takeNext(this.set)) {
      this.replica.apply(next);
    }
  }

  private onDigest(now: Micros, sender: number, digest: MessageOf<'digest'>): void {
    const { matrix, root, cut, answered } = digest;
    for (const [k, row] of matrix.entries()) this.acknowledge(k, row);
    const theirs = matrix[sender]!;
    this.salvage.noteReport(sender, theirs);
    if (this.isJoining) return this.catchUp(now, sender, root, theirs);
    this.learnCut(sender, cut);
    if (!covers(this.vector, theirs)) this.catchUp(now, sender, root, theirs);
    // Reply even when up to date if the sender does not know that yet. This is how tombstones become stable.
    const isPeerStale = this.isSenderOutOfDate(digest);
    if (!answered && (isPeerStale || !covers(theirs, this.vector))) this.sendDigest(sender, { answered: true });
  }

  /** Adopts the peer's vector if the roots are equal, and otherwise starts a repair from the peer's tree. */
  private catchUp(now: Micros, peer: number, root: Uint8Array, vector: Vector): void {
    const [own, claimed] = [this.vector[this.writers.self]!, vector[this.writers.self]!];
    if (!this.end.admits(vector) || (this.end.frozen && claimed > own)) return;
    // A peer that overcounts this member's writes would ignore the next ones, so skip those sequence numbers.
    // A causal set fetches those writes instead, because it would otherwise treat them as deleted.
    if (claimed > own && !this.set.isCausal)
      this.replica.merge(new Map(), raised(this.vector, this.writers.self, claimed));
    if (sameBytes(root, rootHash(this.set.tree))) return this.replica.merge(new Map(), vector);
    const ask = this.repair.begin(now, peer, root, vector);
    if (ask !== null) this.send(peer, ask);
  }

  private onAnswer(now: Micros, sender: number, message: MessageOf<'answer'>): void {
    const progress = this.repair.answered(now, sender, this.set, message);
    if (progress?.kind === 'ask') this.send(sender, progress.message);
    else if (progress?.kind === 'failed') this.malformed++;
    else if (progress !== null && this.end.admits(progress.vector)) this.replica.merge(progress.rows, progress.vector);
  }

  private acknowledge(k: number, vector: Vector): void {
    if (k !== this.writers.self) this.acknowledged[k] = joinVectors(this.acknowledged[k]!, vector);
  }

  protected sendDigest(to: number | 'all', { answered }: { readonly answered: boolean }): void {
    if (this.isJoining) return this.send(to, { type: 'join' });
    const { tree } = this.set;
    for (const peer of to === 'all' ? this.writers.peers : [to]) this.repair.offer(peer, tree);
    const matrix = this.salvage.asking(this.matrix);
    this.send(to, { type: 'digest', matrix, root: rootHash(tree), cut: this.end.cut, answered });
  }

  // The end of the epoch

  /** Drops the buffered rows if members are lost, because theirs must not be applied. Repair fetches the others. */
  protected onFrozen(): void {
    if (this.end.cut.lost.length > 0) this.early = new EarlyRows(this.config.maxEarlyRows);
  }

  protected finalState(): FinalState<G> {
    return { position: this.replica.position, state: encodeSealedState(this.set) };
  }

  // Timers

  protected advance(now: Micros): void {
    this.takeNext(); // a repair may have unblocked buffered rows
    if (this.early.count === 0) this.timer.gapClosed();
    if (!this.isJoining && !this.isClosed)
      for (const row of this.salvage.take(this.replica.output, this.vector)) repeatRow(this.replica, row);
    this.collect(now);
    if (this.end.frozen) this.sealIfComplete();
  }

  private runAntiEntropy(now: Micros): void {
    if (this.writers.peers.length === 0) return;
    const overdue = this.repair.pollRetry(now);
    if (overdue !== null) this.send(overdue.peer, overdue.message);
    const asked = this.timer.gapDue(now, this.prng.pick(this.writers.peers), this.prng);
    if (asked !== null) this.sendDigest(asked, { answered: false });
    this.sendPeriodicDigests(now);
  }

  /**
   * Whether writing has stopped for this epoch: the member has frozen, or a false claim used up its sequence numbers.
   */
  private get isClosed(): boolean {
    return this.end.frozen || this.vector[this.writers.self] === MAX_COUNTER;
  }

  /** Collection writes to a reserved key, whose versions a Byzantine member may have used up. */
  private get mayCollect(): boolean {
    return !this.isClosed && this.set.find(RESERVED + this.init.self)?.counter !== MAX_COUNTER;
  }

  private collect(now: Micros): void {
    if (!this.mayCollect) return;
    const { ids, active } = this.writers;
    const matrix = this.matrix.filter((_, k) => active.includes(k));
    if (this.set.isCausal) {
      const erasable = this.collector.takeErasable(now, this.set, ids, matrix, this.rank);
      for (const { key } of erasable) this.replica.write(key, 'erase', NOTHING);
      return;
    }
    const horizon = this.collector.settle(now, this.set, ids, matrix);
    if (horizon !== null) this.replica.write(RESERVED + this.init.self, 'collect', encodeHorizon(horizon));
  }

  protected protocolDeadline(): Micros {
    return Math.min(this.mayCollect ? this.collector.deadline : Infinity, this.repair.deadline);
  }

  status(): Status<G> {
    const usage = { ...this.set.counters, quotaBytes: this.config.maxStateBytes };
    const dropped = { malformed: this.malformed, forged: this.replica.authorship.dropped };
    return this.statusWith({
      ready: !this.isJoining && !this.isClosed,
      detail: { ...usage, ...this.repair.counters, ...this.early.counters, ...this.salvage.counters, ...dropped },
    });
  }

  /** The immutable tree and the last repair request, for inspection. */
  get observed(): { readonly tree: Tree } & Pick<TreeRepair, 'asked' | 'base'> {
    return { tree: this.set.tree, asked: this.repair.asked, base: this.repair.base };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter().data([this.prng.state(), this.acknowledged, this.malformed]);
    const parts = [this.replica, this.early, this.collector, this.repair, this.end, this.timer, this.targets];
    for (const part of [...parts, this.pause, this.salvage]) part.writeTo(state);
    return state.digest();
  }
}
