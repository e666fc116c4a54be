import {
  encodeReceipt,
  joinVectors,
  SessionTable,
  StableOutput,
  Writers,
  type StateWriter,
} from '@hypersync/consensus-kit';
import {
  MECHANISM_FEATURES,
  NO_SESSION_ID,
  type Effects,
  type MechanismInit,
  type Position,
} from '@hypersync/interface';
import { readConfig, type GossipConfig } from './config.ts';
import { Positions } from './positions.ts';
import type { Rumour } from './rumour.ts';
import { Archive } from './store/archive.ts';
import { DeliveryTracker } from './store/delivery-tracker.ts';
import { ImageWriter } from './store/image-writer.ts';
import type { Restored } from './store/image.ts';
import { itemsOf, type Item } from './store/items.ts';
import { RumourStore, type Span } from './store/rumour-store.ts';

/** The data of one member. It keeps memory, storage and the decisions for the application in step. */
export class Replica {
  readonly writers: Writers;
  readonly config: GossipConfig;
  readonly positions: Positions;
  /** Whether old events are evicted although a member lacks them. */
  readonly evicts: boolean;
  /** Whether imports replicate as pinned rumours. */
  readonly pins: boolean;
  readonly output: StableOutput<'convergent'>;
  readonly disk: ImageWriter;
  readonly store: RumourStore;
  readonly sessions: SessionTable;
  /** The local rumours of this step that have yet to be signed and sent. */
  readonly outgoing: Rumour[] = [];
  readonly #init: MechanismInit;
  readonly #archive: Archive;
  readonly #delivered: DeliveryTracker;
  #clockMoved = false;

  /**
   * @param source The durable state, or a replica to copy.
   * @throws RangeError if the durable state is corrupt.
   */
  constructor(init: MechanismInit, source: Restored | Replica) {
    this.#init = init;
    this.writers = new Writers(init);
    this.config = readConfig(init.config);
    this.positions = new Positions(init.epoch, this.writers);
    this.evicts = (init.featureVersion ?? 0) >= MECHANISM_FEATURES.absentMembers;
    this.pins = (init.featureVersion ?? 0) >= MECHANISM_FEATURES.stateRequests;
    this.sessions = source.sessions.clone();
    if (source instanceof Replica) {
      this.store = source.store.clone();
      this.output = source.output.clone();
      this.#archive = source.#archive.clone();
      this.#delivered = source.#delivered.clone();
    } else {
      this.store = this.#loadStore(source);
      this.output = new StableOutput(this.position);
      this.#archive = new Archive();
      this.#archive.inherit(itemsOf(source.past));
      // Only delivered rumours are pruned, but the stored vector may be older than the last pruning.
      this.#delivered = new DeliveryTracker(joinVectors(source.delivered, this.store.pruned));
      // A crash can lose a decision between the disk and the application, so redeliver all that are unconfirmed.
      for (const rumour of this.store.since(this.#delivered.vector)) this.#deliver(rumour);
    }
    this.disk = new ImageWriter(this.output);
  }

  #loadStore(restored: Restored): RumourStore {
    const { self, count } = this.writers;
    const store = new RumourStore(self, count, this.config.history, this.evicts ? this.config : null);
    if (store.restore(restored)) return store;
    throw new RangeError('gossip: the durable state is missing rumours that it must contain.');
  }

  get position(): Position<'convergent'> {
    return this.positions.of(this.store.frontier);
  }

  get archive(): Archive {
    this.#archive.catchUp(this.store.pinned);
    return this.#archive;
  }

  /** Whether further local rumours must wait until the earlier ones have reached a peer or, without eviction, all. */
  isBacklogFull(bytes: number, rumours = 1): boolean {
    if (this.evicts) {
      const { from, to } = this.store.displacedBy(bytes);
      return from <= to && to > this.store.sharedWith(this.writers.peers);
    }
    const backlog = this.store.ownUnstable;
    const { maxUnstableRumours, maxUnstableBytes } = this.config;
    return backlog.rumours + rumours > maxUnstableRumours || backlog.bytes + bytes > maxUnstableBytes;
  }

  publish(content: Omit<Rumour, 'origin' | 'counter'>): void {
    const origin = this.writers.self;
    const rumour = { origin, counter: this.store.frontier[origin]! + 1, ...content };
    this.take(rumour);
    this.outgoing.push(rumour);
    if (this.evicts) this.prune();
  }

  /** Stores and delivers a rumour. `StableOutput` holds back all later effects until the write is durable. */
  take(rumour: Rumour): void {
    this.store.add(rumour);
    this.disk.rumour(rumour);
    this.saveClock();
    if (rumour.session !== NO_SESSION_ID)
      this.disk.session(this.sessions, rumour, encodeReceipt(this.store.frontier, ''));
    this.#deliver(rumour);
  }

  #deliver(rumour: Rumour): void {
    if (rumour.isPinned) return this.#delivered.add(rumour.origin, rumour.counter);
    this.#delivered.enqueue(rumour);
    this.output.deliver(this.positions.decision(rumour, this.store.frontier));
  }

  /** Gives up the events that a peer has evicted, if the next rumour is stored or among those that are `arriving`. */
  skip(gap: Span, arriving: readonly Rumour[]): void {
    const { origin, to } = gap;
    const isNext = (rumour: Rumour): boolean => rumour.origin === origin && rumour.counter === to + 1;
    if (!this.store.canSkip(gap) || !(this.store.has(origin, to + 1) || arriving.some(isNext))) return;
    this.disk.forget(this.store.skip(gap));
    this.#delivered.skip(origin, to);
    this.saveClock();
  }

  /** Stores the next part of the inherited state. */
  inherit(items: readonly Item[]): void {
    const offset = this.#archive.inherited.length;
    this.#archive.inherit(items);
    this.disk.inherited(this.#archive.inherited, offset);
  }

  prune(): void {
    this.disk.forget(this.store.prune(this.#delivered.vector, this.writers.peers));
  }

  /** Stores the vectors at the end of this step. */
  saveClock(): void {
    this.#clockMoved = true;
  }

  takeEffects(): Effects<'convergent'> {
    if (this.#clockMoved) this.disk.clock(this.store.frontier, this.#delivered.vector);
    this.#clockMoved = false;
    const effects = this.output.take(this.position);
    this.#delivered.markDelivered(effects.deliver.length);
    return effects;
  }

  clone(): Replica {
    return new Replica(this.#init, this);
  }

  writeTo(state: StateWriter): void {
    for (const part of [this.output, this.store, this.#archive, this.#delivered, this.sessions]) part.writeTo(state);
  }
}
