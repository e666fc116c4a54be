import { LIMITS } from '@hypersync/base';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { AbiReader, AbiWriter, type KeyedValues, type NodeId } from '@hypersync/interface';
import { hasFeature } from '@hypersync/kv-model';
import type { KeyWrite, RestoreBeginRequest, StoreResult } from '@hypersync/kv-model';
import type { BlobRef, BlobStore } from '../checkpoint/blob-store.ts';
import { CHANGED, UNCHANGED } from '../machine/key-value.ts';
import { complete, type Work } from '../machine/work.ts';
import { clean, continueMerge, needsCleaning } from './keyspace/cleaner.ts';
import { decodeCommand, isCommand, type Command, type InternalCommand } from './commands/command.ts';
import { CommandParts } from './commands/command-parts.ts';
import { IsolatedKeyspace } from './keyspace/isolated-keyspace.ts';
import { count, emptyKeyspace, quotaSize, type KeyspaceState } from './keyspace/keyspace.ts';
import { readKeyspace, writeKeyspace } from './keyspace/keyspace-encoding.ts';
import type { LeaseVoters } from './leases/lease-ages.ts';
import { addExpiryVote } from './leases/lease-term.ts';
import { CLUSTER_OWNER, LeaseTable, type Lease } from './leases/leases.ts';
import { deleteKeysOf, requireKeysWithin } from './commands/leased-keys.ts';
import { reclaim } from './keyspace/reclaimer.ts';
import { keyOfText, type Locator } from './model/record.ts';
import { Refusal } from './model/refusal.ts';
import type { CommandResult } from './commands/responses.ts';
import { Restore } from './commands/restore.ts';
import type { Geometry, StoreSettings } from './model/settings.ts';
import { Transaction } from './commands/transaction.ts';
import { UptimeReports } from './leases/uptime-reports.ts';

/** What the current epoch contributes to the results of commands. */
export interface EpochRules extends StoreSettings, LeaseVoters {
  readonly featureVersion: number;
}

/** What the store takes from its node. */
export interface StoreResources {
  readonly blobs: BlobStore;
  readonly geometry: Geometry;
  readonly plan: MemoryPlan;
  /** Monotonic time in ms, for the local view of leases. */
  readonly now: () => number;
}

type RestoreStep = Extract<Command, { type: 'restore-chunk' | 'restore-commit' }>;

/** How long an interrupted restore can be resumed. */
const RESTORE_SECONDS = 3600;

/**
 * The replicated state of the store, and the deterministic effect of each command on it.
 *
 * A command may pause. Readers then see the state from before it: {@link IsolatedKeyspace} hides its records, and it
 * adds and removes leases only in its last step.
 */
export class StoreState {
  /** The command that each `join` has put together. */
  readonly joinedBy = new WeakMap<Command, Command>();
  readonly keyspace: IsolatedKeyspace;
  readonly leases: LeaseTable;
  readonly uptimeReports = new UptimeReports();
  readonly #parts = new CommandParts();
  readonly #geometry: Geometry;
  #restore: Restore | null = null;
  /** The revision up to which compaction is wanted. Leases that hold history can keep compaction from reaching it. */
  #compactTo = 0;
  /** The revision of a requested compaction whose space has yet to be reclaimed, or 0. It is 0 at feature version 2. */
  #reclaimBefore = 0;
  #wantsCleaning = false;
  /** Whether the cleaning for the coming checkpoint has been done. */
  #isCleaned = false;

  private constructor({ blobs, geometry, plan }: StoreResources, state: KeyspaceState, leases: LeaseTable) {
    this.keyspace = new IsolatedKeyspace(blobs, geometry, plan, state);
    this.leases = leases;
    this.#geometry = geometry;
  }

  /** Returns a state with these keys and no history. Its revision is above `after`. */
  static of(resources: StoreResources, entries: Iterable<KeyedValues>, after: number): StoreState {
    const store = new StoreState(resources, emptyKeyspace(after + 1), new LeaseTable(resources.now));
    const { keyspace } = store;
    const { state } = keyspace;
    for (const { key: text, values } of entries) {
      const key = keyOfText(text);
      const value = values.at(-1);
      if (value === undefined) continue;
      count(state.active, -1, key, keyspace.get(key));
      const unversioned = { createRevision: 0, modRevision: 0, version: 1, lease: 0, previous: 0 };
      count(
        state.active,
        1,
        key,
        keyspace.append({ kind: 'staged', space: state.active.id, key, value, ...unversioned }),
      );
    }
    if (after > 0 || state.active.keys > 0) state.active.revision = state.compactRevision = state.revision;
    return store;
  }

  get isCheckpointDue(): boolean {
    return this.keyspace.hasSealed || this.keyspace.log.fill >= 1 || this.#wantsCleaning || this.#isCleaned;
  }

  get isMerging(): boolean {
    return this.keyspace.state.mergeCursor !== null;
  }

  get needsCleaning(): boolean {
    return this.isReclaiming || needsCleaning(this.keyspace, this.#geometry);
  }

  /** Whether a requested compaction has taken effect and its space has yet to be reclaimed. */
  get isReclaiming(): boolean {
    return this.#reclaimBefore !== 0 && this.#reclaimBefore <= this.keyspace.state.compactRevision && !this.isMerging;
  }

  /** Applies a write in the encoding that every feature version has, with the results of that encoding. */
  write({ key: text, value, expected }: KeyWrite, rules: EpochRules): Uint8Array | null {
    const { keyspace } = this;
    const key = keyOfText(text);
    if (value !== null && key.length > LIMITS.storeKeyBytes) throw new Refusal('key-too-long');
    const size = value === null ? 0 : quotaSize(key, value.length);
    const { active, former } = keyspace.state;
    const free = rules.quotaBytes - active.bytes - former.bytes;
    // The common write needs no lookup beyond the one that `Keyspace.write` makes.
    if (expected !== undefined || value === null || size > free) {
      const old = keyspace.get(key);
      const held = expected == null || old === undefined ? null : keyspace.recordAt(old.locator)!.value;
      const isMet = expected == null ? old === undefined : held !== null && Buffer.compare(held, expected) === 0;
      if (expected !== undefined && !isMet) return UNCHANGED;
      if (value === null && old === undefined) return expected === undefined ? null : CHANGED;
      const growth = size - (old === undefined ? 0 : quotaSize(key, old.size));
      if (growth > 0 && growth > free) throw new Refusal('full', rules.quotaBytes);
    }
    keyspace.state.revision++;
    this.leases.addKeys(keyspace.write(key, value, 0)?.lease ?? 0, -1);
    this.#compact(rules);
    return expected === undefined ? null : CHANGED;
  }

  /** Like `execute` for a put, which is the most common command and never pauses. */
  put(request: Extract<Command, { type: 'put' }>, rules: EpochRules): StoreResult<Locator> {
    try {
      return new Transaction(this.keyspace, this.leases, rules.featureVersion, request.actor).runPut(
        request,
        rules.quotaBytes,
      );
    } finally {
      this.#compact(rules);
    }
  }

  /** @throws Refusal */
  *execute(command: Command, proposer: NodeId, rules: EpochRules): Work<CommandResult | null> {
    try {
      return yield* this.keyspace.isolate(this.#execute(command, proposer, rules));
    } finally {
      // A refusal that abandons a restore ends its lease, and may thereby delete keys.
      this.#compact(rules);
    }
  }

  /** Continues from a later revision and without history, as after a restore. */
  skipToRevision(revision: number, { featureVersion }: EpochRules): void {
    this.keyspace.state.revision = revision;
    this.keyspace.state.compactRevision = revision;
    if (hasFeature(featureVersion, 'lockClaims')) this.leases.claims.restoredAt = revision;
  }

  /**
   * Does the long part of `seal` in advance: bounds the history and cleans the log. No command may be applied between
   * the two calls.
   */
  *clean(rules: EpochRules): Work {
    if (this.#isCleaned) return;
    const { keyspace } = this;
    const { state } = keyspace;
    this.#compactTo = Math.max(this.#compactTo, this.#startOfLast(this.#historyBytes(rules)));
    // A held history may grow larger, but not without bound.
    const forced = this.#startOfLast(Math.max(64 * this.#geometry.bytes, rules.quotaBytes));
    state.compactRevision = Math.max(state.compactRevision, Math.min(this.#compactTo, this.leases.oldestHold), forced);
    keyspace.relocations.forgetBefore(keyspace.historyStart);
    const isReclaiming = this.#wantsCleaning && this.isReclaiming;
    if (!isReclaiming) yield* clean(keyspace, this.#geometry);
    else if (!(yield* reclaim(keyspace, this.#geometry, this.#reclaimBefore))) this.#reclaimBefore = 0;
    this.#isCleaned = true;
  }

  /** Prepares for a checkpoint: cleans the log and closes the open segment. */
  seal(rules: EpochRules): void {
    complete(this.clean(rules));
    this.keyspace.seal();
    this.keyspace.hasSealed = this.#wantsCleaning = this.#isCleaned = false;
  }

  /** Encodes everything but the records. A checkpoint calls it after `seal`. */
  encode(): Uint8Array {
    const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 16 * 1024);
    writeKeyspace(writer, this.keyspace.state);
    this.leases.write(writer);
    writer.uint(this.#compactTo);
    writer.flag(this.#restore !== null);
    this.#restore?.write(writer);
    this.keyspace.log.write(writer);
    // Each of the remaining parts is written only if it or a later one has content.
    const { relocations } = this.keyspace;
    const { claims } = this.leases;
    const hasWideIdsOrParts =
      claims.hasState || this.#parts.size > 0 || this.#leaseTables.some((table) => table.hasWideIds);
    const hasOwners = hasWideIdsOrParts || this.leases.hasOwners || this.#restore?.declaresLeases === true;
    const hasReclaiming = hasOwners || this.#reclaimBefore !== 0 || relocations.size > 0;
    const hasAges = hasReclaiming || this.leases.hasAges;
    if (hasAges || this.uptimeReports.size > 0) this.uptimeReports.write(writer);
    if (hasAges) this.leases.writeAges(writer);
    if (hasReclaiming) {
      writer.uint(this.#reclaimBefore);
      relocations.write(writer);
    }
    if (hasOwners) for (const table of this.#leaseTables) table.writeOwners(writer);
    if (this.#restore !== null && (hasWideIdsOrParts || this.#restore.declaresLeases))
      writer.flag(this.#restore.declaresLeases);
    if (hasWideIdsOrParts) {
      for (const table of this.#leaseTables) table.writeWideIds(writer);
      this.#parts.write(writer);
    }
    if (claims.hasState) claims.write(writer);
    return writer.written();
  }

  /** Decodes the output of `encode`. The caller must then open the key index of the result. */
  static decode(resources: StoreResources, meta: Uint8Array, segments: readonly BlobRef[]): StoreState {
    const reader = new AbiReader(meta, true);
    const store = new StoreState(resources, readKeyspace(reader), LeaseTable.read(reader, resources.now));
    store.#compactTo = reader.uint();
    store.#restore = reader.flag() ? Restore.read(reader) : null;
    store.keyspace.log.restore(reader, segments);
    if (!reader.atEnd) store.uptimeReports.read(reader);
    if (!reader.atEnd) store.leases.readAges(reader);
    if (!reader.atEnd) {
      store.#reclaimBefore = reader.uint();
      store.keyspace.relocations.read(reader);
    }
    if (!reader.atEnd) for (const table of store.#leaseTables) table.readOwners(reader);
    if (!reader.atEnd && store.#restore !== null) store.#restore.declaresLeases = reader.flag();
    if (!reader.atEnd) {
      for (const table of store.#leaseTables) table.readWideIds(reader);
      store.#parts.read(reader);
    }
    if (!reader.atEnd) store.leases.readClaims(reader);
    reader.end();
    return store;
  }

  get #isEmpty(): boolean {
    return this.keyspace.usage.keys === 0 && this.#restore === null;
  }

  get #leaseTables(): readonly LeaseTable[] {
    return this.#restore === null ? [this.leases] : [this.leases, this.#restore.leases];
  }

  *#execute(command: Command, proposer: NodeId, rules: EpochRules): Work<CommandResult | null> {
    const { keyspace, leases } = this;
    switch (command.type) {
      case 'put':
      case 'delete':
      case 'txn':
        return yield* new Transaction(keyspace, leases, rules.featureVersion, command.actor).run(
          command,
          rules.quotaBytes,
        );
      case 'grant': {
        const { ttlSeconds, holdsHistory } = command;
        const { id: lease, wideId } = hasFeature(rules.featureVersion, 'alternativeStoreIds')
          ? leases.idsForGrant(command.lease, command.wideLease)
          : { id: command.lease, wideId: command.wideLease };
        const owner = command.actor?.owner ?? (holdsHistory === true ? clusterOwner(rules) : '');
        leases.grant(lease, ttlSeconds, holdsHistory === true ? keyspace.state.revision : 0, owner, wideId);
        return { type: 'grant', lease, ttlSeconds };
      }
      case 'keep-alive': {
        const lease = leases.require(command.lease, command.actor);
        leases.renew(lease);
        const claim = command.claim && leases.claims.take(keyspace, lease, command.claim);
        return { type: 'keep-alive', lease: lease.id, ttlSeconds: lease.ttlSeconds, ...(claim && { claim }) };
      }
      case 'renew':
        return { type: 'renew', ttlSeconds: command.leases.map((id) => leases.renewIfVisible(id, command.actor)) };
      case 'revoke':
        return { type: 'revoke', deleted: yield* this.#revoke(command) };
      case 'compact':
        keyspace.checkRevision(command.revision);
        this.#compactTo = Math.max(this.#compactTo, command.revision);
        if (hasFeature(rules.featureVersion, 'idleReclamation'))
          this.#reclaimBefore = Math.max(this.#reclaimBefore, command.revision);
        return { type: 'compact' };
      case 'skip-revisions':
        if (this.#isEmpty && command.revision > keyspace.state.revision) this.skipToRevision(command.revision, rules);
        return { type: 'skip-revisions' };
      case 'restore-begin':
        return { type: 'restore-begin', offset: (yield* this.#beginRestore(command, rules)).offset };
      case 'restore-chunk':
      case 'restore-commit':
        return yield* this.#continueRestore(command, rules);
      case 'expire':
        yield* this.#expire(command, proposer, rules);
        return null;
      case 'uptime':
        this.uptimeReports.add(proposer, command);
        return null;
      case 'lease-ages':
        leases.addAgeReport(proposer, command.report, rules);
        return null;
      case 'part':
        return { type: 'part', locator: this.#parts.add(keyspace, proposer, command.bytes, rules.isMember) };
      case 'join':
        this.joinedBy.set(command, this.#join(command, proposer, rules));
        return yield* this.#execute(this.joinedBy.get(command)!, proposer, rules);
      case 'checkpoint':
        // Every cleaning ends with a checkpoint.
        this.#wantsCleaning = true;
        return null;
      case 'maintain':
        if (this.isMerging) yield* continueMerge(keyspace, this.#geometry);
        else this.#wantsCleaning = this.needsCleaning;
        return null;
    }
  }

  #join({ parts, digest }: Extract<Command, { type: 'join' }>, proposer: NodeId, rules: EpochRules): Command {
    const encoded = this.#parts.join(this.keyspace, proposer, parts, digest);
    const command = isCommand(encoded) ? decodeCommand(encoded, rules.featureVersion) : null;
    if (command?.type === 'put' || command?.type === 'delete' || command?.type === 'txn') return command;
    throw new Refusal('malformed');
  }

  #compact({ historyRevisions }: EpochRules): void {
    const { state } = this.keyspace;
    this.#compactTo = Math.max(this.#compactTo, state.revision - historyRevisions);
    if (this.#compactTo > state.compactRevision)
      state.compactRevision = Math.max(state.compactRevision, Math.min(this.#compactTo, this.leases.oldestHold));
  }

  /** Returns the size to which a checkpoint compacts the history. */
  #historyBytes({ quotaBytes }: EpochRules): number {
    return Math.max(4 * this.#geometry.bytes, quotaBytes / 8);
  }

  /** Returns the oldest revision of a history that has about this many bytes. */
  #startOfLast(bytes: number): number {
    const { log, state } = this.keyspace;
    let sum = 0;
    const beyond = log.segments.findLast(({ writtenBytes }) => (sum += writtenBytes) > bytes);
    return beyond === undefined ? 0 : Math.min(beyond.lastRevision + 1, state.revision);
  }

  /** Stops at the limit on deleted keys. The members vote again for the remaining leases. */
  *#expire({ leases }: Extract<InternalCommand, { type: 'expire' }>, voter: NodeId, rules: EpochRules): Work {
    const ended = new Set<Lease>();
    let deleted = 0;
    for (const { id, renewals } of leases) {
      const claim = this.leases.claims.find(id);
      if (claim?.renewals === renewals && addExpiryVote(claim, voter, rules)) this.leases.claims.remove(claim);
      const lease = this.leases.find(id);
      if (lease?.renewals !== renewals || ended.has(lease)) continue;
      if (!addExpiryVote(lease, voter, rules)) continue;
      ended.add(lease);
      deleted += yield* deleteKeysOf(this.keyspace, lease);
      if (deleted >= LIMITS.deleteKeys) break;
      yield;
    }
    for (const lease of ended) this.#removeLease(lease);
  }

  /** Returns the number of deleted keys. */
  *#revoke({ lease: id, holderStopped, actor }: Extract<Command, { type: 'revoke' }>): Work<number> {
    const { leases } = this;
    const claim = holderStopped === true ? leases.claims.findReleasable(id, actor) : undefined;
    let deleted = 0;
    if (claim === undefined || leases.find(id) !== undefined) {
      const lease = leases.require(id, actor);
      if (actor?.deletable !== undefined) yield* requireKeysWithin(this.keyspace, lease, actor.deletable);
      deleted = yield* this.#endLease(lease);
    }
    if (claim !== undefined) leases.claims.remove(claim);
    return deleted;
  }

  /** Deletes a lease and its keys. Returns their number. */
  *#endLease(lease: Lease): Work<number> {
    const deleted = yield* deleteKeysOf(this.keyspace, lease);
    this.#removeLease(lease);
    return deleted;
  }

  #removeLease(lease: Lease): void {
    this.leases.remove(lease);
    if (lease.id === this.#restore?.id) this.#restore = this.keyspace.state.staged = null;
  }

  *#beginRestore(request: RestoreBeginRequest, rules: EpochRules): Work<Restore> {
    const current = this.#restore;
    if (current?.id === request.id && current.exact === request.exact) return current;
    if (this.isMerging) throw new Refusal('restore-merging');
    if (request.id !== current?.id && this.leases.find(request.id)) throw new Refusal('lease-exists', request.id);
    if (current !== null) yield* this.#endLease(this.leases.require(current.id));
    this.leases.grant(request.id, RESTORE_SECONDS, 0, clusterOwner(rules));
    // Only the records of past revisions are reclaimed. If nothing else is written, the revision has to advance here,
    // or the records of abandoned restores would pile up.
    const { state } = this.keyspace;
    if (this.#startOfLast(this.#historyBytes(rules)) === state.revision) state.revision++;
    this.#restore = new Restore(request);
    this.#restore.begin(this.keyspace);
    return this.#restore;
  }

  *#continueRestore(command: RestoreStep, { quotaBytes, featureVersion }: EpochRules): Work<StoreResult<Locator>> {
    const { keyspace, leases } = this;
    const restore = this.#restore;
    if (restore?.id !== command.id) throw new Refusal('restore-missing');
    const lease = leases.require(command.id);
    leases.renew(lease);
    try {
      if (command.type === 'restore-chunk') {
        if (command.offset === restore.offset) yield* restore.add(keyspace, command.bytes, quotaBytes, featureVersion);
        return { type: 'restore-chunk', offset: restore.offset };
      }
      const keys = yield* restore.commit(keyspace, leases, command.length, quotaBytes, featureVersion);
      this.#restore = null;
      yield* continueMerge(keyspace, this.#geometry);
      return { type: 'restore-commit', keys };
    } catch (thrown) {
      if (thrown instanceof Refusal) yield* this.#endLease(lease);
      throw thrown;
    }
  }
}

const clusterOwner = ({ featureVersion }: EpochRules): string =>
  hasFeature(featureVersion, 'leaseOwners') ? CLUSTER_OWNER : '';
