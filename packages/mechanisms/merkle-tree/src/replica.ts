import {
  Authorship,
  encodeReceipt,
  SessionTable,
  StableOutput,
  Writers,
  type Authored,
  type FrontierCut,
  type StateWriter,
  type Vector,
} from '@hypersync/consensus-kit';
import { NO_SESSION_ID, type DurableImage, type MechanismInit, type Position } from '@hypersync/interface';
import { readConfig, tracksCausality, type MerkleTreeConfig } from './config.ts';
import { readImage } from './image.ts';
import { ImageWriter } from './image-writer.ts';
import { KeyedSet, type Change, type PeerRows } from './keyed-set.ts';
import { Positions } from './positions.ts';
import { Merge } from './repair/merge.ts';
import { markAbsent, outcomeOf } from './requests/outcomes.ts';
import { statementOf, writeRow, type Row } from './row.ts';
import { isServable, type Delivery } from './signed-rows.ts';
import { decisionsOf, StepBatch, type Origin } from './step-batch.ts';
import { versionIn } from './versions.ts';

const NO_SESSION: Origin = { session: NO_SESSION_ID, sequence: 0 };

/** One member's copy of the state. It applies writes and repairs, persists them and delivers the changes. */
export class Replica {
  readonly writers: Writers;
  readonly config: MerkleTreeConfig;
  readonly positions: Positions;
  readonly batch = new StepBatch();
  output: StableOutput<'convergent'>;
  set: KeyedSet;
  sessions = new SessionTable();
  authorship: Authorship<Row, Delivery>;
  /** The time of the last `clock` input in ticks, or 0. */
  wall = 0;
  readonly #init: MechanismInit;
  #merge: Merge | null = null;
  /** A `joining` member has no state yet. An `entering` one has not yet marked its storage with this epoch. */
  #phase: 'joining' | 'entering' | 'running';

  constructor(init: MechanismInit) {
    this.#init = init;
    this.writers = new Writers(init);
    this.config = readConfig(init.config);
    const { ids, nodes, since, isContinued } = this.writers;
    const { signs } = this.config;
    this.positions = new Positions(init.epoch, ids);
    this.set = new KeyedSet(ids, { isCausal: tracksCausality(init), signs });
    this.authorship = new Authorship({
      self: init.self,
      members: nodes,
      epoch: since,
      signs,
      domain: 'hypersync rows',
    });
    this.output = new StableOutput(this.position);
    this.#phase = isContinued ? 'joining' : 'entering';
  }

  /** Loads the durable state. Returns the stored cut, or null if the storage is empty. */
  restore(durable: DurableImage): FrontierCut | null {
    const restored = readImage(durable, this.#init.epoch, this.writers);
    if (restored === null) return null;
    this.#phase = restored.epoch === this.#init.epoch ? 'running' : 'entering';
    this.set.restore(restored.rows, restored.vector, restored.clock);
    this.sessions = restored.sessions;
    this.output = new StableOutput(this.position);
    const unsigned = this.config.signs ? restored.rows.filter((row) => !isServable(row)) : [];
    for (const row of unsigned) this.authorship.make(this.output, versionIn(row)!, statementOf);
    return restored.cut;
  }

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

  get position(): Position<'convergent'> {
    return this.positions.of(this.set);
  }

  /** Marks the storage with this epoch, once. */
  enterEpoch(): void {
    if (this.#phase !== 'entering') return;
    this.#phase = 'running';
    this.disk.begin(this.#init.epoch, this.writers, this.set);
  }

  write(key: string, kind: Row['kind'], value: Uint8Array, origin: Origin = NO_SESSION): void {
    this.issue(this.set.next(this.writers.self, key, kind, value, this.wall), origin);
  }

  /** Applies and spreads this member's next row. */
  issue(row: Row, origin: Origin = NO_SESSION): void {
    this.#record(this.set.apply(row), origin);
    this.spread(this.authorship.make(this.output, row, statementOf));
  }

  /** Queues local rows that are ready to send. Stores each signature, so that the row can be served later. */
  spread(made: readonly Authored<Row>[]): void {
    for (const { item, signature } of made) {
      const row = signature.length === 0 ? item : { ...item, signature };
      const stored = row === item ? null : this.set.sign(row);
      if (stored !== null) this.disk.row(stored);
      this.batch.spread(row);
    }
  }

  /** Applies a peer's write, which must be its next. */
  apply(row: Row): void {
    this.#record(this.set.apply(row));
  }

  /** Merges a peer's state: at once if it differs little, and otherwise from the next step on. */
  merge(rows: PeerRows, vector: Vector): void {
    this.#merge = new Merge(rows, vector, this.isJoining);
    if (this.#merge.isSmall) this.continueMerge(Number.POSITIVE_INFINITY);
  }

  /** Advances the merge, if any. Its last step persists all of it in one atomic write. */
  continueMerge(budget?: number): void {
    if (this.#merge?.advance(this.set, budget) !== true) return;
    const { records, changed } = this.#merge;
    this.#merge = null;
    if (this.isJoining) this.#phase = 'entering';
    this.enterEpoch();
    this.disk.merged(records, this.set);
    for (const row of changed) this.batch.changed(row, NO_SESSION);
  }

  /** Persists a change. `StableOutput` holds back all later effects until the write is durable. */
  #record(change: Change, origin: Origin = NO_SESSION): void {
    this.disk.change(change, this.set);
    for (const row of change.written) this.batch.changed(row, origin);
    for (const row of change.deleted ?? []) this.batch.changed(row, origin);
  }

  /** Emits the decisions and replies of this step, all with one position. Returns the rows to broadcast. */
  flush(): readonly Row[] {
    if (this.batch.isEmpty) return [];
    const { changes, writes, rows } = this.batch.take();
    const { position, set } = this;
    for (const decision of decisionsOf(changes, set.tree, position, this.writers)) this.output.deliver(decision);
    if (writes.length === 0) return rows;
    const receipt = encodeReceipt(set.vector, position.root);
    for (const { ticket, session, sequence, reply, wasAbsent } of writes) {
      const stored = wasAbsent && set.isCausal ? markAbsent(receipt) : receipt;
      if (session !== NO_SESSION_ID) this.disk.session(this.sessions, { session, sequence }, stored);
      this.output.resolve(ticket, outcomeOf(reply, position, wasAbsent));
    }
    return rows;
  }

  clone(): Replica {
    const copy = new Replica(this.#init);
    copy.output = this.output.clone();
    copy.set = this.set.clone();
    copy.sessions = this.sessions.clone();
    copy.authorship = this.authorship.clone();
    copy.wall = this.wall;
    copy.#merge = this.#merge?.clone() ?? null;
    copy.#phase = this.#phase;
    return copy;
  }

  writeTo(state: StateWriter): void {
    this.#merge?.writeTo(state);
    const { set } = this;
    state.list([...set.rows()], writeRow);
    state.data([set.vector, set.horizon, set.counters, Array.from(set.tombstones, ({ key }) => key)]);
    state.data([this.wall, this.#phase]);
    for (const part of [this.output, this.sessions, this.authorship]) part.writeTo(state);
  }
}
