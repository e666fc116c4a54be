import { codes, errorFrom, HyperSyncError, invariant } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import { planForProcess } from '@hypersync/base/memory-plan';
import type { KeyedValues, NodeId } from '@hypersync/interface';
import { decodeWrite } from '@hypersync/kv-model';
import type { BlobRef } from '../checkpoint/blob-store.ts';
import type { Capture, Persistence } from '../checkpoint/persistence.ts';
import { UNCHANGED } from '../machine/key-value.ts';
import type { RecentValues } from '../machine/recent-values.ts';
import { BuiltInMachine } from '../machine/state-machine.ts';
import { complete, type Work } from '../machine/work.ts';
import { decodeCommand, encodeCommand, isCommand, type Command } from './commands/command.ts';
import type { KeyIndex } from './index/key-index.ts';
import { LeaseClock } from './leases/lease-clock.ts';
import { readKey } from './keyspace/queries.ts';
import { SweepPrefetcher } from './keyspace/sweep-prefetcher.ts';
import { bytesOfKey, keyOfText } from './model/record.ts';
import { isRefusal, Refusal } from './model/refusal.ts';
import { encodeResult } from './commands/responses.ts';
import { DEFAULT_STORE_SETTINGS } from './model/settings.ts';
import { StoreState, type EpochRules, type StoreResources } from './store-state.ts';
import { Watchers } from './watches/watchers.ts';

/**
 * The built-in state machine from feature version 2 on: a key-value store with history, transactions and leases, whose
 * memory use does not depend on the size of its data.
 *
 * Commands change only memory. A checkpoint makes them durable, and after a crash the mechanism delivers the later ones
 * again. The store on disk is therefore always that of some checkpoint.
 *
 * A long command pauses, and readers meanwhile see the state from before it. Only watchers, listings of a lease's keys
 * and checkpoints must wait. A paused command may be abandoned only by replacing the state.
 */
export class Store extends BuiltInMachine implements Persistence {
  readonly interval: Persistence['interval'];
  readonly watchers = new Watchers();
  readonly leaseClock: LeaseClock;
  /** Set when an epoch starts. */
  rules: EpochRules = { ...DEFAULT_STORE_SETTINGS, featureVersion: 2, isMember: () => true, mayExpire: () => true };
  /** The revision that `load` must exceed, so that revisions keep growing across epochs without total order. */
  revisionFloor = 0;
  /** Called after a command that may have made background work necessary. */
  onCommand: () => void = () => {};
  readonly #resources: StoreResources;
  readonly #recent: RecentValues | undefined;
  readonly #prefetcher: SweepPrefetcher;
  #state: StoreState;
  /** Indexes of replaced states, which earlier checkpoints may still be flushing. */
  #replaced: KeyIndex[] = [];
  /** Why the state cannot be used: it is being replaced, or a command failed halfway. */
  #unusable: HyperSyncError | null = null;
  #isBusy = false;
  /** The command that was begun last; null if that value was no valid command. */
  #lastCommand: Command | null = null;
  /** Resolved when the work in progress ends; null if nobody waits for that. */
  #idle: PromiseWithResolvers<void> | null = null;
  /** Resolves once the callers that waited for the last command have run. */
  #waitersTurn: Promise<void> | null = null;

  constructor(resources: Omit<StoreResources, 'plan'> & Partial<StoreResources>, recent?: RecentValues) {
    super();
    this.leaseClock = new LeaseClock(resources.now);
    this.#resources = { ...resources, plan: resources.plan ?? planForProcess(), now: this.leaseClock.now };
    this.#recent = recent;
    this.#prefetcher = new SweepPrefetcher(resources.geometry, () => (this.isUsable ? this.#state.keyspace : null));
    this.interval = { decisions: resources.geometry.records, bytes: resources.geometry.bytes };
    this.#state = StoreState.of(this.#resources, [], 0);
    this.#state.keyspace.onChange = this.watchers.changed;
  }

  get isUsable(): boolean {
    return this.#unusable === null;
  }

  get isLoading(): boolean {
    return this.#unusable?.code === codes.nodeNotRunning;
  }

  /** Whether a command or the cleaning for a checkpoint has begun and not ended. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  /** @throws HS-2020 while the state is being replaced, or the error of a command that failed halfway. */
  get state(): StoreState {
    if (this.#unusable !== null) throw this.#unusable;
    return this.#state;
  }

  get isCheckpointDue(): boolean {
    return this.#state.isCheckpointDue;
  }

  /** Returns the hashes of the dropped segments that long reads still need. */
  heldBlobs(): ReadonlySet<string> {
    return this.#state.keyspace.log.holds.expireAndList();
  }

  begin(value: Uint8Array, proposer: NodeId): Uint8Array | null | Work<Uint8Array | null> {
    const { state } = this;
    this.#recent?.add(value);
    const { revision, compactRevision } = state.keyspace.state;
    try {
      const begun = this.#begin(state, value, proposer);
      assertRevisions(state, revision, compactRevision);
      return begun;
    } catch (thrown) {
      throw this.#fail(thrown);
    }
  }

  #begin(state: StoreState, value: Uint8Array, proposer: NodeId): Uint8Array | null | Work<Uint8Array | null> {
    const from = state.keyspace.state.revision;
    this.#lastCommand = null;
    try {
      if (!isCommand(value)) {
        const write = decodeWrite(value);
        return write === null ? null : state.write(write, this.rules);
      }
      const command = (this.#lastCommand = decodeCommand(value, this.rules.featureVersion));
      if (command === null) throw new Refusal('malformed');
      if (command.type !== 'put') return this.#run(state, this.#execute(state, command, proposer));
      const result = state.put(command, this.rules);
      this.onCommand();
      return encodeResult(result, state.keyspace.state.revision);
    } catch (thrown) {
      if (!(thrown instanceof Refusal)) throw thrown;
      const to = state.keyspace.state.revision;
      invariant(to === from, 'a refused write changes nothing', { from, to });
      return thrown.encode();
    }
  }

  prepareCheckpoint(): Work {
    const { state } = this;
    return this.#run(state, state.clean(this.rules));
  }

  /** Resolves when the store is no longer busy. The store then stays idle until the next turn of the event loop. */
  async untilIdle(): Promise<void> {
    if (this.#isBusy) await (this.#idle ??= Promise.withResolvers<void>()).promise;
  }

  requestIn(value: Uint8Array): Uint8Array {
    const begun = this.#lastCommand;
    const joined = begun?.type === 'join' ? this.#state.joinedBy.get(begun) : undefined;
    if (joined === undefined && begun?.actor === undefined) return value;
    return encodeCommand({ ...(joined ?? begun!), actor: undefined });
  }

  tookEffect(result: Uint8Array | null): boolean {
    return result !== UNCHANGED && !isRefusal(result);
  }

  read(key: string): readonly Uint8Array[] {
    const { keyspace } = this.state;
    const version = complete(readKey(keyspace, keyOfText(key), keyspace.state.revision));
    return version === undefined ? [] : [new Uint8Array(keyspace.recordAt(version.locator)!.value)];
  }

  /** Returns all keys and values at once, so the caller must have checked their size. */
  entries(): readonly KeyedValues[] {
    const { keyspace } = this.state;
    const entries = keyspace.scan({ from: '', to: null }, keyspace.state.revision).map(([key, { locator }]) => ({
      key: bytesOfKey(key).toString(),
      values: [new Uint8Array(keyspace.recordAt(locator)!.value)],
    }));
    // Feature version 1 orders keys by UTF-16 code unit.
    return entries.toArray().sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  load(entries: Iterable<KeyedValues>): void {
    this.#replaced.push(this.#state.keyspace.index);
    this.#replace(StoreState.of(this.#resources, entries, this.revisionFloor));
  }

  /**
   * Continues from a later revision and without history, as after a restore. It bypasses the log, so it is only for
   * a state from which a new cluster starts.
   */
  skipToRevision(revision: number): void {
    const from = this.state.keyspace.state.revision;
    invariant(!this.#isBusy && revision >= from, 'only an idle store skips, and only forward', { from, revision });
    this.state.skipToRevision(revision, this.rules);
  }

  capture(): Capture {
    const { state } = this;
    const { log, index } = state.keyspace;
    if (this.#isBusy) throw new TypeError('the store cannot be captured in the middle of a command');
    try {
      state.seal(this.rules);
    } catch (thrown) {
      throw this.#fail(thrown);
    }
    const segments = [...log.segments];
    const { obsolete } = state.keyspace;
    const replaced = this.#replaced;
    return {
      meta: state.encode(),
      persist: async (write) => {
        await log.persist(segments, write);
        return segments;
      },
      settle: async () => {
        if (!replaced.includes(index)) for (const old of replaced.splice(0)) await old.close();
        await index.flush(segments.at(-1)?.number ?? 0, obsolete);
        void this.#prefetcher.run();
      },
    };
  }

  /** Refuses all use until the state has been replaced. Watches wait meanwhile, or end with a given `reason`. */
  suspend(reason = new HyperSyncError(codes.nodeNotRunning, 'The node is loading its state.')): void {
    this.#unusable = reason;
    this.#becomeIdle();
  }

  async open(meta: Uint8Array, segments: readonly BlobRef[]): Promise<void> {
    this.suspend();
    await this.close();
    const state = StoreState.decode(this.#resources, meta, segments);
    this.#replaced.push(state.keyspace.index);
    await state.keyspace.index.open(state.keyspace.log);
    this.#replaced.pop();
    state.leases.inheritTimes(this.#state.leases);
    this.#replace(state);
    this.onCommand();
  }

  /** Closes the index. No checkpoint may be in progress. */
  async close(): Promise<void> {
    this.#unusable ??= new HyperSyncError(codes.clusterStopped, 'The node has been stopped.');
    this.#becomeIdle();
    for (const index of [...this.#replaced.splice(0), this.#state.keyspace.index]) await index.close();
  }

  *#run<T>(state: StoreState, work: Work<T>): Work<T> {
    if (this.#waitersTurn !== null) yield this.#waitersTurn;
    this.#waitersTurn = null;
    const { revision, compactRevision } = state.keyspace.state;
    for (;;) {
      if (this.state !== state) throw new HyperSyncError(codes.nodeNotRunning, 'The state has been replaced.');
      this.#isBusy = true;
      let step: ReturnType<typeof work.next>;
      try {
        step = work.next();
        assertRevisions(state, revision, compactRevision);
      } catch (thrown) {
        throw this.#fail(thrown);
      }
      if (step.done === true) {
        this.#becomeIdle();
        return step.value;
      }
      yield step.value;
    }
  }

  #becomeIdle(): void {
    this.#isBusy = false;
    if (this.#idle === null) return;
    this.#idle.resolve();
    this.#idle = null;
    this.#waitersTurn = endOfTurn();
  }

  *#execute(state: StoreState, command: Command, proposer: NodeId): Work<Uint8Array | null> {
    const before = state.keyspace.state.revision;
    try {
      const result = yield* state.execute(command, proposer, this.rules);
      const hasSkipped = command.type === 'skip-revisions' && state.keyspace.state.revision > before;
      if (command.type === 'restore-commit' || hasSkipped) this.watchers.detach(before);
      this.onCommand();
      return result === null ? null : encodeResult(result, state.keyspace.state.revision);
    } catch (thrown) {
      if (thrown instanceof Refusal) return thrown.encode();
      throw thrown;
    }
  }

  #replace(state: StoreState): void {
    this.watchers.detach(this.#state.keyspace.state.revision);
    this.#state = state;
    state.keyspace.onChange = this.watchers.changed;
    this.#unusable = null;
    this.#becomeIdle();
  }

  /**
   * Makes the store unusable after a command has failed halfway. Applying the command again would apply parts of it
   * twice, so only a restart from the last checkpoint is safe.
   */
  #fail(thrown: unknown): HyperSyncError {
    this.#becomeIdle();
    return (this.#unusable = errorFrom(thrown));
  }
}

/**
 * Asserts that a command has left the revisions in order, given the revisions from before the command. Records and the
 * usage counted from them are not checked. They come from the disk, so an error in them is damage that can be repaired.
 */
function assertRevisions({ keyspace }: StoreState, before: number, compactedBefore: number): void {
  const { revision, compactRevision: compacted } = keyspace.state;
  invariant(revision >= before, 'the revision never falls', { from: before, to: revision });
  invariant(compacted >= compactedBefore, 'a compaction is never undone', { from: compactedBefore, to: compacted });
  invariant(compacted <= revision, 'the current revision is never compacted', { compacted, revision });
}
