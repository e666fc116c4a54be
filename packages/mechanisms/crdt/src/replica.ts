import { LIMITS } from '@hypersync/base';
import { ByteWriter, covers, encodeReceipt, invariant, positionFromReceipt, toRecord } from '@hypersync/consensus-kit';
import { SessionTable, StableOutput, type StateWriter, type Vector, type Writers } from '@hypersync/consensus-kit';
import { corruptRecord } from '@hypersync/consensus-kit/leaderless';
import { NO_SESSION_ID, type MechanismInit, type Micros, type NodeId, type Position } from '@hypersync/interface';
import { COUNTERS, MV_REGISTER } from './address.ts';
import { hasFeature, type CrdtConfig } from './config.ts';
import { decisionOf, type Origin } from './decisions.ts';
import { rangeOfDot, writeDelta, type Delta } from './delta.ts';
import { includesDot } from './dots.ts';
import { deltaOfEdit, removalOf, type Edit } from './edit.ts';
import { isImportRecord, type Entry } from './entry.ts';
import { supersededDots } from './keyed/import-records.ts';
import { finishPooled } from './packed.ts';
import { ReceiptTable, type Increment, type Receipt } from './receipts.ts';
import { ReplicaState } from './replica-state.ts';
import { DeltaLog, rangesBetween } from './replication/delta-log.ts';
import { contentBytes } from './sequence/content.ts';
import type { Restored } from './storage/image.ts';
import { ImageWriter } from './storage/image-writer.ts';
import type { Stability } from './sequence/tombstone-tracker.ts';
import { findResetShare, planAbsorption, planCancellation, planResets } from './types/corrections.ts';
import { readShare } from './types/counter.ts';
import type { Author } from './types/plan.ts';

type G = 'convergent';
type WriteId = Pick<Origin, 'session' | 'sequence'>;

/** A write that has been applied. Its last dot has the writer `author` and the counter `last`. */
export interface Applied {
  readonly position: Position<G>;
  readonly author: number;
  readonly last: number;
  /** False if the write is known to have changed nothing. */
  readonly hasEffect: boolean;
}

const NO_SESSION: WriteId = { session: NO_SESSION_ID, sequence: 0 };
/** A larger delta is not broadcast. Anti-entropy transfers it in parts. */
const MAX_BROADCAST_BYTES = LIMITS.messageBytes / 2;

/** A member's durable state. It applies local edits and peers' deltas, and logs, persists and delivers each change. */
export class Replica {
  readonly writers: Writers;
  readonly config: CrdtConfig;
  wall: Micros = 0;
  readonly #init: MechanismInit;
  /** Whether all members understand receipts and the resets of counters. Otherwise `#sessions` recognizes retries. */
  readonly #hasReceipts: boolean;
  #state: ReplicaState;
  #output: StableOutput<G>;
  #log: DeltaLog;
  #sessions = new SessionTable();
  #receipts = new ReceiptTable();
  #position: Position<G> | null = null;
  /** Local deltas to broadcast. Empty between steps. */
  readonly #outgoing: Uint8Array[] = [];

  constructor(init: MechanismInit, writers: Writers, config: CrdtConfig) {
    this.#init = init;
    this.writers = writers;
    this.config = config;
    this.#hasReceipts = hasFeature(init, 'stateRequests');
    this.#state = new ReplicaState(writers.count, 'journal');
    this.#log = new DeltaLog(this.#state.vector, config.maxLogDots);
    this.#output = new StableOutput(this.position);
  }

  restore({ vector, entries, parts, sessions, receipts }: Restored): void {
    if (!this.#state.restore(vector, entries, parts)) throw corruptRecord('crdt', 'r/...');
    this.#position = null;
    this.#output = new StableOutput(this.position);
    this.#log = new DeltaLog(vector, this.config.maxLogDots);
    this.#sessions = sessions;
    this.#receipts.restore(receipts);
  }

  get state(): ReplicaState {
    return this.#state;
  }

  get output(): StableOutput<G> {
    return this.#output;
  }

  get disk(): ImageWriter {
    return new ImageWriter(this.#output);
  }

  get author(): Author {
    return { self: this.writers.self, wall: this.wall, resetsCounters: this.#hasReceipts };
  }

  get position(): Position<G> {
    this.#position ??= {
      class: 'convergent',
      epoch: this.#init.epoch,
      root: this.#state.root(),
      frontier: toRecord(this.writers.ids, this.#state.vector),
    };
    return this.#position;
  }

  /** What counts toward the quota. Garbage has an allowance, so that a delete frees space while a member is absent. */
  get usedBytes(): number {
    return this.#state.bytes + Math.max(0, this.#state.garbageBytes - Math.floor(this.config.maxStateBytes / 2));
  }

  /** Looks up a client's write. It is `forgotten` if it is too old to know whether it has been applied. */
  findWrite({ session, sequence }: WriteId): Applied | 'new' | 'forgotten' {
    const found = (this.#hasReceipts ? this.#receipts : this.#sessions).find(session, sequence);
    if (typeof found === 'string') return found;
    if (isReceipt(found)) return this.#appliedAs(found);
    const position = positionFromReceipt(this.#init.epoch, this.writers.ids, found);
    return { position, author: this.writers.self, last: position.frontier[this.#init.self]!, hasEffect: true };
  }

  #appliedAs({ author, counter, length, effect }: Receipt): Applied {
    return { position: this.position, author, last: counter + length - 1, hasEffect: effect !== 'none' };
  }

  /** Applies a local edit. */
  commit(edit: Edit, { session, sequence }: WriteId = NO_SESSION): Applied {
    const author = this.writers.self;
    const delta = deltaOfEdit(this.#withResets(edit), this.#state.vector, author);
    const isJoined = this.#join(delta, { proposer: this.#init.self, session, sequence });
    invariant(isJoined, 'a local insertion has a parent');

    const before = delta.base[author]!;
    const length = delta.upTo[author]! - before;
    const receipt: Receipt = { author, counter: before + 1, length, session, sequence, effect: effectOf(edit) };
    const sendsReceipt = session !== NO_SESSION_ID && this.#hasReceipts;
    if (sendsReceipt) this.#receipts.add(receipt, incrementOf(edit, delta));
    else if (session !== NO_SESSION_ID)
      this.disk.session(this.#sessions, { session, sequence }, encodeReceipt(delta.upTo, this.position.root));

    if (this.writers.peers.length > 0) {
      const writer = new ByteWriter();
      writeDelta(writer, delta, sendsReceipt ? [receipt] : []);
      if (writer.length <= MAX_BROADCAST_BYTES) this.#outgoing.push(finishPooled(writer));
    }
    return this.#appliedAs(receipt);
  }

  /** Appends the resets that the edit's removals need. `planImportRecords` relies on their number and place. */
  #withResets(edit: Edit): Edit {
    if (!this.#hasReceipts) return edit;
    const resets = planResets(this.#state, edit.remove, this.writers.self);
    return resets.length === 0 ? edit : { ...edit, entries: [...edit.entries, ...resets] };
  }

  /**
   * Joins a peer's delta. If `canWrite` is true, it also removes the imports that have lost to a concurrent import, and
   * cancels each local write that another member has applied too. Returns false if the delta does not fit the state.
   */
  merge(delta: Delta, proposer: NodeId, canWrite: boolean): boolean {
    const receipts = delta.receipts?.filter((receipt) => !includesDot(this.#state.vector, receipt)) ?? [];
    if (!this.#join(delta, { proposer, ...NO_SESSION })) return false;
    const { self } = this.writers;
    const duplicates = this.#receipts
      .merge(receipts)
      .filter(({ author, effect }) => author === self && effect === 'cumulative');
    if (canWrite && duplicates.length > 0) this.commit(planCancellation(this.#state, self, duplicates));
    const imports = delta.entries.filter(isImportRecord);
    if (canWrite && imports.length > 0) {
      // The sender has already compared the arriving imports with the imports that it knew.
      const concurrent = this.#state.importRecords().filter((record) => !includesDot(delta.upTo, record));
      if (concurrent.length > 0)
        this.#resolveImports([...imports.filter((each) => this.#state.has(each)), ...concurrent]);
    }
    return true;
  }

  #resolveImports(records: readonly Entry[]): void {
    const superseded = supersededDots(this.#state, records);
    if (superseded.length > 0) this.commit(removalOf(superseded));
  }

  /**
   * Joins, logs, stores and delivers a delta. `StableOutput` holds back all later effects until the change is durable.
   */
  #join(delta: Delta, origin: Origin): boolean {
    const from = this.#state.vector;
    const change = this.#state.join(delta);
    if (change === null) return false;
    const to = this.#state.vector;
    invariant(covers(to, from), 'the version vector never falls', { from, to });
    this.#position = null;
    this.#log.record(change, to);
    this.disk.change(change, to);
    for (const key of change.names) this.#output.deliver(decisionOf(this.#state, key, origin, this.position));
    return true;
  }

  /** Folds the resets that other members left for this member's counter shares into those shares. */
  absorbResets(): void {
    const resets = this.#state.resetsFor(this.writers.self);
    if (resets.length > 0) this.commit(planAbsorption(this.#state, resets));
  }

  /**
   * Removes the resets of retired writers that apply to no share. Call it only when no share of those writers can still
   * arrive.
   */
  dropRetiredResets(): void {
    const resets = this.writers.retired.flatMap((writer) => this.#state.resetsFor(writer));
    const unused = resets.filter((reset) => findResetShare(this.#state, reset) === undefined);
    if (unused.length > 0) this.commit(removalOf(unused.map(rangeOfDot)));
  }

  /**
   * Removes the records of the imports that no concurrent one can follow any more.
   * @param matrix The last known vector of each writer.
   */
  dropImportRecords(matrix: readonly Vector[]): void {
    const records = this.#state.importRecords();
    if (records.length === 0) return;
    const vectors = this.writers.peers.map((peer) => matrix[peer]!);
    if (!vectors.every((vector) => covers(this.#state.vector, vector))) return;
    const stable = records.filter((record) => vectors.every((vector) => includesDot(vector, record)));
    if (stable.length === 0) return;
    this.#resolveImports(records); // they may have met at a member that could not write
    this.commit(removalOf(stable.map(rangeOfDot)));
  }

  compact({ known, heard, exposed }: Stability): void {
    this.#log.prune(known);
    if (this.#state.hasGarbage) this.#state.collectGarbage(known, heard, exposed);
  }

  /** Ends a step: persists the changed runs and receipts, and returns the deltas to broadcast. */
  flush(): Uint8Array[] {
    this.disk.runs(this.#state);
    this.disk.receipts(this.#receipts);
    return this.#outgoing.splice(0);
  }

  /** Whether a member with vector `theirs` lacks more than fits one part. This is much cheaper than encoding it. */
  isFarAheadOf(theirs: Vector): boolean {
    const { entries, parts } = this.#state.lookUp(rangesBetween(theirs, this.#state.vector));
    let bytes = entries.reduce((sum, { name, field, payload }) => sum + name.length + field.length + payload.length, 0);
    for (const { runs } of parts) for (const { content } of runs) bytes += contentBytes(content ?? '');
    return bytes > this.config.maxPartBytes;
  }

  /** Returns the delta for a member with vector `theirs`, and whether it describes the full state. */
  missing(theirs: Vector): { readonly delta: Delta; readonly whole: boolean } {
    const { delta, whole } = this.#log.missing(this.#state, theirs);
    return { delta: { ...delta, receipts: this.#receipts.beyond(theirs) }, whole };
  }

  counters(): Readonly<Record<string, number>> {
    const quotaBytes = this.config.maxStateBytes;
    return { ...this.#state.counters(), stateBytes: this.usedBytes, quotaBytes, logDots: this.#log.dots };
  }

  clone(): Replica {
    const copy = new Replica(this.#init, this.writers, this.config);
    copy.wall = this.wall;
    copy.#state = this.#state.clone();
    copy.#output = this.#output.clone();
    copy.#log = this.#log.clone();
    copy.#sessions = this.#sessions.clone();
    copy.#receipts = this.#receipts.clone();
    copy.#position = this.#position;
    return copy;
  }

  writeTo(state: StateWriter): void {
    writeDelta(state, this.#state.whole());
    for (const part of [this.#state, this.#output, this.#log, this.#sessions, this.#receipts]) part.writeTo(state);
    state.data(this.wall);
  }
}

/** Tells a result of `ReceiptTable` from the encoded position that `SessionTable` returns. */
function isReceipt(found: Receipt | Uint8Array): found is Receipt {
  return 'effect' in found;
}

function effectOf({ entries, insertions, remove }: Edit): Receipt['effect'] {
  // If two members apply one import, the import records decide which copy stays. As a `cumulative` write, that copy
  // could be cancelled as the duplicate, and neither would be left.
  if (entries.some(isImportRecord)) return 'idempotent';
  if (insertions.length > 0 || entries.some(({ type }) => type === MV_REGISTER || COUNTERS.includes(type)))
    return 'cumulative';
  return entries.length + remove.length > 0 ? 'idempotent' : 'none';
}

function incrementOf({ amount }: Edit, { entries }: Delta): Increment | null {
  return amount === undefined ? null : { key: entries[0]!.name, origin: readShare(entries[0]!).origin, amount };
}
