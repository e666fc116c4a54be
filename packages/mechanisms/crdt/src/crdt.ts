import {
  AntiEntropyTimer,
  covers,
  invariant,
  StateWriter,
  Writers,
  type FinalState,
  type Vector,
} from '@hypersync/consensus-kit';
import { batchesOf, LeaderlessMember, type ClientInput } from '@hypersync/consensus-kit/leaderless';
import { Salvage } from '@hypersync/consensus-kit/salvage';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  Status,
} from '@hypersync/interface';
import { hasFeature, readConfig, transferLimit, type CrdtConfig } from './config.ts';
import { authorOf, decodeDelta, encodeDelta, type Delta } from './delta.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { EarlyDeltas } from './replication/early-deltas.ts';
import { readImage, type Restored } from './storage/image.ts';
import { readSalvagedEdits, type SalvagedEdit } from './storage/salvage.ts';
import { valuesOf } from './objects.ts';
import { Replica } from './replica.ts';
import { Peers, type Fences } from './replication/peers.ts';
import { RequestQueue, type Availability } from './requests/queue.ts';
import { encodeSealedState } from './state-transfer.ts';
import { TRANSFER_GONE, Transfers } from './replication/transfer.ts';
import type { CrdtValue } from './value.ts';
import { decodeMessage, encodeMessage, type Message } from './replication/wire.ts';

type G = 'convergent';
type Digest = Extract<Message, { type: 'digest' }>;

const MICROS_PER_MS = 1_000;
/** Anti-entropy intervals for which a lagging peer may ignore digests before it counts as absent. */
const ABSENT_AFTER = 20;

/**
 * One member. It runs algorithm 2 of Almeida, Shoker, Baquero 2018, with version vectors in place of sequence numbers.
 * `LeaderlessMember.step` shows the order in which its methods are called.
 */
export class Crdt extends LeaderlessMember<G, Replica, Message, SalvagedEdit> implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  private readonly config: CrdtConfig;
  private readonly peers: Peers;
  private readonly requests = new RequestQueue();
  private readonly transfers: Transfers;
  private readonly timer: AntiEntropyTimer;
  private early: EarlyDeltas;
  /** Whether the storage has yet to be marked with this epoch. */
  private isEntering: boolean;
  /** Whether this member has entered a lineage with empty storage, and has not received the state yet. */
  private isFetching: boolean;
  /** The fences that the storage holds. `Peers` replaces its map whenever a fence changes. */
  private storedFences: Fences;
  /** Status counters: forged messages received, and full states and parts sent. */
  private forged = 0;
  private wholes = 0;
  private parts = 0;

  private constructor(
    init: MechanismInit,
    writers: Writers,
    restored: Restored | null,
    salvage: Salvage<SalvagedEdit>,
  ) {
    const config = readConfig(init.config);
    super(init, { replica: new Replica(init, writers, config), cut: restored?.cut ?? null, salvage });
    this.config = config;
    this.early = new EarlyDeltas(config.maxEarlyDeltas);
    const retryInterval = config.antiEntropyIntervalMs * MICROS_PER_MS;
    const maxBytes = transferLimit(config, writers.count);
    this.peers = new Peers(writers, hasFeature(init, 'absentMembers') ? ABSENT_AFTER * retryInterval : Infinity);
    this.transfers = new Transfers({ partBytes: config.maxPartBytes, maxBytes, retryInterval, firstId: init.seed });
    this.timer = new AntiEntropyTimer(init.now, config);
    this.isEntering = restored === null || restored.epoch < init.epoch;
    this.isFetching = restored?.isFetching ?? writers.isContinued;
    if (restored !== null) {
      this.replica.restore(restored);
      this.peers.fences = restored.fences;
    }
    this.storedFences = this.peers.fences;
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
    return new Crdt(init, writers, readImage(image, init.epoch, writers), salvage);
  }

  protected get vector(): Vector {
    return this.replica.state.vector;
  }

  protected get isJoining(): boolean {
    return this.isFetching;
  }

  /** A member that is fetching the state still accepts `stop`, and `RequestQueue` rejects the other requests. */
  protected override get refusesRequests(): boolean {
    return false;
  }

  private get availability(): Availability {
    if (this.isFetching) return 'fetching';
    return this.end.frozen ? 'frozen' : 'open';
  }

  protected enterEpoch(): void {
    if (!this.isEntering) return;
    this.isEntering = false;
    this.replica.disk.begin(this.init.epoch, this.writers, this.vector);
    if (this.isFetching) this.replica.disk.beginFetching();
  }

  protected override take(now: Micros, input: Input<G>): void {
    // The wall clock may move backwards.
    if (input.t === 'clock') this.replica.wall = Math.max(0, Math.floor((input.earliest + input.latest) / 2));
    else super.take(now, input);
  }

  protected onRequest(now: Micros, input: ClientInput<G>): void {
    this.requests.submit(now, input, this.replica, this.availability);
  }

  protected finishStep(): Effects<G> {
    const { fences } = this.peers;
    if (fences !== this.storedFences) this.replica.disk.fences(this.writers, fences);
    this.storedFences = fences;
    for (const deltas of batchesOf(this.replica.flush(), this.config.maxPartBytes, (delta) => delta.length)) {
      if (fences.size === 0) this.send('all', { type: 'deltas', deltas });
      else for (const peer of this.peers.present) this.send(peer, { type: 'deltas', deltas });
    }
    return this.replica.output.take(this.replica.position);
  }

  // Messages

  protected decode(bytes: Uint8Array): Message | null {
    return decodeMessage(bytes, this.init.epoch, this.writers.count);
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(this.init.epoch, message);
  }

  protected onMessage(now: Micros, sender: number, message: Message): void {
    this.peers.noteMessage(sender);
    switch (message.type) {
      case 'deltas':
        if (this.isFetching) return;
        for (const delta of message.deltas) this.onDelta(now, sender, delta, 'own');
        return;
      case 'repair':
        return this.onDelta(now, sender, message.delta, 'any');
      case 'digest':
        return this.onDigest(now, sender, message);
      case 'want':
        return this.sendPart(sender, this.transfers.part(now, sender, message.id, message.index));
      case 'part': {
        const next = this.transfers.receive(now, sender, message.part);
        if (next?.kind === 'want') this.send(sender, { type: 'want', id: message.part.id, index: next.index });
        else if (next !== null) this.onDelta(now, sender, next.delta, 'any');
      }
    }
  }

  /** Handles a received delta. With `own`, it is a broadcast and must contain only the sender's dots. */
  private onDelta(now: Micros, sender: number, bytes: Uint8Array, whose: 'own' | 'any'): void {
    const delta = decodeDelta(bytes, this.writers.count);
    if (delta === null) {
      this.malformed++;
      return;
    }
    if (whose === 'own' && authorOf(delta) !== sender) {
      this.forged++;
      return;
    }
    this.acknowledge(sender, delta.upTo);
    // Ignore deltas that add nothing, and those beyond the end-of-epoch cut, which no correct member sends.
    if (covers(this.vector, delta.upTo) || !this.end.admits(delta.upTo)) return;
    // An inherited state has dots of the first writer, even if the first writer has never run.
    if (!this.isFetching && delta.upTo[this.writers.self]! > this.vector[this.writers.self]!) {
      this.forged++; // covers a dot that this member never issued
      return;
    }
    if (this.replica.state.accepts(delta)) this.joinFrom(sender, delta);
    else this.early.hold(delta);
    const { state } = this.replica;
    for (let ready = this.early.takeReady(state); ready !== null; ready = this.early.takeReady(state))
      this.joinFrom(sender, ready);
    if (this.early.count === 0) this.timer.gapClosed();
    else this.timer.gapSeen(now, sender);
  }

  private joinFrom(sender: number, delta: Delta): void {
    const [issued, claimed] = [this.vector[this.writers.self]!, delta.upTo[this.writers.self]!];
    invariant(this.isFetching || claimed <= issued, 'only a member itself issues its dots', { issued, claimed });
    if (this.replica.merge(delta, this.writers.nodes[sender]!, !this.end.frozen)) this.finishFetching();
    else this.malformed++;
  }

  private finishFetching(): void {
    if (this.isFetching) this.replica.disk.endFetching();
    this.isFetching = false;
  }

  private onDigest(now: Micros, sender: number, digest: Digest): void {
    const { matrix, cut, answered, presence } = digest;
    for (const k of this.writers.peers) this.acknowledge(k, matrix[k]!);
    this.learnCut(sender, cut);
    const theirs = matrix[sender]!;
    const isPeerFetching = presence?.isFetching === true;
    this.peers.noteReport(sender, theirs, presence?.fences);
    this.salvage.noteReport(sender, theirs);
    if (!isPeerFetching && covers(this.vector, theirs)) this.finishFetching(); // the state may be empty
    this.answer(now, sender, theirs);
    // Reply even when up to date if the sender does not know that yet. The sender can then prune its delta log.
    const isPeerStale = this.isSenderOutOfDate(digest);
    if (!answered && (isPeerStale || isPeerFetching || !covers(this.vector, theirs))) this.ask(now, sender);
  }

  /** Sends a peer what it lacks. A repair in several parts waits while another peer's transfer is running. */
  private answer(now: Micros, to: number, theirs: Vector): void {
    if (covers(theirs, this.vector)) return;
    // Reuse a prepared transfer, because encoding a large delta is slow and further digests queue up meanwhile.
    const prepared = this.transfers.repeat(now, to, theirs);
    if (prepared !== null) return this.sendPart(to, prepared);
    if (this.transfers.isServingOther(now, to) && this.replica.isFarAheadOf(theirs)) return;
    const { delta, whole } = this.replica.missing(theirs);
    const bytes = encodeDelta(delta);
    if (whole) this.wholes++;
    if (bytes.length <= this.config.maxPartBytes) this.send(to, { type: 'repair', delta: bytes }, 'bulk');
    else this.sendPart(to, this.transfers.begin(now, to, bytes, { base: delta.base, upTo: delta.upTo }));
  }

  private sendPart(to: number, part: ReturnType<Transfers['part']>): void {
    if (part !== null) this.send(to, { type: 'part', part }, 'bulk');
    if (part !== null && part.count !== TRANSFER_GONE) this.parts++;
  }

  private acknowledge(k: number, vector: Vector): void {
    this.transfers.release(k, vector);
    this.peers.acknowledge(k, vector);
  }

  /** Requests the missing deltas, unless a multi-part transfer is in progress. */
  private ask(now: Micros, to: number): void {
    if (!this.transfers.isReceiving(now)) this.send(to, this.digestMessage({ answered: true }));
  }

  private digestMessage({ answered }: { readonly answered: boolean }): Message {
    const { fences } = this.peers;
    const matrix = this.salvage.asking(this.peers.matrix(this.vector));
    const digest: Digest = { type: 'digest', matrix, cut: this.end.cut, answered };
    return this.isFetching || fences.size > 0
      ? { ...digest, presence: { isFetching: this.isFetching, fences } }
      : digest;
  }

  // End of the epoch

  /** Drops the buffered deltas if members are lost, because theirs must not be applied. Repair resends the others. */
  protected onFrozen(): void {
    if (this.end.cut.lost.length > 0) this.early = new EarlyDeltas(this.config.maxEarlyDeltas);
  }

  protected announceFreeze(): void {
    this.send('all', this.digestMessage({ answered: false }));
  }

  protected finalState(): FinalState<G> {
    return { position: this.replica.position, state: encodeSealedState(this.replica.state) };
  }

  // Timers

  protected advance(now: Micros): void {
    if (this.availability === 'open')
      for (const repeat of this.salvage.take(this.replica.output, this.vector)) repeat(this.replica);
    this.requests.resume(now, this.replica, this.availability);
    this.sealIfComplete();
    this.collectGarbage();
    const { peers } = this.writers;
    if (peers.length === 0) return;
    const overdue = this.transfers.pollRetry(now);
    if (overdue !== null) this.send(overdue.from, { type: 'want', id: overdue.id, index: overdue.index });
    const asked = this.timer.gapDue(now, this.prng.pick(peers), this.prng);
    if (asked !== null) this.ask(now, asked);
    this.sendDigests(now);
  }

  /** Sends a digest to a present peer, preferably a lagging one, and to an absent peer. */
  private sendDigests(now: Micros): void {
    const differing = [...new Set([...this.peers.differingFrom(this.vector), ...this.salvage.awaited])];
    const lagging = this.needsAllPeers ? this.writers.peers : differing;
    const isDue = this.timer.digestDue(now, lagging.length > 0, this.prng);
    if (!isDue || this.transfers.isReceiving(now)) return;

    this.peers.fenceSilent(now, this.vector);
    const { present, fences } = this.peers;
    const urgent = lagging.filter((peer) => !fences.has(peer));
    for (const group of [urgent.length > 0 ? urgent : present, [...fences.keys()]]) {
      if (group.length === 0) continue;
      const peer = this.prng.pick(group);
      if (urgent.includes(peer)) this.peers.noteProbe(now, peer);
      this.send(peer, this.digestMessage({ answered: false }));
    }
  }

  /** Discards the resets, import records, log entries and tombstones that no member needs any more. */
  private collectGarbage(): void {
    if (this.availability === 'open') {
      this.replica.absorbResets();
      this.replica.dropImportRecords(this.peers.matrix(this.vector));
      // Once all members agree in this epoch, nothing more of a retired writer can arrive.
      if (this.peers.differingFrom(this.vector).length === 0) this.replica.dropRetiredResets();
    }
    this.replica.compact(this.peers.stability(this.vector));
  }

  nextDeadline(): Micros | null {
    if (this.writers.peers.length === 0) return null;
    return Math.min(this.timer.deadline, this.transfers.deadline, this.requests.deadline);
  }

  /** Returns the in-memory values of an object, for inspection. They may not be durable yet. */
  peek(name: string): readonly CrdtValue[] {
    return valuesOf(this.replica.state.node(name));
  }

  protected override get role(): string {
    if (this.end.sealed) return 'sealed';
    return this.isFetching ? 'fetching' : super.role;
  }

  private get counts(): Record<string, number> {
    return { malformed: this.malformed, forged: this.forged, wholes: this.wholes, parts: this.parts };
  }

  status(): Status<G> {
    return this.statusWith({
      ready: this.availability === 'open',
      detail: {
        mutations: this.vector.reduce((sum, counter) => sum + counter, 0),
        ...this.replica.counters(),
        ...this.salvage.counters,
        early: this.early.count,
        dropped: this.early.dropped,
        ...this.counts,
        uninformed: this.peers.differingFrom(this.vector).length,
        absent: this.peers.fences.size,
      },
    });
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    this.replica.writeTo(state);
    this.salvage.writeTo(state);
    for (const part of [this.peers, this.requests, this.early, this.transfers, this.end, this.timer]) {
      part.writeTo(state);
    }
    return state.data([this.prng.state(), this.isFetching, this.isEntering, this.counts]).digest();
  }
}
