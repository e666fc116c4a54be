import {
  Authorship,
  joinVectors,
  raised,
  SessionTable,
  StableOutput,
  Writers,
  zeroVector,
  type Authored,
  type FrontierCut,
  type StateWriter,
  type Vector,
} from '@hypersync/consensus-kit';
import {
  MECHANISM_FEATURES,
  NO_SESSION_ID,
  type DurableImage,
  type Effects,
  type MechanismInit,
  type Position,
} from '@hypersync/interface';
import { CausalBroadcast } from './causal-broadcast.ts';
import { readConfig, type VectorClockConfig } from './config.ts';
import { DottedStore, type Snapshot } from './dotted-store.ts';
import { encodeAttestation, statementOf, type CausalEvent } from './event.ts';
import { readImage } from './image.ts';
import { ImageWriter } from './image-writer.ts';
import { encodeReceipt, Positions } from './positions.ts';
import { Merge } from './snapshots/merge.ts';
import type { MessageOf } from './wire.ts';

/** The part of an event that a client chooses. */
export type Write = Omit<CausalEvent, 'author' | 'counter' | 'past' | 'signature'>;

const NOTHING = new Uint8Array(0);

/** One member's copy of the state. It applies events and snapshots, persists them and delivers the changes. */
export class Replica {
  readonly writers: Writers;
  readonly config: VectorClockConfig;
  readonly positions: Positions;
  /** Whether the feature version allows events with flags, such as deletes. */
  readonly hasFlags: boolean;
  /** Whether the feature version allows snapshots, and so a backlog that does not reach back to every member. */
  readonly hasSnapshots: boolean;
  output: StableOutput<'causal'>;
  broadcast: CausalBroadcast;
  store = new DottedStore();
  sessions = new SessionTable();
  authorship: Authorship<CausalEvent, MessageOf<'events' | 'chunk'>>;
  /** Local events to broadcast at the end of this step. Empty between steps. */
  readonly outgoing: CausalEvent[] = [];
  readonly #init: MechanismInit;
  #merge: Merge | null = null;
  /** The number of writers in the first epoch of the lineage; see `statementOf`. */
  readonly #founders: number;
  /** The keys to persist at the end of this step, and whether to persist the clock. */
  readonly #changedKeys = new Set<string>();
  #hasClockChanged = false;
  /** The decisions that the application is known to have received, in this run or an earlier one. */
  #applied: Vector;
  /** A `joining` member has no state yet. An `entering` one has not yet marked its storage with this epoch. */
  #phase: 'joining' | 'entering' | 'running';

  constructor(init: MechanismInit) {
    const writers = new Writers(init);
    const { self, count, since, nodes, active } = writers;
    this.#init = init;
    this.#founders = init.lineage?.writers.filter((writer) => writer.since === since).length ?? count;
    this.writers = writers;
    this.config = readConfig(init.config);
    this.positions = new Positions(init.epoch, writers);
    this.hasFlags = (init.featureVersion ?? 0) >= MECHANISM_FEATURES.stateRequests;
    this.hasSnapshots = (init.featureVersion ?? 0) >= MECHANISM_FEATURES.absentMembers;
    this.broadcast = new CausalBroadcast(self, count, this.config, active);
    const { signs } = this.config;
    const domain = 'hypersync vector-clock';
    this.authorship = new Authorship({ self: init.self, members: nodes, epoch: since, domain, signs });
    this.#applied = zeroVector(count);
    this.#phase = writers.isContinued ? 'joining' : 'entering';
    this.output = new StableOutput(this.position);
  }

  /** Loads the durable state. Returns the stored cut, or null if the storage is empty. */
  restore(durable: DurableImage): FrontierCut | null {
    const restored = readImage(durable, this.#init.epoch, this.writers);
    if (restored === null) return null;
    const { delivered, stable, events } = restored;
    this.#phase = restored.epoch === this.#init.epoch ? 'running' : 'entering';
    this.broadcast.restore(delivered, stable, events);
    // Without snapshots, an event is pruned only once all members have it.
    if (!this.hasSnapshots) for (const peer of this.writers.peers) this.broadcast.acknowledge(peer, stable);
    this.output = new StableOutput(this.position);
    this.#applied = restored.applied;
    this.store = restored.store;
    this.sessions = restored.sessions;
    // A crash can lose a decision between the disk and the application, so redeliver all that are unconfirmed.
    for (const event of this.broadcast.since(restored.applied)) this.#deliver(event);
    for (const event of this.broadcast.unsigned) this.authorship.make(this.output, event, this.statementOf);
    return restored.cut;
  }

  readonly statementOf = (event: CausalEvent): Uint8Array => statementOf(event, this.#founders);

  get isJoining(): boolean {
    return this.#phase === 'joining';
  }

  /** Whether a merge is under way. Until it ends, the state matches no vector and must not be used. */
  get isMerging(): boolean {
    return this.#merge !== null;
  }

  get disk(): ImageWriter {
    return new ImageWriter(this.output);
  }

  get applied(): Vector {
    return this.#applied;
  }

  /** The current position. Used as a context, it covers every sibling that a read returns now. */
  get position(): Position<'causal'> {
    return this.positions.of(this.broadcast.delivered);
  }

  /** Whether a write of this size must wait until all members have more of the earlier ones. */
  isBacklogFull(bytes: number): boolean {
    if (this.hasSnapshots) return false;
    const backlog = this.broadcast.ownUnstable;
    return backlog.events >= this.config.maxUnstableEvents || backlog.bytes + bytes > this.config.maxUnstableBytes;
  }

  /** Marks the storage with this epoch, once, and extends the vectors in it. */
  enterEpoch(): void {
    if (this.#phase !== 'entering') return;
    this.#phase = 'running';
    this.disk.markEpoch(this.#init.epoch, this.writers);
    this.#hasClockChanged = true;
    for (const event of this.broadcast.since(this.broadcast.stable)) this.disk.event(event);
  }

  write({ context, session, sequence, key, value, flags }: Write): CausalEvent {
    const author = this.writers.self;
    const past = this.broadcast.delivered;
    const put = {
      author,
      counter: past[author]! + 1,
      past,
      context,
      session,
      sequence,
      key,
      value,
      signature: NOTHING,
    };
    const event = flags ? { ...put, flags } : put;
    this.receive(event);
    this.spread(this.authorship.make(this.output, event, this.statementOf));
    return event;
  }

  /** Queues local events that are ready to send. Stores each signature, so that the event can be resent later. */
  spread(made: readonly Authored<CausalEvent>[]): void {
    for (const { item, signature } of made) {
      const event = signature.length === 0 ? item : { ...item, signature };
      if (event !== item && this.broadcast.sign(event)) this.disk.event(event);
      this.#attest(event);
      this.outgoing.push(event);
    }
  }

  receive(event: CausalEvent): void {
    for (const delivered of this.broadcast.receive(event)) this.#apply(delivered);
  }

  /** Applies and persists an event. `StableOutput` holds back all later effects until the write is durable. */
  #apply(event: CausalEvent): void {
    this.store.apply(event);
    this.#attest(event);
    this.#changedKeys.add(event.key);
    this.disk.event(event);
    this.#hasClockChanged = true;
    if (event.session !== NO_SESSION_ID) this.disk.session(this.sessions, event, encodeReceipt(event));
    this.#deliver(event);
  }

  #attest(event: CausalEvent): void {
    if (!this.hasSnapshots || event.signature.length === 0) return;
    this.store.attest(event, encodeAttestation(event));
    this.#changedKeys.add(event.key);
  }

  #deliver(event: CausalEvent): void {
    this.output.deliver(this.positions.decision(event, this.store.read(event.key)));
  }

  beginMerge(snapshot: Snapshot): void {
    // The merge starts in the next step, so that this one persists none of it.
    this.#merge = Merge.begin(snapshot, this.store);
  }

  /** Advances the merge, if any. Its last step persists all of it in one atomic write. */
  continueMerge(): void {
    if (this.#merge?.advance(this.store, this.isJoining ? null : this.broadcast.delivered) !== true) return;
    const { snapshot, changes } = this.#merge;
    this.#merge = null;
    if (this.isJoining) this.#phase = 'entering';
    this.enterEpoch();
    this.disk.forget(this.broadcast.skipTo(snapshot.vector), this.store.size);
    this.#applied = joinVectors(this.#applied, this.broadcast.stable);
    this.#hasClockChanged = true;
    for (const [key, record] of changes) {
      this.disk.record(key, record);
      this.output.deliver(this.positions.merged(this.position, key, this.store.read(key)));
    }
    for (const event of this.broadcast.drain()) this.#apply(event);
  }

  /** Ends a step: prunes the backlog, and persists each changed record once. */
  takeEffects(): Effects<'causal'> {
    const pruned = this.broadcast.prune(this.#applied, this.hasSnapshots ? this.config : null);
    if (pruned !== null) this.disk.forget(pruned, this.store.size);
    for (const key of this.#changedKeys) this.disk.siblings(key, this.store.read(key));
    if (this.#hasClockChanged || pruned !== null) this.disk.clock(this.broadcast, this.#applied);
    this.#changedKeys.clear();
    this.#hasClockChanged = false;

    const effects = this.output.take(this.position);
    for (const { position } of effects.deliver) {
      this.#applied = raised(this.#applied, this.writers.ids.indexOf(position.dot.node), position.dot.counter);
    }
    return effects;
  }

  clone(): Replica {
    const copy = new Replica(this.#init);
    copy.output = this.output.clone();
    copy.broadcast = this.broadcast.clone();
    copy.store = this.store.clone();
    copy.sessions = this.sessions.clone();
    copy.authorship = this.authorship.clone();
    copy.#applied = this.#applied;
    copy.#merge = this.#merge?.clone() ?? null;
    copy.#phase = this.#phase;
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#merge?.writeTo(state);
    for (const part of [this.output, this.broadcast, this.store, this.sessions, this.authorship]) part.writeTo(state);
    state.data([this.#applied, this.#phase]);
  }
}
