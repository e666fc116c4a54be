import { covers, StateWriter, type FinalState, type Vector } from '@hypersync/consensus-kit';
import { batchesOf, withoutThirdPartyClaims, MergingMember } from '@hypersync/consensus-kit/leaderless';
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
import { CONTEXT_IS_AHEAD } from '@hypersync/interface/lost-writes';
import { admit, isWrite, type Admitted, type ClientInput } from './admission.ts';
import type { CausalBroadcast } from './causal-broadcast.ts';
import { BACKLOG_FULL, execute, recall } from './commands.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { MAX_STATE_BYTES } from './dotted-store.ts';
import { batchCost, VALUE_BYTES } from './event.ts';
import { Replica } from './replica.ts';
import { readSalvagedWrites, repeatWrite, type SalvagedWrite } from './salvage.ts';
import { equivocation, signaturesToVerify } from './signed-events.ts';
import { Download } from './snapshots/download.ts';
import { SnapshotServer } from './snapshots/server.ts';
import { finalState } from './state-transfer.ts';
import { WaitingRequests } from './waiting-requests.ts';
import { decodeMessage, encodeMessage, type Message, type MessageOf } from './wire.ts';

type G = 'causal';

const MICROS_PER_MS = 1_000;
const MAX_DOWNLOAD_ID = 0x7fff_ffff;

/**
 * One member of the causal store. It connects its replica to clients, peers and timers. `MergingMember.step` shows the
 * order in which its methods are called.
 */
export class VectorClock extends MergingMember<G, Replica, Message, SalvagedWrite> implements ConsensusMechanism<G> {
  readonly descriptor = DESCRIPTOR;
  private readonly waiting = new WaitingRequests();
  private readonly server = new SnapshotServer();
  private download: Download | null = null;

  /**
   * Creates a member from its durable state.
   * @throws RangeError if the state is corrupt or belongs to another lineage.
   */
  static create(init: MechanismInit, durable: DurableImage): VectorClock {
    const replica = new Replica(init);
    const { image, salvage } = Salvage.open(durable, replica.writers, (changes, former) =>
      readSalvagedWrites(changes, former, replica.writers),
    );
    return new VectorClock(init, { replica, cut: replica.restore(image), salvage });
  }

  private get broadcast(): CausalBroadcast {
    return this.replica.broadcast;
  }

  protected get vector(): Vector {
    return this.broadcast.delivered;
  }

  protected get matrix(): readonly Vector[] {
    return this.broadcast.matrix;
  }

  protected finishStep(): Effects<G> {
    const { replica } = this;
    for (const events of batchesOf(replica.outgoing.splice(0), replica.config.maxBatchBytes, batchCost)) {
      this.send('all', { type: 'events', events, more: false });
    }
    return replica.takeEffects();
  }

  protected override take(now: Micros, input: Input<G>): void {
    const { authorship } = this.replica;
    if (input.t === 'signed') this.replica.spread(authorship.signed(input.token, input.signature));
    else if (input.t === 'verified') {
      const checked = authorship.verified(input.token, input.valid);
      if (checked?.isGenuine) this.onVerified(now, this.writers.indexOf(checked.from), checked.message);
    } else super.take(now, input);
  }

  protected onRequest(now: Micros, input: ClientInput): void {
    const { output, config } = this.replica;
    const request = admit(input, this.writers);
    if ('reason' in request) return output.reject(input.ticket, request.reason, request.detail);
    const earlier = recall(this.replica, request);
    if (earlier !== null) return output.resolve(input.ticket, earlier);
    if (isWrite(request.command) && this.end.frozen) return output.reject(input.ticket, 'sealed');

    const { needs } = request;
    if (needs === null || covers(this.broadcast.delivered, needs)) return execute(this.replica, request);
    const deadline = now + config.contextWaitMs * MICROS_PER_MS;
    if (!this.waiting.add({ request, needs, deadline })) this.rejectEarly(request);
  }

  /** Rejects a request that depends on events which this member has not delivered. */
  private rejectEarly({ input, command }: Admitted): void {
    const context = command.type === 'write' ? command.seen?.vector : undefined;
    const isAhead = context !== undefined && !covers(this.broadcast.delivered, context);
    this.replica.output.reject(input.ticket, 'overloaded', isAhead ? CONTEXT_IS_AHEAD : undefined);
  }

  // Messages

  protected decode(bytes: Uint8Array): Message | null {
    const message = decodeMessage(bytes, this.init.epoch, this.writers.count);
    return message !== null && this.isAllowed(message) ? message : null;
  }

  protected encode(message: Message): Uint8Array {
    return encodeMessage(this.init.epoch, message);
  }

  protected onMessage(now: Micros, sender: number, message: Message, size: number): void {
    const { config, authorship, output, isJoining } = this.replica;
    const { self, nodes } = this.writers;
    this.targets.heard(sender);
    if (message.type === 'digest') this.salvage.noteReport(sender, message.matrix[sender]!);
    if (isJoining && message.type !== 'offer' && message.type !== 'chunk') return;
    switch (message.type) {
      case 'digest':
        return this.onDigest(sender, config.signs ? withoutThirdPartyClaims(message, { sender, self }) : message);
      case 'join':
        return this.offerSnapshot(sender);
      case 'offer':
        return this.onOffer(now, sender, message.floor);
      case 'fetch': {
        const chunk = this.server.serve(now, sender, message, this.replica);
        return chunk === null ? undefined : this.send(sender, chunk, 'bulk');
      }
      case 'events':
      case 'chunk': {
        const statements = () => signaturesToVerify(message, this.replica);
        if (authorship.admit(output, nodes[sender]!, message, size, statements)) this.onVerified(now, sender, message);
      }
    }
  }

  /** Whether the message exists at the cluster's feature version. */
  private isAllowed(message: Message): boolean {
    if (message.type !== 'events') return message.type === 'digest' || this.replica.hasSnapshots;
    return this.replica.hasFlags || message.events.every(({ flags }) => flags === undefined);
  }

  private onVerified(now: Micros, sender: number, message: MessageOf<'events' | 'chunk'>): void {
    if (message.type === 'events') this.onEvents(now, sender, message);
    else this.onChunk(now, sender, message);
  }

  private onEvents(now: Micros, sender: number, { events, more }: MessageOf<'events'>): void {
    const before = this.broadcast.delivered;
    for (const event of events) {
      // Ignore events in this member's name, and events beyond the end-of-epoch cut, which no correct member sends.
      if (event.author === this.writers.self || event.counter > this.end.limits[event.author]!) continue;
      const known = this.broadcast.find(event.author, event.counter);
      // A copy of a pruned event has not been verified, so its vector must not count as the author's acknowledgement.
      const isPruned = known === null && event.counter <= this.broadcast.delivered[event.author]!;
      if (isPruned && this.replica.config.signs) continue;
      const evidence = equivocation(known, event, this.writers.nodes);
      if (evidence !== null) this.replica.output.evidence(evidence);
      this.replica.receive(event);
    }
    // Request the next batch only after progress, so that a duplicated message cannot start a second exchange.
    if (more && this.broadcast.delivered !== before) this.sendDigest(sender, { answered: true });
    if (this.broadcast.pendingCount === 0) this.timer.gapClosed();
    else this.timer.gapSeen(now, sender);
  }

  private onDigest(sender: number, digest: MessageOf<'digest'>): void {
    const { matrix, cut, answered } = digest;
    for (const [k, row] of matrix.entries()) this.broadcast.acknowledge(k, row);
    const { delivered, stable } = this.broadcast;
    this.learnCut(sender, cut);
    const theirs = matrix[sender]!;
    if (this.replica.hasSnapshots && !covers(theirs, stable)) this.offerSnapshot(sender);
    else {
      const { events, complete } = this.broadcast.missing(theirs, this.replica.config.maxBatchBytes);
      if (events.length > 0) this.send(sender, { type: 'events', events, more: !complete }, 'bulk');
    }
    // Reply even when up to date if the sender does not know that yet. This is how events become stable.
    const isPeerStale = this.isSenderOutOfDate(digest);
    if (!answered && (isPeerStale || !covers(delivered, theirs))) this.sendDigest(sender, { answered: true });
  }

  protected sendDigest(to: number | 'all', { answered }: { readonly answered: boolean }): void {
    if (this.isJoining) this.send(to, { type: 'join' });
    else this.send(to, { type: 'digest', matrix: this.salvage.asking(this.matrix), cut: this.end.cut, answered });
  }

  // Snapshots

  private offerSnapshot(peer: number): void {
    this.send(peer, { type: 'offer', floor: this.broadcast.stable });
  }

  private needsSnapshot(floor: Vector): boolean {
    return this.isJoining || !covers(this.broadcast.delivered, floor);
  }

  private onOffer(now: Micros, peer: number, floor: Vector): void {
    if (this.download !== null || !this.needsSnapshot(floor) || !this.end.admits(floor)) return;
    const has = this.isJoining ? null : this.broadcast.delivered;
    this.download = new Download(now, { peer, id: this.prng.nextInt(MAX_DOWNLOAD_ID), has, floor });
    this.send(peer, this.download.request);
  }

  private onChunk(now: Micros, sender: number, chunk: MessageOf<'chunk'>): void {
    if (this.download?.awaits(sender, chunk) !== true) return;
    const snapshot = this.download.receive(now, chunk);
    if (snapshot === 'more') return this.send(sender, this.download.request);
    this.download = null;
    if (snapshot === 'failed' || !this.end.admits(snapshot.vector)) return;
    this.replica.beginMerge(snapshot);
    this.timer.gapClosed();
  }

  private pollDownload(now: Micros, download: Download): void {
    if (!this.needsSnapshot(download.source.floor)) this.download = null;
    else if (now < download.deadline) return;
    else if (download.retry(now)) this.send(download.source.peer, download.request);
    else this.download = null;
  }

  // End of the epoch

  /**
   * Rejects the waiting writes. If members are lost, it also drops the buffered events, because theirs must not be
   * delivered. Repair resends the others.
   */
  protected onFrozen(): void {
    for (const { request } of this.waiting.takeWrites()) this.replica.output.reject(request.input.ticket, 'sealed');
    if (this.end.cut.lost.length > 0) this.broadcast.dropPending();
  }

  protected finalState(cut: Vector): FinalState<G> {
    return finalState(this.init.epoch, this.writers.ids, cut, this.replica.store);
  }

  // Timers

  protected advance(now: Micros): void {
    const { output } = this.replica;
    const { peers } = this.writers;
    if (!this.isJoining && !this.end.frozen)
      for (const write of this.salvage.take(output, this.broadcast.delivered)) repeatWrite(this.replica, write);
    this.resume(now);
    if (this.end.frozen) this.sealIfComplete();
    if (peers.length === 0) return;
    this.server.expire(now);
    if (this.download !== null) this.pollDownload(now, this.download);
    const asked = this.timer.gapDue(now, this.prng.pick(peers), this.prng);
    if (asked !== null) this.sendDigest(asked, { answered: true });
    this.sendPeriodicDigests(now);
  }

  /**
   * Serves the waiting requests that are ready, repeatedly because one put can unblock another. Rejects expired ones.
   */
  private resume(now: Micros): void {
    for (;;) {
      const ready = this.waiting.takeReady(this.broadcast.delivered);
      if (ready.length === 0) break;
      for (const { request } of ready) execute(this.replica, request);
    }
    for (const { request } of this.waiting.takeExpired(now)) this.rejectEarly(request);
  }

  protected protocolDeadline(): Micros {
    return Math.min(this.waiting.deadline, this.download?.deadline ?? Infinity);
  }

  status(): Status<G> {
    const { store, applied, authorship, isJoining } = this.replica;
    const isFull = this.replica.isBacklogFull(VALUE_BYTES);
    return this.statusWith({
      ready: !isJoining && !this.end.frozen && !isFull,
      detail: {
        ...this.broadcast.counters,
        ...this.salvage.counters,
        handed: applied.reduce((sum, counter) => sum + counter, 0),
        waiting: this.waiting.count,
        keys: store.size,
        stateBytes: store.bytes,
        quotaBytes: MAX_STATE_BYTES,
        malformed: this.malformed,
        forged: authorship.dropped,
        ...(isFull && { refusal: BACKLOG_FULL.detail }),
      },
    });
  }

  /** The delivered and stable events, for inspection. */
  get events(): Pick<CausalBroadcast, 'delivered' | 'stable' | 'find'> {
    return this.broadcast;
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter();
    const parts = [this.replica, this.end, this.timer, this.waiting, this.targets, this.server, this.download];
    for (const part of [...parts, this.pause, this.salvage]) part?.writeTo(state);
    return state.data([this.prng.state(), this.malformed]).digest();
  }
}
