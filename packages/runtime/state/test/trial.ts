import assert from 'node:assert/strict';
import { join } from 'node:path';
import { isHyperSyncError } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import { encodeWrite } from '@hypersync/kv-model';
import type { KeyChange, KeyWatchBatch, KeyWatchRequest, RangeResult } from '@hypersync/network';
import { memoryBlobs } from '../src/checkpoint/blob-store.ts';
import { readRange } from '../src/reads/read-range.ts';
import { complete } from '../src/machine/work.ts';
import { encodeCommand, isInternal, type Command } from '../src/kv/commands/command.ts';
import { IndexFile } from '../src/kv/index/index-file.ts';
import { readLeasedKeys } from '../src/kv/keyspace/queries.ts';
import { Refusal, throwIfRefused } from '../src/kv/model/refusal.ts';
import { pageOf, responseTo } from '../src/kv/commands/responses.ts';
import type { Geometry } from '../src/kv/model/settings.ts';
import type { EpochRules } from '../src/kv/store-state.ts';
import { Watcher } from '../src/kv/watches/watchers.ts';
import { contains, Model, NOTHING, Refused } from './model.ts';
import { Replica } from './replica.ts';
import { Workload } from './workload.ts';

const EVERYTHING = { type: 'range', key: NOTHING, end: NOTHING } as const;

interface Watch {
  readonly replica: Replica;
  readonly request: KeyWatchRequest & { readonly revision: number };
  readonly watcher: Watcher;
  readonly remove: () => void;
  /** It is polled after one in this many commands. */
  readonly slowness: number;
  readonly seen: KeyChange[];
  revision: number;
}

/** Returns the result, or the reason for a refusal. */
function outcomeOf(work: () => unknown): unknown {
  try {
    return work();
  } catch (thrown) {
    if (thrown instanceof Refused) return thrown.message;
    if (thrown instanceof Refusal) return thrown.reason;
    if (isHyperSyncError(thrown) && 'reason' in thrown.details) return thrown.details['reason'];
    throw thrown;
  }
}

/**
 * Applies random commands to the model and to three replicas. The first writes every checkpoint at once. The others
 * write them late, fall behind, restart, lose their index and install the first one's checkpoints. Whenever the first
 * pauses in a command or in cleaning, it must answer like the model too.
 */
export class Trial {
  /** How often each outcome and each activity of the engine has occurred. */
  readonly counts = new Map<string, number>();
  readonly #seed: number;
  readonly #random: Prng;
  readonly #geometry: Geometry;
  readonly #rules: EpochRules;
  readonly #model: Model;
  readonly #workload: Workload;
  readonly #first: Replica;
  readonly #others: readonly Replica[];
  readonly #log: { value: Uint8Array; proposer: string; result: Uint8Array | null }[] = [];
  readonly #watches = new Set<Watch>();

  /** With a `directory`, the other replicas keep their indexes in real files. */
  constructor(seed: number, featureVersion: number, directory?: string) {
    const random = (this.#random = new Prng((this.#seed = seed)));
    this.#geometry = { bytes: random.pick([256, 1024]), records: random.pick([4, 16]) };
    const settings = { quotaBytes: random.pick([1000, 8000]), historyRevisions: random.pick([3, 30, 100_000]) };
    this.#rules = {
      ...settings,
      featureVersion,
      isMember: () => true,
      mayExpire: (voters) => voters.length > seed % 2,
    };
    this.#model = new Model(this.#rules);
    this.#workload = new Workload(random, this.#model);
    this.#first = new Replica(this.#geometry, this.#rules);
    this.#first.onPause = () => this.#checkPaused();
    this.#others = ['b', 'c'].map((name) => {
      const blobs = { ...memoryBlobs(), ...(directory && { indexFile: join(directory, `${seed}${name}`) }) };
      return new Replica(this.#geometry, this.#rules, blobs);
    });
  }

  async run(commands: number): Promise<void> {
    try {
      while (this.#log.length < commands) await this.#step();
    } catch (cause) {
      throw new Error(`seed ${this.#seed}, command ${this.#log.length}: ${(cause as Error).message}`, { cause });
    } finally {
      for (const { store } of [this.#first, ...this.#others]) await store.close();
    }
  }

  async #step(): Promise<void> {
    const { keyspace } = this.#first.store.state;
    if (this.#random.chance(1, 8)) this.#write();
    else this.#execute(this.#nextCommand());
    this.#checkCompaction(false);
    const [oldest, bytes] = [keyspace.log.segments[0]?.number ?? 1, keyspace.log.bytes];
    this.#first.captureIfDue();
    // Only the limit on the size of the history overrides a hold.
    this.#checkCompaction(bytes > 64 * this.#geometry.bytes);
    await this.#first.write();
    if ((keyspace.log.segments[0]?.number ?? 1) > oldest) this.#count('dropped');
    if (this.#first.store.state.isMerging) this.#count('merging');
    if (keyspace.relocations.size > 0) this.#count('relocated');
    this.#check(this.#first);
    for (const replica of this.#others) await this.#disturb(replica);
  }

  #nextCommand(): Command {
    const random = this.#random;
    const { leases, isMerging, isReclaiming } = this.#first.store.state;
    if (random.chance(1, isMerging || isReclaiming ? 4 : 30)) return { type: 'maintain' };
    if (this.#rules.featureVersion >= 3 && random.chance(1, 30)) {
      const renewals = leases.find(this.#workload.lease())?.renewals ?? 0;
      return { type: 'lease-ages', report: [{ renewals, ageMs: random.nextInt(5000) }] };
    }
    if (this.#rules.featureVersion >= 4 && random.chance(1, this.#model.keys.size === 0 ? 3 : 50))
      return { type: 'skip-revisions', revision: this.#model.revision + random.pick([0, 1, 1000]) };
    if (!random.chance(1, 20)) return this.#workload.command();
    const id = this.#workload.lease();
    return { type: 'expire', leases: [{ id, renewals: (leases.find(id)?.renewals ?? 0) + random.pick([0, 0, 1]) }] };
  }

  #write(): void {
    const write = this.#workload.write();
    const result = this.#decide(encodeWrite(write), 'a');
    const actual = outcomeOf(() => (throwIfRefused(result), this.#first.store.tookEffect(result)));
    assert.equal(
      actual,
      outcomeOf(() => this.#model.write(write)),
    );
  }

  #execute(command: Command): void {
    const model = this.#model;
    const { keyspace, leases, isMerging } = this.#first.store.state;
    const proposer = this.#random.pick(['a', 'b']);
    const isStale =
      command.type === 'expire' && command.leases.some((one) => leases.find(one.id)?.renewals !== one.renewals);
    const result = this.#decide(encodeCommand(command), proposer);
    const expected = outcomeOf(() => {
      const response = isStale ? null : model.execute(command, proposer, isMerging);
      // The store may start an empty revision, so that it can reclaim the space of abandoned restores.
      if (command.type === 'restore-begin' && keyspace.state.revision > model.revision) model.advance();
      return response && { ...response, revision: model.revision };
    });
    assert.deepEqual(isInternal(command) ? result : outcomeOf(() => responseTo(keyspace, command, result)), expected);
    this.#count(typeof expected === 'string' ? expected : command.type);
  }

  #decide(value: Uint8Array, proposer: string): Uint8Array | null {
    const result = this.#first.apply(value, proposer);
    this.#log.push({ value: Uint8Array.from(value), proposer, result });
    return result;
  }

  #checkCompaction(mayPassHold: boolean): void {
    const model = this.#model;
    const { compactRevision } = this.#first.store.state.keyspace.state;
    const wanted = Math.max(model.compactTo, model.revision - this.#rules.historyRevisions);
    const least = Math.max(model.compactRevision, Math.min(wanted, model.oldestHold));
    const most = Math.max(least, Math.min(model.revision, mayPassHold ? model.revision : model.oldestHold));
    assert(least <= compactRevision && compactRevision <= most, `compacted to ${compactRevision}`);
    model.compactRevision = compactRevision;
  }

  async #disturb(replica: Replica): Promise<void> {
    const random = this.#random;
    if (random.chance(1, 10)) await replica.write(random.between(1, 8), random.chance(4, 5));
    if (random.chance(1, 60) && replica.durable !== null) {
      await replica.store.close();
      if (random.chance(1, 3)) IndexFile.remove(replica.blobs.indexFile);
      await replica.reopen();
    }
    // Half of the time it is cut off, so that it misses segments which the others then drop.
    if (Math.floor(this.#log.length / 100) % 2 === this.#others.indexOf(replica)) return;
    const isBehind = (this.#first.durable?.applied ?? 0) > replica.applied;
    if (isBehind && random.chance(1, this.#log.length % 100 === 0 ? 2 : 30)) await replica.reopen(this.#first);
    for (const { value, proposer, result } of this.#log.slice(replica.applied)) {
      assert.deepEqual(replica.apply(value, proposer), result);
      replica.captureIfDue();
      this.#poll(replica);
    }
    for (const [position, hash] of replica.hashes) assert.equal(hash, this.#first.hashes.get(position));
    replica.hashes.clear();
    this.#check(replica);
  }

  /** The model applies a command only after the first replica, so it still has the state that readers must see. */
  #checkPaused(): void {
    const { state } = this.#first.store.state.keyspace;
    // A restore has taken effect before its command pauses, and cleaning may follow a compaction that the model lacks.
    const isComparable = state.compactRevision === this.#model.compactRevision;
    if (!isComparable || !this.#random.chance(1, 4)) return;
    this.#checkReads(this.#first);
    this.#count('paused');
  }

  /** Compares a replica that has applied all commands with the model. */
  #check(replica: Replica): void {
    this.#checkReads(replica);
    if (this.#watches.size < 9 && this.#random.chance(1, 10)) this.#watch(replica);
    this.#poll(replica);
  }

  #checkReads(replica: Replica): void {
    const model = this.#model;
    const { keyspace, leases } = replica.store.state;
    const { revision } = model;
    const range = this.#workload.range();
    for (const request of [range, ...(this.#random.chance(1, 4) ? [EVERYTHING] : [])])
      assert.deepEqual(
        outcomeOf(() => pageOf(keyspace, request)),
        outcomeOf(() => ({ ...model.range(request), revision })),
      );
    assert.deepEqual(keyspace.usage, model.usage);
    assert.equal(leases.size, model.leases.size);
    if (this.#random.chance(1, 8)) {
      for (const request of [range, EVERYTHING])
        assert.deepEqual(
          outcomeOf(() => complete(readRange(keyspace, { ...request, limit: 1, count: true })).count),
          outcomeOf(() => (model.range({ ...request, limit: 0 }) as RangeResult).entries.length),
        );
      for (const [id, { ttlSeconds }] of model.leases) {
        const keys = model.leased(id).map(({ key }) => key);
        assert.equal(leases.require(id).ttlSeconds, ttlSeconds);
        if (!replica.store.isBusy) assert.deepEqual(complete(readLeasedKeys(keyspace, id)), { keys, more: false });
        assert(leases.require(id).keys >= keys.length);
      }
    }
  }

  #watch(replica: Replica): void {
    const revision = Math.max(this.#workload.revision(), replica.store.state.keyspace.historyStart);
    const request = { ...this.#workload.keys(), revision, previous: true };
    const watcher = new Watcher(request, revision - 1, () => {});
    const [remove, slowness] = [replica.store.watchers.add(watcher), this.#random.pick([1, 1, 5, 30])];
    this.#watches.add({ replica, request, watcher, remove, slowness, seen: [], revision: revision - 1 });
  }

  #poll(replica: Replica): void {
    const { keyspace } = replica.store.state;
    const { changes, compactRevision, restoredAt } = this.#model;
    for (const watch of this.#watches) {
      if (watch.replica !== replica || !this.#random.chance(1, watch.slowness)) continue;
      const { request, watcher, seen } = watch;
      // Two in three watchers share their records, as those of the listeners do.
      const read = (): KeyWatchBatch =>
        request.revision % 3 === 0
          ? watcher.next(keyspace)
          : watcher.nextShared(keyspace, watcher.countWithin(1000) || undefined);
      const batch = outcomeOf(read) as KeyWatchBatch | 'compacted';
      if (batch === 'compacted' || this.#random.chance(1, 50)) {
        // Feature version 3 may reclaim the values that the changes of the compaction revision have replaced.
        const oldest = compactRevision + (this.#rules.featureVersion >= 3 ? 1 : 0);
        if (batch === 'compacted') assert(watch.revision + 1 < Math.max(oldest, restoredAt + 1));
        watch.remove();
        this.#watches.delete(watch);
        continue;
      }
      const wanted = changes.filter(
        ({ entry }) => entry.modRevision >= request.revision && contains(request, entry.key),
      );
      assert.deepEqual(batch.changes, wanted.slice(seen.length, seen.length + batch.changes.length));
      seen.push(...batch.changes);
      assert(batch.revision >= watch.revision, 'a watch went back');
      assert(batch.revision < (wanted[seen.length]?.entry.modRevision ?? Infinity), 'a watch skipped a change');
      assert(batch.revision >= (seen.at(-1)?.entry.modRevision ?? 0), 'a watch split a small revision');
      assert(watcher.isBehind || batch.revision >= keyspace.state.revision, 'a watch stopped early');
      watch.revision = batch.revision;
      if (batch.changes.length > 0) this.#count('watched');
    }
  }

  #count(what: string): void {
    this.counts.set(what, (this.counts.get(what) ?? 0) + 1);
  }
}
