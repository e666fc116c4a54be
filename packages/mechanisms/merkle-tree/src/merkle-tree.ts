import { AntiEntropyTimer, Authorship, EpochEnd, FrontierCut, type Authored } from '@hypersync/consensus-kit';
import { invariant, Prng, sameBytes, SessionTable, StableOutput } from '@hypersync/consensus-kit';
import { encodeReceipt, StateWriter, type Vector } from '@hypersync/consensus-kit';
import { covers, equalVectors, joinVectors, raised, zeroVector } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  Lane,
  MechanismInit,
  Micros,
  NodeId,
  Position,
  Send,
  Status,
} from '@hypersync/interface';
import { rejectionOf } from './admission.ts';
import { readConfig, type MerkleTreeConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { EarlyRows } from './early-rows.ts';
import { readImage } from './image.ts';
import { ImageWriter } from './image-writer.ts';
import { encodeHorizon, KeyedSet } from './keyed-set.ts';
import { Positions } from './positions.ts';
import { MAX_COUNTER, RESERVED, statementOf, writeRow, type Row } from './row.ts';
import { encodeSealedState } from './state-transfer.ts';
import { rootHash, type Tree } from './search-tree.ts';
import {
  isServable,
  equivocationsIn,
  withoutThirdPartyClaims,
  signaturesToVerify,
  type Delivery,
} from './signed-rows.ts';
import { batches, decisionsOf, StepBatch, type Origin } from './step-batch.ts';
import { TombstoneCollector } from './tombstones.ts';
import { TreeRepair } from './repair/tree-repair.ts';
import { decodeMessage, encodeMessage, type Message, type MessageOf } from './wire.ts';

type G = 'convergent';
type InputOf<T extends Input<G>['t']> = Extract<Input<G>, { t: T }>;

const MICROS_PER_MS = 1_000;
const NOTHING = new Uint8Array(0);
const NO_SESSION: Origin = { session: 0, sequence: 0 };

/** One replica. Broadcasts writes immediately and repairs losses by comparing Merkle search trees. */
export class MerkleTree implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  readonly #init: MechanismInit;
  readonly #members: readonly NodeId[];
  readonly #self: number;
  readonly #peers: readonly number[];
  readonly #config: MerkleTreeConfig;
  #prng: Prng;
  #output: StableOutput<G>;
  #set: KeyedSet;
  #early: EarlyRows;
  #collector: TombstoneCollector;
  #repair: TreeRepair;
  #sessions = new SessionTable();
  readonly #batch = new StepBatch();
  #authorship: Authorship<Row, Delivery>;
  #end: EpochEnd<G>;
  #timer: AntiEntropyTimer;
  /** Matrix clock: row k is the latest known durable vector of member k. Row `self` equals the set's vector. */
  #matrix: Vector[];
  #fresh = true;
  #malformed = 0;
  readonly #positions: Positions;

  private constructor(init: MechanismInit) {
    this.#init = init;
    this.#members = init.members.map((member) => member.id);
    const count = this.#members.length;
    this.#self = this.#members.indexOf(init.self);
    this.#positions = new Positions(init.epoch, this.#members);
    this.#peers = this.#members.map((_, i) => i).filter((i) => i !== this.#self);
    this.#config = readConfig(init.config);
    this.#prng = new Prng(init.seed);
    this.#set = new KeyedSet(this.#members);
    this.#early = new EarlyRows(this.#config.maxEarlyRows);
    this.#repair = new TreeRepair({
      ...this.#config,
      retryInterval: this.#config.antiEntropyIntervalMs * MICROS_PER_MS,
    });
    this.#authorship = new Authorship({ ...init, ...this.#config, members: this.#members, domain: 'hypersync rows' });
    this.#collector = new TombstoneCollector(this.#config.collectIntervalMs * MICROS_PER_MS * (1 + this.#self));
    this.#end = new EpochEnd(init.epoch, this.#members, this.#self, new FrontierCut(count));
    this.#timer = new AntiEntropyTimer(init.now, this.#config);
    this.#matrix = Array.from({ length: count }, () => zeroVector(count));
    this.#output = new StableOutput(this.#position());
  }

  /**
   * Creates a replica from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another epoch or membership.
   */
  static create(init: MechanismInit, durable: DurableImage): MerkleTree {
    const node = new MerkleTree(init);
    const restored = readImage(durable, init.epoch, node.#members);
    if (restored === null) return node;
    node.#fresh = false;
    node.#set.restore(restored.rows, restored.vector, restored.clock);
    node.#matrix[node.#self] = restored.vector;
    node.#sessions = restored.sessions;
    node.#end = new EpochEnd(init.epoch, node.#members, node.#self, restored.cut);
    node.#output = new StableOutput(node.#position());
    for (const row of restored.rows) if (!isServable(row)) node.#authorship.make(node.#output, row, statementOf);
    return node;
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    if (this.#fresh) this.#disk.begin(this.#init.epoch, this.#members, this.#set);
    this.#fresh = false;
    for (const input of inputs) this.#handle(now, input);
    this.#settle(now);
    this.#flush();
    return this.#output.take(this.#position());
  }

  get #disk(): ImageWriter {
    return new ImageWriter(this.#output);
  }

  #handle(now: Micros, input: Input<G>): void {
    switch (input.t) {
      case 'message':
        return this.#message(now, input.from, input.bytes);
      case 'propose':
        this.#output.open(input.ticket);
        return this.#propose(input);
      case 'read':
        this.#output.open(input.ticket);
        return this.#read(input);
      case 'stop':
        this.#output.open(input.ticket);
        return this.#stop(input);
      case 'durable':
        return this.#output.durable(input.token);
      case 'signed':
        return this.#spread(this.#authorship.signed(input.token, input.signature));
      case 'verified': {
        const examined = this.#authorship.verified(input.token, input.valid);
        if (examined === null) return;
        return this.#verified(now, this.#members.indexOf(examined.from), examined.message, examined.isGenuine);
      }
      case 'time': // timers run at the end of the step; the inputs below are not used
      case 'transfer':
      case 'reconfigure':
      case 'suspicion':
      case 'clock':
      case 'compact':
    }
  }

  #propose({ ticket, op, session, sequence }: InputOf<'propose'>): void {
    if (op.kind !== 'put' && op.kind !== 'delete') return this.#output.reject(ticket, 'unsupported');
    if (this.#batch.hasWritten({ session, sequence })) return this.#batch.wrote({ ticket, session, sequence });
    const earlier = this.#sessions.find(session, sequence);
    if (earlier === 'forgotten') return this.#output.resolve(ticket, { kind: 'unknown' });
    if (earlier !== 'new')
      return this.#output.resolve(ticket, { kind: 'committed', position: this.#positions.fromReceipt(earlier) });
    const refused = rejectionOf(op, this.#isClosed, this.#set, this.#config.maxStateBytes);
    if (refused !== null) return this.#output.reject(ticket, refused);
    const [kind, value] = op.kind === 'put' ? (['value', op.value] as const) : (['tombstone', NOTHING] as const);
    this.#write(this.#set.next(this.#self, op.key, kind, value), { session, sequence });
    this.#batch.wrote({ ticket, session, sequence });
  }

  #write(row: Row, origin: Origin): void {
    invariant(!this.#end.frozen, 'a frozen member writes nothing', { sequence: row.sequence });
    this.#take([row], this.#set.vectorAfter(row), origin);
    this.#spread(this.#authorship.make(this.#output, row, statementOf));
  }

  /** Queues local rows that are ready to send. Stores each signature, so that the row can be served later. */
  #spread(made: readonly Authored<Row>[]): void {
    for (const { item, signature } of made) {
      const row = signature.length === 0 ? item : { ...item, signature };
      if (row !== item && this.#set.sign(row)) this.#disk.row(row);
      this.#batch.spread(row);
    }
  }

  #read({ ticket, level, key }: InputOf<'read'>): void {
    if (!this.descriptor.reads.includes(level)) return this.#output.reject(ticket, 'unsupported');
    const row = this.#set.find(key);
    const values = row?.kind === 'value' ? [row.value] : [];
    this.#output.resolve(ticket, { kind: 'values', position: this.#position(), values });
  }

  #position(): Position<G> {
    return this.#positions.of(this.#set);
  }

  /** Merges and persists rows. `StableOutput` holds back all later effects until the write is durable. */
  #take(rows: Iterable<Row>, vector: Vector, origin: Origin = NO_SESSION): void {
    const change = this.#set.join(rows, vector);
    this.#matrix[this.#self] = this.#set.vector;
    this.#disk.change(change, this.#set);
    for (const row of change.written) if (row.kind !== 'collect') this.#batch.changed(row, origin);
  }

  /** Emits the decisions, replies and broadcasts of this step, all with one position. */
  #flush(): void {
    if (this.#batch.isEmpty) return;
    const { changes, writes, rows } = this.#batch.take();
    const position = this.#position();
    for (const decision of decisionsOf(changes, this.#set.tree, position)) this.#output.deliver(decision);
    const receipt = encodeReceipt(this.#set.vector, position.root);
    for (const { ticket, session, sequence } of writes) {
      if (session !== 0) this.#disk.session(this.#sessions, session, sequence, receipt);
      this.#output.resolve(ticket, { kind: 'committed', position });
    }
    for (const batch of batches(rows, this.#config.maxPartBytes)) this.#send('all', { type: 'write', rows: batch });
  }

  #message(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const sender = this.#members.indexOf(from);
    const message = decodeMessage(bytes, this.#init.epoch, this.#members);
    if (sender < 0 || sender === this.#self || message === null) {
      this.#malformed++;
      return;
    }
    switch (message.type) {
      case 'write':
      case 'answer': {
        const statementsIn = (delivery: Delivery) => signaturesToVerify(delivery, this.#set);
        const isGenuine = this.#authorship.admit(this.#output, from, message, bytes.length, statementsIn);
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

  /** Handles rows after signature verification. An answer with a forged row aborts the repair. */
  #verified(now: Micros, sender: number, message: Delivery, isGenuine: boolean): void {
    for (const evidence of isGenuine ? equivocationsIn(message, this.#set) : []) this.#output.evidence(evidence);
    if (!isGenuine && message.type === 'answer') this.#repair.gone(sender, message.root);
    else if (message.type === 'answer') this.#answered(now, sender, message);
    else if (isGenuine) this.#written(now, sender, message.rows);
  }

  #written(now: Micros, sender: number, rows: readonly Row[]): void {
    const author = this.#members[sender];
    for (const row of rows) {
      if (row.author !== author) {
        this.#malformed++; // only the author broadcasts a row; other members serve it through repair
        continue;
      }
      this.#acknowledge(sender, raised(zeroVector(this.#members.length), sender, row.sequence));
      // Ignore rows beyond the end-of-epoch cut, which no correct member sends.
      if (row.sequence <= this.#end.limits[sender]! && !this.#set.includes(row)) this.#takeNext(row);
    }
    if (this.#early.count > 0) this.#timer.gapSeen(now, sender);
  }

  /** Applies a row and any buffered rows that it unblocks, or buffers it if it is out of order. */
  #takeNext(row = this.#early.takeNext(this.#set)): void {
    if (row !== null && !this.#set.isNext(row)) return this.#early.hold(row);
    for (let next = row; next !== null; next = this.#early.takeNext(this.#set)) {
      this.#take([next], this.#set.vectorAfter(next));
    }
  }

  #digest(now: Micros, sender: number, { matrix, root, cut, answered }: MessageOf<'digest'>): void {
    for (const [k, row] of matrix.entries()) this.#acknowledge(k, row);
    if (this.#end.learn(sender, cut, this.#set.vector)) this.#freeze();
    const theirs = matrix[sender]!;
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
    if (claimed > own) this.#take([], raised(this.#set.vector, this.#self, claimed));
    if (sameBytes(root, rootHash(this.#set.tree))) return this.#take([], vector);
    const ask = this.#repair.begin(now, peer, root, vector);
    if (ask !== null) this.#send(this.#members[peer]!, ask);
  }

  #answered(now: Micros, sender: number, message: MessageOf<'answer'>): void {
    const progress = this.#repair.answered(now, sender, this.#set, message);
    if (progress?.kind === 'ask') this.#send(this.#members[sender]!, progress.message);
    else if (progress?.kind === 'failed') this.#malformed++;
    else if (progress !== null && this.#end.admits(progress.vector)) this.#take(progress.rows, progress.vector);
  }

  #acknowledge(k: number, vector: Vector): void {
    if (k !== this.#self) this.#matrix[k] = joinVectors(this.#matrix[k]!, vector);
  }

  #sendDigest(to: number | 'all', answered: boolean): void {
    for (const peer of to === 'all' ? this.#peers : [to]) this.#repair.offer(peer, this.#set.tree);
    const root = rootHash(this.#set.tree);
    const digest = { type: 'digest', matrix: this.#matrix, root, cut: this.#end.cut, answered } as const;
    this.#send(to === 'all' ? 'all' : this.#members[to]!, digest);
  }

  #send(to: Send['to'], message: Message, lane: Lane = 'control'): void {
    if (this.#members.length > 1) this.#output.send(to, encodeMessage(this.#init.epoch, message), lane);
  }

  #stop(input: InputOf<'stop'>): void {
    if (!this.#end.stop(this.#output, input, this.#set.vector)) return;
    this.#freeze();
    this.#sendDigest('all', false);
  }

  /**
   * Persists the cut. If members are declared lost, the out-of-order buffer is emptied: their buffered rows must not be
   * applied, and repair fetches those of the others.
   */
  #freeze(): void {
    this.#disk.cut(this.#end.cut);
    if (this.#end.cut.lost.length > 0) this.#early = new EarlyRows(this.#config.maxEarlyRows);
  }

  #settle(now: Micros): void {
    this.#takeNext(); // a repair may have unblocked buffered rows
    if (this.#early.count === 0) this.#timer.gapClosed();
    this.#collect(now);
    const final = () => ({ position: this.#position(), state: encodeSealedState(this.#set) });
    if (this.#end.settle(this.#output, this.#set.vector, final)) this.#disk.cut(this.#end.cut);
    if (this.#peers.length === 0) return;
    const overdue = this.#repair.pollRetry(now);
    if (overdue !== null) this.#send(this.#members[overdue.peer]!, overdue.message);
    const asked = this.#timer.gapDue(now, this.#prng.pick(this.#peers), this.#prng);
    if (asked !== null) this.#sendDigest(asked, false);
    const isUpToDate = (k: number): boolean => equalVectors(this.#matrix[k]!, this.#set.vector);
    const lagging = this.#end.frozen && !this.#end.sealed ? this.#peers : this.#peers.filter((k) => !isUpToDate(k));
    if (this.#timer.digestDue(now, lagging.length > 0, this.#prng)) {
      this.#sendDigest(this.#prng.pick(lagging.length > 0 ? lagging : this.#peers), false);
    }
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
    const horizon = this.#collector.settle(now, this.#set, this.#members, this.#matrix);
    if (horizon === null) return;
    this.#write(this.#set.next(this.#self, RESERVED + this.#init.self, 'collect', encodeHorizon(horizon)), NO_SESSION);
  }

  nextDeadline(): Micros | null {
    const collect = this.#mayCollect ? this.#collector.deadline : Number.POSITIVE_INFINITY;
    const others = this.#members.length > 1 ? this.#timer.deadline : Number.POSITIVE_INFINITY;
    const next = Math.min(collect, others, this.#repair.deadline);
    return next === Number.POSITIVE_INFINITY ? null : next;
  }

  status(): Status<G> {
    const usage = { ...this.#set.counters, quotaBytes: this.#config.maxStateBytes };
    const dropped = { malformed: this.#malformed, forged: this.#authorship.dropped };
    return {
      role: this.#end.sealed ? 'sealed' : this.#end.frozen ? 'frozen' : 'replica',
      leader: null,
      term: 0,
      position: this.#output.position,
      ready: !this.#end.frozen,
      detail: { ...usage, ...this.#repair.counters, ...this.#early.counters, ...dropped },
    };
  }

  /** The immutable tree and the last repair request, for inspection. */
  get observed(): { readonly tree: Tree; readonly asked: TreeRepair['asked'] } {
    return { tree: this.#set.tree, asked: this.#repair.asked };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter().list([...this.#set.rows()], writeRow);
    state.data([this.#set.vector, this.#set.clock, this.#set.horizon, this.#prng.state(), this.#matrix, this.#fresh]);
    const parts = [this.#output, this.#early, this.#collector, this.#repair, this.#sessions, this.#end, this.#timer];
    for (const part of [...parts, this.#authorship]) part.writeTo(state);
    return state.varint(this.#malformed).digest();
  }

  clone(): MerkleTree {
    const copy = new MerkleTree(this.#init);
    copy.#prng = this.#prng.clone();
    copy.#output = this.#output.clone();
    copy.#set = this.#set.clone();
    copy.#early = this.#early.clone();
    copy.#collector = this.#collector.clone();
    copy.#repair = this.#repair.clone();
    copy.#sessions = this.#sessions.clone();
    copy.#end = this.#end.clone();
    copy.#timer = this.#timer.clone();
    copy.#authorship = this.#authorship.clone();
    copy.#matrix = [...this.#matrix];
    [copy.#fresh, copy.#malformed] = [this.#fresh, this.#malformed];
    return copy;
  }
}
