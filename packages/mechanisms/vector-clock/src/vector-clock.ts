import {
  AntiEntropyTimer,
  covers,
  DigestTargets,
  EpochEnd,
  equalVectors,
  FrontierCut,
  Pause,
  Prng,
  StateWriter,
  type Vector,
  type Writers,
} from '@hypersync/consensus-kit';
import { Salvage } from '@hypersync/consensus-kit/salvage';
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
  type Status,
} from '@hypersync/interface';
import { CONTEXT_IS_AHEAD } from '@hypersync/interface/lost-writes';
import { admit, isWrite, type Admitted, type ClientInput } from './admission.ts';
import type { CausalBroadcast } from './causal-broadcast.ts';
import { BACKLOG_FULL, execute, recall } from './commands.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { MAX_STATE_BYTES } from './dotted-store.ts';
import { batchesOf, VALUE_BYTES } from './event.ts';
import { Replica } from './replica.ts';
import { readSalvagedWrites, repeatWrite, type SalvagedWrite } from './salvage.ts';
import { equivocation, withoutThirdPartyClaims, signaturesToVerify } from './signed-events.ts';
import { Download } from './snapshots/download.ts';
import { SnapshotServer } from './snapshots/server.ts';
import { finalState } from './state-transfer.ts';
import { WaitingRequests } from './waiting-requests.ts';
import { decodeMessage, encodeMessage, type Message, type MessageOf } from './wire.ts';

type Stop = Extract<Input<'causal'>, { t: 'stop' }>;

const MICROS_PER_MS = 1_000;
const JOINING = 'This member is still fetching the state from another. Try again, or use another member.';

/** One member of the causal store. Connects its replica to clients, peers and timers. */
export class VectorClock implements ConsensusMechanism<'causal'> {
  readonly descriptor = DESCRIPTOR;
  readonly #init: MechanismInit;
  readonly #replica: Replica;
  readonly #writers: Writers;
  readonly #broadcast: CausalBroadcast;
  readonly #end: EpochEnd<'causal'>;
  readonly #salvage: Salvage<SalvagedWrite>;
  #prng: Prng;
  #waiting = new WaitingRequests();
  #timer: AntiEntropyTimer;
  #targets: DigestTargets;
  #server = new SnapshotServer();
  #download: Download | null = null;
  #pause = new Pause<'causal'>();
  #malformed = 0;

  private constructor(init: MechanismInit, replica: Replica, end: EpochEnd<'causal'>, salvage: Salvage<SalvagedWrite>) {
    this.#init = init;
    this.#replica = replica;
    this.#writers = replica.writers;
    this.#broadcast = replica.broadcast;
    this.#end = end;
    this.#salvage = salvage;
    this.#prng = new Prng(init.seed);
    this.#timer = new AntiEntropyTimer(init.now, replica.config);
    this.#targets = new DigestTargets(replica.writers.peers);
  }

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another lineage.
   */
  static create(init: MechanismInit, durable: DurableImage): VectorClock {
    const replica = new Replica(init);
    const { nodes, self, count, retired } = replica.writers;
    const { image, salvage } = Salvage.open(durable, replica.writers, (changes, former) =>
      readSalvagedWrites(changes, former, replica.writers),
    );
    const cut = replica.restore(image) ?? new FrontierCut(count);
    return new VectorClock(init, replica, new EpochEnd(init.epoch, nodes, self, cut, retired), salvage);
  }

  step(now: Micros, inputs: readonly Input<'causal'>[]): Effects<'causal'> {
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
    for (const events of batchesOf(replica.outgoing.splice(0), replica.config.maxBatchBytes)) {
      this.#send('all', { type: 'events', events, more: false });
    }
    return replica.takeEffects();
  }

  #handle(now: Micros, input: Input<'causal'>): void {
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
        return input.t === 'stop' ? this.#stop(input) : this.#request(now, input);
      case 'durable':
        return output.durable(input.token);
      case 'signed':
        return this.#replica.spread(authorship.signed(input.token, input.signature));
      case 'verified': {
        const examined = authorship.verified(input.token, input.valid);
        if (examined?.isGenuine) this.#verified(now, this.#writers.indexOf(examined.from), examined.message);
        return;
      }
      case 'time': // timers run at the end of the step; the inputs below are not used
      case 'transfer':
      case 'reconfigure':
      case 'suspicion':
      case 'clock':
      case 'compact':
    }
  }

  #request(now: Micros, input: ClientInput): void {
    const { output, config } = this.#replica;
    const request = admit(input, this.#writers);
    if ('reason' in request) return output.reject(input.ticket, request.reason, request.detail);
    const earlier = recall(this.#replica, request);
    if (earlier !== null) return output.resolve(input.ticket, earlier);
    if (isWrite(request.command) && this.#end.frozen) return output.reject(input.ticket, 'sealed');

    const { needs } = request;
    if (needs === null || covers(this.#broadcast.delivered, needs)) return execute(this.#replica, request);
    const deadline = now + config.contextWaitMs * MICROS_PER_MS;
    if (!this.#waiting.add({ request, needs, deadline })) this.#rejectEarly(request);
  }

  /** Rejects a request that depends on events which this member has not delivered. */
  #rejectEarly({ input, command }: Admitted): void {
    const context = command.type === 'write' ? command.seen?.vector : undefined;
    const isAhead = context !== undefined && !covers(this.#broadcast.delivered, context);
    this.#replica.output.reject(input.ticket, 'overloaded', isAhead ? CONTEXT_IS_AHEAD : undefined);
  }

  // Messages

  #message(now: Micros, from: NodeId, bytes: Uint8Array): void {
    const { config, authorship, output, isJoining } = this.#replica;
    const { self, count } = this.#writers;
    const sender = this.#writers.indexOf(from);
    const message = decodeMessage(bytes, this.#init.epoch, count);
    if (sender < 0 || sender === self || message === null || !this.#isAllowed(message)) {
      this.#malformed++;
      return;
    }
    this.#targets.heard(sender);
    if (message.type === 'digest') this.#salvage.noteReport(sender, message.matrix[sender]!);
    if (isJoining && message.type !== 'offer' && message.type !== 'chunk') return;
    switch (message.type) {
      case 'digest':
        return this.#digest(sender, config.signs ? withoutThirdPartyClaims(message, sender, self) : message);
      case 'join':
        return this.#offer(sender);
      case 'offer':
        return this.#offered(now, sender, message.floor);
      case 'fetch': {
        const chunk = this.#server.serve(now, sender, message, this.#replica);
        return chunk === null ? undefined : this.#send(sender, chunk, 'bulk');
      }
      case 'events':
      case 'chunk': {
        const statements = () => signaturesToVerify(message, this.#replica);
        if (authorship.admit(output, from, message, bytes.length, statements)) this.#verified(now, sender, message);
      }
    }
  }

  /** Whether the message exists at the cluster's feature version. */
  #isAllowed(message: Message): boolean {
    if (message.type !== 'events') return message.type === 'digest' || this.#replica.hasSnapshots;
    return this.#replica.hasFlags || message.events.every(({ flags }) => flags === undefined);
  }

  #verified(now: Micros, sender: number, message: MessageOf<'events' | 'chunk'>): void {
    if (message.type === 'events') this.#events(now, sender, message);
    else this.#chunk(now, sender, message);
  }

  #events(now: Micros, sender: number, { events, more }: MessageOf<'events'>): void {
    const before = this.#broadcast.delivered;
    for (const event of events) {
      // Ignore events in this member's name, and events beyond the end-of-epoch cut, which no correct member sends.
      if (event.author === this.#writers.self || event.counter > this.#end.limits[event.author]!) continue;
      const evidence = equivocation(this.#broadcast.find(event.author, event.counter), event, this.#writers.nodes);
      if (evidence !== null) this.#replica.output.evidence(evidence);
      this.#replica.receive(event);
    }
    // Request the next batch only after progress, so that a duplicated message cannot start a second exchange.
    if (more && this.#broadcast.delivered !== before) this.#sendDigest(sender, true);
    if (this.#broadcast.pendingCount === 0) this.#timer.gapClosed();
    else this.#timer.gapSeen(now, sender);
  }

  #digest(sender: number, { matrix, cut, answered }: MessageOf<'digest'>): void {
    for (const [k, row] of matrix.entries()) this.#broadcast.acknowledge(k, row);
    const { delivered, stable } = this.#broadcast;
    if (this.#end.learn(sender, cut, delivered)) this.#freeze();
    const theirs = matrix[sender]!;
    if (this.#replica.hasSnapshots && !covers(theirs, stable)) this.#offer(sender);
    else {
      const { events, complete } = this.#broadcast.missing(theirs, this.#replica.config.maxBatchBytes);
      if (events.length > 0) this.#send(sender, { type: 'events', events, more: !complete }, 'bulk');
    }
    // Reply even when up to date if the sender does not know that yet. This is how events become stable.
    const isPeerStale = !equalVectors(matrix[this.#writers.self]!, delivered) || this.#end.cut.isAheadOf(cut);
    if (!answered && (isPeerStale || !covers(delivered, theirs))) this.#sendDigest(sender, true);
  }

  #send(to: number | 'all', message: Message, lane: Lane = 'control'): void {
    const { peers, nodes } = this.#writers;
    if (peers.length === 0) return;
    this.#replica.output.send(to === 'all' ? to : nodes[to]!, encodeMessage(this.#init.epoch, message), lane);
  }

  #sendDigest(to: number | 'all', answered: boolean): void {
    if (this.#replica.isJoining) this.#send(to, { type: 'join' });
    else
      this.#send(to, {
        type: 'digest',
        matrix: this.#salvage.asking(this.#broadcast.matrix),
        cut: this.#end.cut,
        answered,
      });
  }

  // Snapshots

  #offer(peer: number): void {
    this.#send(peer, { type: 'offer', floor: this.#broadcast.stable });
  }

  #needsSnapshot(floor: Vector): boolean {
    return this.#replica.isJoining || !covers(this.#broadcast.delivered, floor);
  }

  #offered(now: Micros, peer: number, floor: Vector): void {
    if (this.#download !== null || !this.#needsSnapshot(floor) || !this.#end.admits(floor)) return;
    const has = this.#replica.isJoining ? null : this.#broadcast.delivered;
    this.#download = new Download(now, { peer, id: this.#prng.nextInt(0x7fff_ffff), has, floor });
    this.#send(peer, this.#download.request);
  }

  #chunk(now: Micros, sender: number, chunk: MessageOf<'chunk'>): void {
    if (this.#download?.awaits(sender, chunk) !== true) return;
    const snapshot = this.#download.receive(now, chunk);
    if (snapshot === 'more') return this.#send(sender, this.#download.request);
    this.#download = null;
    if (snapshot === 'failed' || !this.#end.admits(snapshot.vector)) return;
    this.#replica.beginMerge(snapshot);
    this.#timer.gapClosed();
  }

  #pollDownload(now: Micros, download: Download): void {
    if (!this.#needsSnapshot(download.source.floor)) this.#download = null;
    else if (now < download.deadline) return;
    else if (download.retry(now)) this.#send(download.source.peer, download.request);
    else this.#download = null;
  }

  // End of the epoch

  #stop(input: Stop): void {
    if (!this.#end.stop(this.#replica.output, input, this.#broadcast.delivered)) return;
    this.#freeze();
    this.#sendDigest('all', false);
  }

  /**
   * Stops accepting writes and persists the cut. If members are declared lost, the causal buffer is emptied: their
   * buffered events must not be delivered, and repair resends those of the others.
   */
  #freeze(): void {
    for (const { request } of this.#waiting.takeWrites()) this.#replica.output.reject(request.input.ticket, 'sealed');
    this.#replica.disk.cut(this.#end.cut);
    if (this.#end.cut.lost.length > 0) this.#broadcast.dropPending();
  }

  // Timers

  #settle(now: Micros): void {
    const { output, store, disk } = this.#replica;
    const { ids, peers } = this.#writers;
    if (!this.#replica.isJoining && !this.#end.frozen)
      for (const write of this.#salvage.take(output, this.#broadcast.delivered)) repeatWrite(this.#replica, write);
    this.#resume(now);
    const final = (cut: Vector) => finalState(this.#init.epoch, ids, cut, store);
    if (this.#end.frozen && this.#end.settle(output, this.#broadcast.delivered, final)) disk.cut(this.#end.cut);
    if (peers.length === 0) return;
    this.#server.expire(now);
    if (this.#download !== null) this.#pollDownload(now, this.#download);
    const asked = this.#timer.gapDue(now, this.#prng.pick(peers), this.#prng);
    if (asked !== null) this.#sendDigest(asked, true);
    const lagging = this.#laggards();
    const { awaited } = this.#salvage;
    if (!this.#timer.digestDue(now, lagging.length + awaited.length > 0, this.#prng)) return;
    for (const peer of awaited) this.#sendDigest(peer, false);
    for (const peer of this.#targets.takeRound(lagging, this.#prng)) this.#sendDigest(peer, false);
  }

  /**
   * Serves the waiting requests that are ready, repeatedly because one put can unblock another. Rejects expired ones.
   */
  #resume(now: Micros): void {
    for (;;) {
      const ready = this.#waiting.takeReady(this.#broadcast.delivered);
      if (ready.length === 0) break;
      for (const { request } of ready) execute(this.#replica, request);
    }
    for (const { request } of this.#waiting.takeExpired(now)) this.#rejectEarly(request);
  }

  /** Returns the peers not known to be up to date, or all peers while this member joins or the epoch is ending. */
  #laggards(): readonly number[] {
    const { peers } = this.#writers;
    if (this.#replica.isJoining || (this.#end.frozen && !this.#end.sealed)) return peers;
    const { matrix, delivered } = this.#broadcast;
    return peers.filter((k) => !equalVectors(matrix[k]!, delivered));
  }

  nextDeadline(): Micros | null {
    if (this.#replica.isMerging) return this.#pause.deadline;
    const others = this.#writers.peers.length > 0 ? this.#timer.deadline : Number.POSITIVE_INFINITY;
    const next = Math.min(others, this.#waiting.deadline, this.#download?.deadline ?? Number.POSITIVE_INFINITY);
    return next === Number.POSITIVE_INFINITY ? null : next;
  }

  status(): Status<'causal'> {
    const { output, store, applied, authorship, isJoining } = this.#replica;
    const role = this.#end.sealed ? 'sealed' : this.#end.frozen ? 'frozen' : 'replica';
    const isFull = this.#replica.isBacklogFull(VALUE_BYTES);
    return {
      role: isJoining ? 'joining' : role,
      leader: null,
      term: 0,
      position: output.position,
      ready: !isJoining && !this.#end.frozen && !isFull,
      detail: {
        ...this.#broadcast.counters,
        ...this.#salvage.counters,
        handed: applied.reduce((sum, counter) => sum + counter, 0),
        waiting: this.#waiting.count,
        keys: store.size,
        stateBytes: store.bytes,
        quotaBytes: MAX_STATE_BYTES,
        malformed: this.#malformed,
        forged: authorship.dropped,
        ...(isFull && { refusal: BACKLOG_FULL.detail }),
      },
    };
  }

  /** The delivered and stable events, for inspection. */
  get events(): Pick<CausalBroadcast, 'delivered' | 'stable' | 'find'> {
    return this.#broadcast;
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    const parts = [this.#replica, this.#end, this.#timer, this.#waiting, this.#targets, this.#server, this.#download];
    for (const part of [...parts, this.#pause, this.#salvage]) part?.writeTo(state);
    return state.data([this.#prng.state(), this.#malformed]).digest();
  }

  clone(): VectorClock {
    const copy = new VectorClock(this.#init, this.#replica.clone(), this.#end.clone(), this.#salvage.clone());
    copy.#prng = this.#prng.clone();
    copy.#waiting = this.#waiting.clone();
    copy.#timer = this.#timer.clone();
    copy.#targets = this.#targets.clone();
    copy.#server = this.#server.clone();
    copy.#download = this.#download?.clone() ?? null;
    copy.#pause = this.#pause.clone();
    copy.#malformed = this.#malformed;
    return copy;
  }
}
