import { AntiEntropyTimer, EpochEnd, FrontierCut, Prng, StateWriter, Writers } from '@hypersync/consensus-kit';
import { Salvage } from '@hypersync/consensus-kit/salvage';
import { covers, equalVectors, invariant, type Vector } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  Lane,
  MechanismInit,
  Micros,
  NodeId,
  Send,
  Status,
} from '@hypersync/interface';
import { hasFeature, readConfig, transferLimit, type CrdtConfig } from './config.ts';
import { authorOf, batchesOf, decodeDelta, encodeDelta, type Delta } from './delta.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { EarlyDeltas } from './replication/early-deltas.ts';
import { readImage } from './storage/image.ts';
import { readSalvagedEdits, type SalvagedEdit } from './storage/salvage.ts';
import { valuesOf } from './objects.ts';
import { Replica } from './replica.ts';
import { Peers } from './replication/peers.ts';
import { RequestQueue, type Availability } from './requests/queue.ts';
import { encodeSealedState } from './state-transfer.ts';
import { Transfers } from './replication/transfer.ts';
import type { CrdtValue } from './value.ts';
import { decodeMessage, encodeMessage, type Message } from './replication/wire.ts';

type G = 'convergent';
type Digest = Extract<Message, { type: 'digest' }>;
type Stop = Extract<Input<G>, { t: 'stop' }>;

const MICROS_PER_MS = 1_000;
/** Anti-entropy intervals for which a lagging peer may ignore digests before it counts as absent. */
const ABSENT_AFTER = 20;

/** One replica: algorithm 2 of Almeida, Shoker, Baquero 2018, with version vectors in place of sequence numbers. */
export class Crdt implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  readonly #init: MechanismInit;
  readonly #writers: Writers;
  readonly #self: number;
  readonly #config: CrdtConfig;
  readonly #salvage: Salvage<SalvagedEdit>;
  #prng: Prng;
  #replica: Replica;
  #peers: Peers;
  #requests = new RequestQueue();
  #early: EarlyDeltas;
  #transfers: Transfers;
  #end: EpochEnd<G>;
  #timer: AntiEntropyTimer;
  /** Whether the storage has yet to be marked with this epoch. */
  #fresh = true;
  /** Whether this member has entered a lineage with empty storage, and has not received the state yet. */
  #isFetching: boolean;
  /** Status counters: malformed and forged messages received, and full states and parts sent. */
  #counts = { malformed: 0, forged: 0, wholes: 0, parts: 0 };

  private constructor(init: MechanismInit, writers: Writers, salvage: Salvage<SalvagedEdit>) {
    this.#init = init;
    this.#writers = writers;
    this.#salvage = salvage;
    this.#self = this.#writers.self;
    this.#config = readConfig(init.config);
    this.#prng = new Prng(init.seed);
    this.#replica = new Replica(init, this.#writers, this.#config);
    this.#early = new EarlyDeltas(this.#config.maxEarlyDeltas);
    const { maxPartBytes: partBytes, antiEntropyIntervalMs } = this.#config;
    const retryInterval = antiEntropyIntervalMs * MICROS_PER_MS;
    const maxBytes = transferLimit(this.#config, this.#writers.count);
    this.#peers = new Peers(this.#writers, hasFeature(init, 'absentMembers') ? ABSENT_AFTER * retryInterval : Infinity);
    this.#transfers = new Transfers({ partBytes, maxBytes, retryInterval, firstId: init.seed });
    this.#end = this.#epochEnd(new FrontierCut(this.#writers.count));
    this.#timer = new AntiEntropyTimer(init.now, this.#config);
    this.#isFetching = this.#writers.isContinued;
  }

  #epochEnd(cut: FrontierCut): EpochEnd<G> {
    return new EpochEnd(this.#init.epoch, this.#writers.nodes, this.#self, cut, this.#writers.retired);
  }

  /**
   * Creates a replica from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another lineage.
   */
  static create(init: MechanismInit, durable: DurableImage): Crdt {
    const writers = new Writers(init);
    const { image, salvage } = Salvage.open(durable, writers, (changes, former) =>
      readSalvagedEdits(changes, former, writers.count),
    );
    const node = new Crdt(init, writers, salvage);
    const restored = readImage(image, init.epoch, writers);
    if (restored === null) return node;
    node.#fresh = restored.epoch < init.epoch;
    node.#isFetching = restored.isFetching;
    node.#replica.restore(restored);
    node.#peers.fences = restored.fences;
    node.#end = node.#epochEnd(restored.cut);
    return node;
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    const { disk, output } = this.#replica;
    const { fences } = this.#peers;
    if (this.#fresh) disk.begin(this.#init.epoch, this.#writers, this.#vector);
    if (this.#fresh && this.#isFetching) disk.fetching(true);
    this.#fresh = false;
    for (const input of inputs) this.#handle(now, input);
    if (this.#availability === 'open')
      for (const repeat of this.#salvage.take(output, this.#vector)) repeat(this.#replica);
    this.#requests.resume(now, this.#replica, this.#availability);
    this.#settle(now);
    if (this.#peers.fences !== fences) disk.fences(this.#writers, this.#peers.fences);
    for (const deltas of batchesOf(this.#replica.flush(), this.#config.maxPartBytes)) {
      if (this.#peers.fences.size === 0) this.#send('all', { type: 'deltas', deltas });
      else for (const peer of this.#peers.present) this.#sendTo(peer, { type: 'deltas', deltas });
    }
    return output.take(this.#replica.position);
  }

  get #vector(): Vector {
    return this.#replica.state.vector;
  }

  get #availability(): Availability {
    if (this.#isFetching) return 'fetching';
    return this.#end.frozen ? 'frozen' : 'open';
  }

  #handle(now: Micros, input: Input<G>): void {
    switch (input.t) {
      case 'message':
        return this.#message(now, input.from, input.bytes);
      case 'propose':
      case 'read':
      case 'request':
        return this.#requests.submit(now, input, this.#replica, this.#availability);
      case 'stop':
        this.#replica.output.open(input.ticket);
        return this.#stop(input);
      case 'durable':
        return this.#replica.output.durable(input.token);
      case 'clock':
        this.#replica.wall = Math.max(0, Math.floor((input.earliest + input.latest) / 2)); // may move backwards
        return;
      case 'time':
      case 'transfer': // this input and those below are not used
      case 'reconfigure':
      case 'suspicion':
      case 'compact':
      case 'signed':
      case 'verified': // timers run at the end of the step
    }
  }

  // Messages

  #message(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const sender = this.#writers.indexOf(from);
    const message = decodeMessage(bytes, this.#init.epoch, this.#writers.count);
    if (sender < 0 || sender === this.#self || message === null) {
      this.#counts.malformed++;
      return;
    }
    this.#peers.noteMessage(sender);
    switch (message.type) {
      case 'deltas':
        if (this.#isFetching) return;
        for (const delta of message.deltas) this.#delta(now, sender, delta, 'own');
        return;
      case 'repair':
        return this.#delta(now, sender, message.delta, 'any');
      case 'digest':
        return this.#digest(now, sender, message);
      case 'want':
        return this.#sendPart(sender, this.#transfers.part(now, sender, message.id, message.index));
      case 'part': {
        const next = this.#transfers.receive(now, sender, message.part);
        if (typeof next === 'number') this.#sendTo(sender, { type: 'want', id: message.part.id, index: next });
        else if (next !== null) this.#delta(now, sender, next, 'any');
      }
    }
  }

  /** Handles a received delta. With `own`, it is a broadcast and must contain only the sender's dots. */
  #delta(now: Micros, sender: number, bytes: Uint8Array, whose: 'own' | 'any'): void {
    const delta = decodeDelta(bytes, this.#writers.count);
    if (delta === null) {
      this.#counts.malformed++;
      return;
    }
    if (whose === 'own' && authorOf(delta) !== sender) {
      this.#counts.forged++;
      return;
    }
    this.#acknowledge(sender, delta.upTo);
    // Ignore deltas that add nothing, and those beyond the end-of-epoch cut, which no correct member sends.
    if (covers(this.#vector, delta.upTo) || !this.#end.admits(delta.upTo)) return;
    // An inherited state has the dots of the first writer, even if that one has never run.
    if (!this.#isFetching && delta.upTo[this.#self]! > this.#vector[this.#self]!) {
      this.#counts.forged++; // covers a dot that this member never issued
      return;
    }
    if (this.#replica.state.accepts(delta)) this.#joinFrom(sender, delta);
    else this.#early.hold(delta);
    for (
      let ready = this.#early.takeReady(this.#replica.state);
      ready !== null;
      ready = this.#early.takeReady(this.#replica.state)
    ) {
      this.#joinFrom(sender, ready);
    }
    if (this.#early.count === 0) this.#timer.gapClosed();
    else this.#timer.gapSeen(now, sender);
  }

  #joinFrom(sender: number, delta: Delta): void {
    const [issued, claimed] = [this.#vector[this.#self]!, delta.upTo[this.#self]!];
    invariant(this.#isFetching || claimed <= issued, 'only a member itself issues its dots', { issued, claimed });
    if (this.#replica.merge(delta, this.#writers.nodes[sender]!, !this.#end.frozen)) this.#finishFetching();
    else this.#counts.malformed++;
  }

  #finishFetching(): void {
    if (this.#isFetching) this.#replica.disk.fetching(false);
    this.#isFetching = false;
  }

  #digest(now: Micros, sender: number, { matrix, cut, answered, presence }: Digest): void {
    for (const k of this.#writers.peers) this.#acknowledge(k, matrix[k]!);
    if (this.#end.learn(sender, cut, this.#vector)) this.#freeze();
    const theirs = matrix[sender]!;
    const isPeerFetching = presence?.isFetching === true;
    this.#peers.noteReport(sender, theirs, presence?.fences);
    this.#salvage.noteReport(sender, theirs);
    if (!isPeerFetching && covers(this.#vector, theirs)) this.#finishFetching(); // the state may be empty
    this.#answer(now, sender, theirs);
    // Reply even when up to date if the sender does not know that yet. This lets it prune its delta log.
    const isPeerStale = !equalVectors(matrix[this.#self]!, this.#vector) || this.#end.cut.isAheadOf(cut);
    if (!answered && (isPeerStale || isPeerFetching || !covers(this.#vector, theirs))) this.#ask(now, sender);
  }

  #answer(now: Micros, to: number, theirs: Vector): void {
    if (covers(theirs, this.#vector)) return;
    // Encoding a large delta is slow, and further digests queue up meanwhile.
    const prepared = this.#transfers.repeat(now, to, theirs);
    if (prepared !== null) return this.#sendPart(to, prepared);
    if (this.#transfers.isServingOther(now, to) && this.#replica.isFarAheadOf(theirs)) return;
    const { delta, whole } = this.#replica.missing(theirs);
    const bytes = encodeDelta(delta);
    if (whole) this.#counts.wholes++;
    if (bytes.length <= this.#config.maxPartBytes) this.#sendTo(to, { type: 'repair', delta: bytes }, 'bulk');
    else this.#sendPart(to, this.#transfers.begin(now, to, bytes, { base: delta.base, upTo: delta.upTo }));
  }

  #sendPart(to: number, part: ReturnType<Transfers['part']>): void {
    if (part !== null) this.#sendTo(to, { type: 'part', part }, 'bulk');
    if (part !== null && part.count > 0) this.#counts.parts++;
  }

  #acknowledge(k: number, vector: Vector): void {
    this.#transfers.release(k, vector);
    this.#peers.acknowledge(k, vector);
  }

  /** Requests the missing deltas, unless a multi-part transfer is in progress. */
  #ask(now: Micros, to: number): void {
    if (!this.#transfers.isReceiving(now)) this.#sendTo(to, this.#digestMessage(true));
  }

  #digestMessage(answered: boolean): Message {
    const { fences } = this.#peers;
    const matrix = this.#salvage.asking(this.#peers.matrix(this.#vector));
    const digest: Digest = { type: 'digest', matrix, cut: this.#end.cut, answered };
    return this.#isFetching || fences.size > 0
      ? { ...digest, presence: { isFetching: this.#isFetching, fences } }
      : digest;
  }

  #sendTo(member: number, message: Message, lane: Lane = 'control'): void {
    this.#send(this.#writers.nodes[member]!, message, lane);
  }

  #send(to: Send['to'], message: Message, lane: Lane = 'control'): void {
    if (this.#writers.peers.length > 0) this.#replica.output.send(to, encodeMessage(this.#init.epoch, message), lane);
  }

  // End of the epoch

  #stop(input: Stop): void {
    if (!this.#end.stop(this.#replica.output, input, this.#vector)) return;
    this.#freeze();
    this.#send('all', this.#digestMessage(false));
  }

  /**
   * Persists the cut. If members are declared lost, the out-of-order buffer is emptied: their buffered deltas must not
   * be applied, and repair resends those of the others.
   */
  #freeze(): void {
    this.#replica.disk.cut(this.#end.cut);
    if (this.#end.cut.lost.length > 0) this.#early = new EarlyDeltas(this.#config.maxEarlyDeltas);
  }

  // Timers

  #settle(now: Micros): void {
    const final = () => ({ position: this.#replica.position, state: encodeSealedState(this.#replica.state) });
    if (this.#end.settle(this.#replica.output, this.#vector, final)) this.#replica.disk.cut(this.#end.cut);
    this.#collectGarbage();
    const { peers } = this.#writers;
    if (peers.length === 0) return;
    const overdue = this.#transfers.pollRetry(now);
    if (overdue !== null) this.#sendTo(overdue.from, { type: 'want', id: overdue.id, index: overdue.index });
    const asked = this.#timer.gapDue(now, this.#prng.pick(peers), this.#prng);
    if (asked !== null) this.#ask(now, asked);
    this.#sendDigests(now);
  }

  /** Sends a digest to a present peer, preferably a lagging one, and to an absent peer. */
  #sendDigests(now: Micros): void {
    const needsAll = this.#isFetching || (this.#end.frozen && !this.#end.sealed);
    const differing = [...new Set([...this.#peers.differingFrom(this.#vector), ...this.#salvage.awaited])];
    const lagging = needsAll ? this.#writers.peers : differing;
    const isDue = this.#timer.digestDue(now, lagging.length > 0, this.#prng);
    if (!isDue || this.#transfers.isReceiving(now)) return;

    this.#peers.fenceSilent(now, this.#vector);
    const { present, fences } = this.#peers;
    const urgent = lagging.filter((peer) => !fences.has(peer));
    for (const group of [urgent.length > 0 ? urgent : present, [...fences.keys()]]) {
      if (group.length === 0) continue;
      const peer = this.#prng.pick(group);
      if (urgent.includes(peer)) this.#peers.noteProbe(now, peer);
      this.#sendTo(peer, this.#digestMessage(false));
    }
  }

  /** Discards the resets, import records, log entries and tombstones that no member needs any more. */
  #collectGarbage(): void {
    if (this.#availability === 'open') {
      this.#replica.absorbResets();
      this.#replica.dropImportRecords(this.#peers.matrix(this.#vector));
      // Once all members agree in this epoch, nothing more of a retired writer can arrive.
      if (this.#peers.differingFrom(this.#vector).length === 0) this.#replica.dropRetiredResets();
    }
    this.#replica.compact(this.#peers.stability(this.#vector));
  }

  nextDeadline(): Micros | null {
    if (this.#writers.peers.length === 0) return null;
    return Math.min(this.#timer.deadline, this.#transfers.deadline, this.#requests.deadline);
  }

  /** Returns the in-memory values of an object, for inspection. They may not be durable yet. */
  peek(name: string): readonly CrdtValue[] {
    return valuesOf(this.#replica.state.node(name));
  }

  status(): Status<G> {
    return {
      role: this.#end.sealed ? 'sealed' : this.#availability === 'open' ? 'replica' : this.#availability,
      leader: null,
      term: 0,
      position: this.#replica.output.position,
      ready: this.#availability === 'open',
      detail: {
        mutations: this.#vector.reduce((sum, counter) => sum + counter, 0),
        ...this.#replica.counters(),
        ...this.#salvage.counters,
        early: this.#early.count,
        dropped: this.#early.dropped,
        ...this.#counts,
        uninformed: this.#peers.differingFrom(this.#vector).length,
        absent: this.#peers.fences.size,
      },
    };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    this.#replica.writeTo(state);
    this.#salvage.writeTo(state);
    for (const part of [this.#peers, this.#requests, this.#early, this.#transfers, this.#end, this.#timer]) {
      part.writeTo(state);
    }
    return state.data([this.#prng.state(), this.#isFetching, this.#fresh, this.#counts]).digest();
  }

  clone(): Crdt {
    const copy = new Crdt(this.#init, this.#writers, this.#salvage.clone());
    copy.#prng = this.#prng.clone();
    copy.#replica = this.#replica.clone();
    copy.#peers = this.#peers.clone();
    copy.#requests = this.#requests.clone();
    copy.#early = this.#early.clone();
    copy.#transfers = this.#transfers.clone();
    copy.#end = this.#end.clone();
    copy.#timer = this.#timer.clone();
    copy.#isFetching = this.#isFetching;
    copy.#fresh = this.#fresh;
    copy.#counts = { ...this.#counts };
    return copy;
  }
}
