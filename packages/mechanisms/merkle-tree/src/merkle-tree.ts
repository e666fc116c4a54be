import {
  AntiEntropyTimer,
  covers,
  DigestTargets,
  EpochEnd,
  equalVectors,
  FrontierCut,
  joinVectors,
  Pause,
  Prng,
  raised,
  sameBytes,
  StateWriter,
  zeroVector,
  type Vector,
  type Writers,
} from '@hypersync/consensus-kit';
import type { Salvage } from '@hypersync/consensus-kit/salvage';
import {
  noEffects,
  type ConsensusMechanism,
  type DurableImage,
  type Effects,
  type Input,
  type Lane,
  type MechanismInit,
  type Micros,
  type NodeId,
  type Send,
  type Status,
} from '@hypersync/interface';
import { ticksOf } from './clock.ts';
import type { MerkleTreeConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { EarlyRows } from './early-rows.ts';
import { encodeHorizon, type KeyedSet } from './keyed-set.ts';
import { Replica } from './replica.ts';
import { serve } from './requests/serve.ts';
import { MAX_COUNTER, RESERVED, type Row } from './row.ts';
import { discardBeaten, openSalvage, repeatRow } from './salvage.ts';
import { encodeSealedState } from './state-transfer.ts';
import { rootHash, type Tree } from './search-tree.ts';
import { rowsIn, equivocationsIn, withoutThirdPartyClaims, signaturesToVerify, type Delivery } from './signed-rows.ts';
import { batches } from './step-batch.ts';
import { TombstoneCollector } from './tombstones.ts';
import { TreeRepair } from './repair/tree-repair.ts';
import { decodeMessage, encodeMessage, type Message, type MessageOf } from './wire.ts';

type G = 'convergent';
type InputOf<T extends Input<G>['t']> = Extract<Input<G>, { t: T }>;

const MICROS_PER_MS = 1_000;
const NOTHING = new Uint8Array(0);
const JOINING = 'This member is still fetching the state from another. Try again, or use another member.';

/** One member. Broadcasts writes immediately and repairs losses by comparing Merkle search trees. */
export class MerkleTree implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  readonly #init: MechanismInit;
  readonly #replica: Replica;
  readonly #writers: Writers;
  readonly #self: number;
  readonly #peers: readonly number[];
  readonly #config: MerkleTreeConfig;
  readonly #set: KeyedSet;
  readonly #end: EpochEnd<G>;
  readonly #salvage: Salvage<Row>;
  #prng: Prng;
  #early: EarlyRows;
  #collector: TombstoneCollector;
  #repair: TreeRepair;
  #timer: AntiEntropyTimer;
  #targets: DigestTargets;
  /** The latest durable vector that each other writer has reported in this epoch. */
  #acknowledged: Vector[];
  #pause = new Pause<G>();
  #malformed = 0;

  private constructor(init: MechanismInit, replica: Replica, end: EpochEnd<G>, salvage: Salvage<Row>) {
    const { writers, config, set } = replica;
    this.#init = init;
    this.#replica = replica;
    this.#writers = writers;
    this.#self = writers.self;
    this.#peers = writers.peers;
    this.#config = config;
    this.#set = set;
    this.#end = end;
    this.#salvage = salvage;
    this.#prng = new Prng(init.seed);
    this.#early = new EarlyRows(config.maxEarlyRows);
    this.#repair = new TreeRepair({
      ...config,
      // Each writer may have filled its own state before they merged.
      maxTransferBytes: config.maxTransferBytes * writers.count,
      retryInterval: config.antiEntropyIntervalMs * MICROS_PER_MS,
    });
    this.#collector = new TombstoneCollector(config.collectIntervalMs * MICROS_PER_MS * (1 + this.#rank));
    this.#timer = new AntiEntropyTimer(init.now, config);
    this.#targets = new DigestTargets(writers.peers);
    this.#acknowledged = writers.ids.map(() => zeroVector(writers.count));
  }

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another lineage.
   */
  static create(init: MechanismInit, durable: DurableImage): MerkleTree {
    const replica = new Replica(init);
    const { nodes, self, count, retired } = replica.writers;
    const { image, salvage } = openSalvage(durable, replica.writers);
    const cut = replica.restore(image) ?? new FrontierCut(count);
    return new MerkleTree(init, replica, new EpochEnd(init.epoch, nodes, self, cut, retired), salvage);
  }

  get #rank(): number {
    return this.#writers.active.indexOf(this.#self);
  }

  /** The matrix clock: row k is the latest known vector of writer k. */
  get #matrix(): readonly Vector[] {
    return this.#acknowledged.with(this.#self, this.#set.vector);
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    const replica = this.#replica;
    replica.continueMerge();
    if (replica.isMerging) {
      this.#pause.hold(now, inputs);
      return noEffects();
    }
    replica.enterEpoch();
    for (const input of this.#pause.release(inputs)) {
      if (replica.isMerging) this.#pause.hold(now, [input]);
      else this.#handle(now, input);
    }
    if (replica.isMerging) this.#pause.hold(now);
    else this.#settle(now);
    discardBeaten(this.#salvage, replica);
    const written = replica.flush();
    if (this.#config.signs) for (const row of written) this.#repair.sign(row);
    // A row of this node's previous writer that was signed just now reaches the peers through repair.
    const own = written.filter(({ author }) => author === this.#writers.ids[this.#self]);
    for (const rows of batches(own, this.#config.maxPartBytes)) this.#send('all', { type: 'write', rows });
    // A digest that overtook the writes that it counts would start a needless repair.
    this.#runAntiEntropy(now);
    return replica.output.take(replica.position);
  }

  #handle(now: Micros, input: Input<G>): void {
    const { output, authorship } = this.#replica;
    switch (input.t) {
      case 'message':
        return this.#message(now, input.from, input.bytes);
      case 'propose':
      case 'read':
      case 'request':
      case 'stop':
        output.open(input.ticket);
        if (this.#replica.isJoining) return output.reject(input.ticket, 'no-quorum', JOINING);
        return input.t === 'stop' ? this.#stop(input) : serve(this.#replica, input, this.#isClosed);
      case 'durable':
        return output.durable(input.token);
      case 'signed':
        return this.#replica.spread(authorship.signed(input.token, input.signature));
      case 'verified': {
        const examined = authorship.verified(input.token, input.valid);
        if (examined === null) return;
        return this.#verified(now, this.#writers.indexOf(examined.from), examined.message, examined.isGenuine);
      }
      case 'clock':
        this.#replica.wall = ticksOf(input.earliest, input.latest);
        return;
      case 'time': // timers run at the end of the step; the inputs below are not used
      case 'transfer':
      case 'reconfigure':
      case 'suspicion':
      case 'compact':
    }
  }

  #message(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const sender = this.#writers.indexOf(from);
    const message = decodeMessage(bytes, this.#init.epoch, this.#writers.ids);
    if (sender < 0 || sender === this.#self || message === null || !this.#isAllowed(message)) {
      this.#malformed++;
      return;
    }
    this.#targets.heard(sender);
    if (this.#replica.isJoining && (message.type === 'write' || message.type === 'join')) return;
    switch (message.type) {
      case 'join':
        return this.#sendDigest(sender, true);
      case 'write':
      case 'answer': {
        const statementsIn = (delivery: Delivery) => signaturesToVerify(delivery, this.#set, this.#writers);
        const isGenuine = this.#replica.authorship.admit(
          this.#replica.output,
          from,
          message,
          bytes.length,
          statementsIn,
        );
        return isGenuine === null ? undefined : this.#verified(now, sender, message, isGenuine);
      }
      case 'digest':
        return this.#digest(
          now,
          sender,
          this.#config.signs ? withoutThirdPartyClaims(message, sender, this.#self) : message,
        );
      case 'ask':
        return this.#send(from, this.#repair.answer(sender, message), 'bulk');
      case 'gone':
        return this.#repair.gone(sender, message.root);
    }
  }

  /** Whether the message and its rows exist at the cluster's feature version. */
  #isAllowed(message: Message): boolean {
    const { isCausal } = this.#set;
    if (message.type !== 'write' && message.type !== 'answer') return isCausal || message.type !== 'join';
    const kinds = ['value', 'tombstone', !isCausal ? 'collect' : message.type === 'write' ? 'erase' : 'shadow'];
    return rowsIn(message).every(({ kind, replaces }) => kinds.includes(kind) && (isCausal || replaces === undefined));
  }

  /** Handles rows after signature verification. An answer with a forged row aborts the repair. */
  #verified(now: Micros, sender: number, message: Delivery, isGenuine: boolean): void {
    for (const evidence of isGenuine ? equivocationsIn(message, this.#set, this.#writers) : [])
      this.#replica.output.evidence(evidence);
    if (!isGenuine && message.type === 'answer') this.#repair.gone(sender, message.root);
    else if (message.type === 'answer') this.#answered(now, sender, message);
    else if (isGenuine) this.#written(now, sender, message.rows);
  }

  #written(now: Micros, sender: number, rows: readonly Row[]): void {
    const author = this.#writers.ids[sender];
    for (const row of rows) {
      if (row.author !== author) {
        this.#malformed++; // only the author broadcasts a row; other members serve it through repair
        continue;
      }
      this.#acknowledge(sender, raised(zeroVector(this.#writers.count), sender, row.sequence));
      // Ignore rows beyond the end-of-epoch cut, which no correct member sends.
      if (row.sequence <= this.#end.limits[sender]! && !this.#set.includes(row)) this.#takeNext(row);
    }
    if (this.#early.count > 0) this.#timer.gapSeen(now, sender);
  }

  /** Applies a row and any buffered rows that it unblocks, or buffers it if it is out of order. */
  #takeNext(row = this.#early.takeNext(this.#set)): void {
    if (row !== null && !this.#set.isNext(row)) return this.#early.hold(row);
    for (let next = row; next !== null; next = this.#early.takeNext(this.#set)) {
      this.#replica.apply(next);
    }
  }

  #digest(now: Micros, sender: number, { matrix, root, cut, answered }: MessageOf<'digest'>): void {
    for (const [k, row] of matrix.entries()) this.#acknowledge(k, row);
    const theirs = matrix[sender]!;
    this.#salvage.noteReport(sender, theirs);
    if (this.#replica.isJoining) return this.#catchUp(now, sender, root, theirs);
    if (this.#end.learn(sender, cut, this.#set.vector)) this.#freeze();
    if (!covers(this.#set.vector, theirs)) this.#catchUp(now, sender, root, theirs);
    // Reply even when up to date if the sender does not know that yet. This is how tombstones become stable.
    const isPeerStale = !equalVectors(matrix[this.#self]!, this.#set.vector) || this.#end.cut.isAheadOf(cut);
    if (!answered && (isPeerStale || !covers(theirs, this.#set.vector))) this.#sendDigest(sender, true);
  }

  /** Adopts the peer's vector if the roots are equal, and otherwise starts a repair from the peer's tree. */
  #catchUp(now: Micros, peer: number, root: Uint8Array, vector: Vector): void {
    const [own, claimed] = [this.#set.vector[this.#self]!, vector[this.#self]!];
    if (!this.#end.admits(vector) || (this.#end.frozen && claimed > own)) return;
    // A peer that overcounts this member's writes would ignore the next ones, so skip those sequence numbers.
    // A causal set must fetch those writes first, or it would take them for deleted.
    if (claimed > own && !this.#set.isCausal)
      this.#replica.merge(new Map(), raised(this.#set.vector, this.#self, claimed));
    if (sameBytes(root, rootHash(this.#set.tree))) return this.#replica.merge(new Map(), vector);
    const ask = this.#repair.begin(now, peer, root, vector);
    if (ask !== null) this.#send(this.#writers.nodes[peer]!, ask);
  }

  #answered(now: Micros, sender: number, message: MessageOf<'answer'>): void {
    const progress = this.#repair.answered(now, sender, this.#set, message);
    if (progress?.kind === 'ask') this.#send(this.#writers.nodes[sender]!, progress.message);
    else if (progress?.kind === 'failed') this.#malformed++;
    else if (progress !== null && this.#end.admits(progress.vector))
      this.#replica.merge(progress.rows, progress.vector);
  }

  #acknowledge(k: number, vector: Vector): void {
    if (k !== this.#self) this.#acknowledged[k] = joinVectors(this.#acknowledged[k]!, vector);
  }

  #sendDigest(to: number | 'all', answered: boolean): void {
    const recipient = to === 'all' ? to : this.#writers.nodes[to]!;
    if (this.#replica.isJoining) return this.#send(recipient, { type: 'join' });
    for (const peer of to === 'all' ? this.#peers : [to]) this.#repair.offer(peer, this.#set.tree);
    const root = rootHash(this.#set.tree);
    const digest = {
      type: 'digest',
      matrix: this.#salvage.asking(this.#matrix),
      root,
      cut: this.#end.cut,
      answered,
    } as const;
    this.#send(recipient, digest);
  }

  #send(to: Send['to'], message: Message, lane: Lane = 'control'): void {
    if (this.#peers.length > 0) this.#replica.output.send(to, encodeMessage(this.#init.epoch, message), lane);
  }

  #stop(input: InputOf<'stop'>): void {
    if (!this.#end.stop(this.#replica.output, input, this.#set.vector)) return;
    this.#freeze();
    this.#sendDigest('all', false);
  }

  /**
   * Persists the cut. If members are declared lost, the out-of-order buffer is emptied: their buffered rows must not be
   * applied, and repair fetches those of the others.
   */
  #freeze(): void {
    this.#replica.disk.cut(this.#end.cut);
    if (this.#end.cut.lost.length > 0) this.#early = new EarlyRows(this.#config.maxEarlyRows);
  }

  #settle(now: Micros): void {
    this.#takeNext(); // a repair may have unblocked buffered rows
    if (this.#early.count === 0) this.#timer.gapClosed();
    if (!this.#replica.isJoining && !this.#isClosed)
      for (const row of this.#salvage.take(this.#replica.output, this.#set.vector)) repeatRow(this.#replica, row);
    this.#collect(now);
    const final = () => ({ position: this.#replica.position, state: encodeSealedState(this.#set) });
    if (this.#end.frozen && this.#end.settle(this.#replica.output, this.#set.vector, final))
      this.#replica.disk.cut(this.#end.cut);
  }

  #runAntiEntropy(now: Micros): void {
    if (this.#peers.length === 0) return;
    const overdue = this.#repair.pollRetry(now);
    if (overdue !== null) this.#send(this.#writers.nodes[overdue.peer]!, overdue.message);
    const asked = this.#timer.gapDue(now, this.#prng.pick(this.#peers), this.#prng);
    if (asked !== null) this.#sendDigest(asked, false);
    const isUpToDate = (k: number): boolean => equalVectors(this.#acknowledged[k]!, this.#set.vector);
    const needsAll = this.#replica.isJoining || (this.#end.frozen && !this.#end.sealed);
    const lagging = needsAll ? this.#peers : this.#peers.filter((k) => !isUpToDate(k));
    const { awaited } = this.#salvage;
    if (!this.#timer.digestDue(now, lagging.length + awaited.length > 0, this.#prng)) return;
    for (const peer of awaited) this.#sendDigest(peer, false);
    for (const peer of this.#targets.takeRound(lagging, this.#prng)) this.#sendDigest(peer, false);
  }

  /**
   * Whether writing has stopped for this epoch: the member has frozen, or a false claim used up its sequence numbers.
   */
  get #isClosed(): boolean {
    return this.#end.frozen || this.#set.vector[this.#self] === MAX_COUNTER;
  }

  /** Collection writes to a reserved key, whose versions a Byzantine member may have used up. */
  get #mayCollect(): boolean {
    return !this.#isClosed && this.#set.find(RESERVED + this.#init.self)?.counter !== MAX_COUNTER;
  }

  #collect(now: Micros): void {
    if (!this.#mayCollect) return;
    const { ids, active } = this.#writers;
    const matrix = this.#matrix.filter((_, k) => active.includes(k));
    if (this.#set.isCausal) {
      const erasable = this.#collector.takeErasable(now, this.#set, ids, matrix, this.#rank);
      for (const { key } of erasable) this.#replica.write(key, 'erase', NOTHING);
      return;
    }
    const horizon = this.#collector.settle(now, this.#set, ids, matrix);
    if (horizon !== null) this.#replica.write(RESERVED + this.#init.self, 'collect', encodeHorizon(horizon));
  }

  nextDeadline(): Micros | null {
    if (this.#replica.isMerging) return this.#pause.deadline;
    const collect = this.#mayCollect ? this.#collector.deadline : Number.POSITIVE_INFINITY;
    const others = this.#peers.length > 0 ? this.#timer.deadline : Number.POSITIVE_INFINITY;
    const next = Math.min(collect, others, this.#repair.deadline);
    return next === Number.POSITIVE_INFINITY ? null : next;
  }

  status(): Status<G> {
    const usage = { ...this.#set.counters, quotaBytes: this.#config.maxStateBytes };
    const dropped = { malformed: this.#malformed, forged: this.#replica.authorship.dropped };
    const role = this.#end.sealed ? 'sealed' : this.#end.frozen ? 'frozen' : 'replica';
    return {
      role: this.#replica.isJoining ? 'joining' : role,
      leader: null,
      term: 0,
      position: this.#replica.output.position,
      ready: !this.#replica.isJoining && !this.#isClosed,
      detail: { ...usage, ...this.#repair.counters, ...this.#early.counters, ...this.#salvage.counters, ...dropped },
    };
  }

  /** The immutable tree and the last repair request, for inspection. */
  get observed(): { readonly tree: Tree } & Pick<TreeRepair, 'asked' | 'base'> {
    return { tree: this.#set.tree, asked: this.#repair.asked, base: this.#repair.base };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter().data([this.#prng.state(), this.#acknowledged, this.#malformed]);
    const parts = [this.#replica, this.#early, this.#collector, this.#repair, this.#end, this.#timer, this.#targets];
    for (const part of [...parts, this.#pause, this.#salvage]) part.writeTo(state);
    return state.digest();
  }

  clone(): MerkleTree {
    const copy = new MerkleTree(this.#init, this.#replica.clone(), this.#end.clone(), this.#salvage.clone());
    copy.#prng = this.#prng.clone();
    copy.#early = this.#early.clone();
    copy.#collector = this.#collector.clone();
    copy.#repair = this.#repair.clone();
    copy.#timer = this.#timer.clone();
    copy.#targets = this.#targets.clone();
    copy.#acknowledged = [...this.#acknowledged];
    copy.#pause = this.#pause.clone();
    copy.#malformed = this.#malformed;
    return copy;
  }
}
