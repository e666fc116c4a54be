import type { KeyWrite } from '@hypersync/kv-model';
import { decodeSavedEntries } from '@hypersync/network';
import type { Comparison, KeyChange, KeyEntry, KeyRange, KeyRequest, KeyResult } from '@hypersync/network';
import type { RangeRequest, SavedEntry, StoreResult } from '@hypersync/network';
import type { Command } from '../src/kv/commands/command.ts';
import { KEY_OVERHEAD } from '../src/kv/model/settings.ts';
import type { EpochRules } from '../src/kv/store-state.ts';

/** Entries by their key in hex, which sorts like the bytes. */
type Keys = Map<string, KeyEntry>;

/** Thrown with the reason for which the store must refuse a request. */
export class Refused extends Error {}

export const NOTHING = new Uint8Array();
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

export function contains({ key: start, end }: KeyRange, key: Uint8Array): boolean {
  if (end === undefined) return hex(start) === hex(key);
  return hex(start) <= hex(key) && (end.length === 0 || hex(key) < hex(end));
}

const sorted = (keys: Keys): KeyEntry[] => [...keys.keys()].sort().map((key) => keys.get(key)!);
const within = (keys: Keys, range: KeyRange): KeyEntry[] => sorted(keys).filter(({ key }) => contains(range, key));
const sizeOf = (keys: Keys): number =>
  keys.values().reduce((sum, { key, value }) => sum + key.length + value.length + KEY_OVERHEAD, 0);

/** The data model in its simplest form: a full copy of the keys for every revision. It has no limits but the quota. */
export class Model {
  revision = 1;
  /** The store may compact more than it was asked to, so the caller keeps this up to date. */
  compactRevision = 0;
  /** The highest revision up to which a request has asked for compaction. */
  compactTo = 0;
  restoredAt = 0;
  readonly changes: KeyChange[] = [];
  readonly leases = new Map<number, { ttlSeconds: number; holds: number; votes: Set<string> }>();
  restore: { id: number; exact: boolean; revision: number; bytes: Uint8Array } | null = null;
  readonly #rules: EpochRules;
  readonly #history = new Map<number, Keys>([[1, new Map()]]);

  constructor(rules: EpochRules) {
    this.#rules = rules;
  }

  get keys(): Keys {
    return this.#history.get(this.revision)!;
  }

  get usage(): { keys: number; bytes: number } {
    return { keys: this.keys.size, bytes: sizeOf(this.keys) };
  }

  get oldestHold(): number {
    return Math.min(...this.leases.values().map(({ holds }) => holds || Number.POSITIVE_INFINITY));
  }

  leased(id: number): KeyEntry[] {
    return sorted(this.keys).filter(({ lease }) => lease === id);
  }

  /** Starts a revision with these keys. */
  advance(keys = this.keys, revision = this.revision + 1): void {
    this.#history.set((this.revision = revision), keys);
  }

  range(request: RangeRequest, current = this.keys): KeyResult {
    const all = within(request.revision ? this.#at(request.revision) : current, request);
    const page = all.slice(0, request.limit || undefined);
    const entries = page.map((entry) => (request.keysOnly === true ? { ...entry, value: NOTHING } : entry));
    return { type: 'range', entries, more: page.length < all.length };
  }

  /** Returns false if the write has a condition that does not hold. */
  write({ key: text, value, expected }: KeyWrite): boolean {
    const key = new TextEncoder().encode(text);
    const held = this.keys.get(hex(key))?.value;
    if (expected !== undefined && (held && hex(held)) !== (expected === null ? undefined : hex(expected))) return false;
    this.#transact(value === null ? { type: 'delete', key } : { type: 'put', key, value });
    return true;
  }

  /** The caller leaves out stale votes, and says whether the store is still merging, which no request can see. */
  execute(command: Command, proposer: string, isMerging: boolean): StoreResult | null {
    switch (command.type) {
      case 'put':
      case 'delete':
      case 'txn':
        return this.#transact(command);
      case 'grant':
        if (this.leases.has(command.lease)) throw new Refused('lease-exists');
        this.#grant(command.lease, command.ttlSeconds, command.holdsHistory === true ? this.revision : 0);
        return { type: 'grant', lease: command.lease, ttlSeconds: command.ttlSeconds };
      case 'keep-alive':
        this.#lease(command.lease).votes.clear();
        return { type: 'keep-alive', lease: command.lease, ttlSeconds: this.#lease(command.lease).ttlSeconds };
      case 'renew':
        for (const id of command.leases) this.leases.get(id)?.votes.clear();
        return null;
      case 'revoke':
        this.#lease(command.lease);
        return { type: 'revoke', deleted: this.#end(command.lease) };
      case 'compact':
        this.#at(command.revision);
        this.compactTo = Math.max(this.compactTo, command.revision);
        return { type: 'compact' };
      case 'skip-revisions':
        if (this.keys.size === 0 && this.restore === null && command.revision > this.revision)
          this.advance(this.keys, (this.restoredAt = this.compactRevision = command.revision));
        return { type: 'skip-revisions' };
      case 'expire':
        for (const { id } of command.leases)
          if (this.leases.has(id) && this.#rules.mayExpire([...this.#lease(id).votes.add(proposer)])) this.#end(id);
        return null;
      case 'uptime':
      case 'lease-ages':
      case 'part':
      case 'join':
      case 'checkpoint':
      case 'maintain':
        return null;
      case 'restore-begin':
        if (this.restore?.id !== command.id || this.restore.exact !== command.exact) {
          if (isMerging) throw new Refused('restore-merging');
          if (this.leases.has(command.id) && command.id !== this.restore?.id) throw new Refused('lease-exists');
          if (this.restore !== null) this.#end(this.restore.id);
          this.#grant(command.id, 3600);
          this.restore = { ...command, bytes: NOTHING };
        }
        return { type: 'restore-begin', offset: this.restore.bytes.length };
      case 'restore-chunk':
      case 'restore-commit':
        return this.#continueRestore(command);
    }
  }

  #continueRestore(command: Extract<Command, { type: 'restore-chunk' | 'restore-commit' }>): StoreResult {
    const { restore } = this;
    if (restore?.id !== command.id) throw new Refused('restore-missing');
    this.#lease(restore.id).votes.clear();
    const abandon = (reason: string): never => {
      this.#end(restore.id);
      throw new Refused(reason);
    };
    const limit = (this.#rules.quotaBytes * (restore.revision === 0 ? 4 : 3)) / 3;
    if (command.type === 'restore-chunk' && command.offset === restore.bytes.length)
      restore.bytes = new Uint8Array(Buffer.concat([restore.bytes, command.bytes]));
    const { entries, rest } = decodeSavedEntries(restore.bytes, Number.POSITIVE_INFINITY);
    const revision = Math.max(this.revision, restore.revision, ...entries.map(({ modRevision }) => modRevision)) + 1;
    const restored = ({ key, value, lease, createRevision, modRevision, version }: SavedEntry): KeyEntry =>
      restore.exact && modRevision !== 0
        ? { key, value, lease, createRevision, modRevision, version }
        : { key, value, lease, createRevision: revision, modRevision: revision, version: 1 };
    const staged = new Map(entries.map((entry) => [hex(entry.key), restored(entry)]));
    if (sizeOf(staged) > limit) abandon('restore-full');
    if (command.type === 'restore-chunk') return { type: 'restore-chunk', offset: restore.bytes.length };
    if (command.length !== restore.bytes.length || rest.length > 0) abandon('restore-invalid');
    const keys = new Map([...(restore.exact ? [] : this.keys), ...staged]);
    if (sizeOf(keys) > Math.max(limit, this.usage.bytes)) abandon('restore-full');
    this.advance(keys, (this.restoredAt = this.compactRevision = revision));
    if (restore.exact) this.leases.clear();
    else this.leases.delete(restore.id);
    for (const { lease, ttlSeconds } of entries) if (lease && !this.leases.has(lease)) this.#grant(lease, ttlSeconds);
    this.restore = null;
    return { type: 'restore-commit', keys: staged.size };
  }

  #transact(request: KeyRequest): KeyResult {
    const [keys, changes] = [new Map(this.keys), [] as KeyChange[]];
    const result = this.#perform(request, keys, changes);
    if (sizeOf(keys) > Math.max(this.#rules.quotaBytes, this.usage.bytes)) throw new Refused('full');
    if (changes.length > 0) this.advance(keys);
    this.changes.push(...changes);
    return result;
  }

  #perform(request: KeyRequest, keys: Keys, changes: KeyChange[]): KeyResult {
    const modRevision = this.revision + 1;
    switch (request.type) {
      case 'range':
        return this.range(request, keys);
      case 'txn': {
        const succeeded = request.compare.every((comparison) => this.#holds(comparison));
        const results = request[succeeded ? 'success' : 'failure'].map((one) => this.#perform(one, keys, changes));
        return { type: 'txn', succeeded, results };
      }
      case 'delete': {
        const all = within(keys, request);
        const deleted = all.slice(0, request.limit);
        for (const previous of deleted) {
          const entry = { key: previous.key, value: NOTHING, createRevision: 0, modRevision, version: 0, lease: 0 };
          keys.delete(hex(entry.key));
          changes.push({ type: 'delete', entry, previous });
        }
        const previous = request.previous === true ? deleted : [];
        return { type: 'delete', deleted: deleted.length, more: deleted.length < all.length, previous };
      }
      case 'put': {
        const { key } = request;
        const previous = keys.get(hex(key));
        const value = request.value ?? previous?.value;
        const lease = request.lease === 'keep' ? previous?.lease : (request.lease ?? 0);
        if (value === undefined || lease === undefined) throw new Refused('key-missing');
        if (lease !== 0) this.#lease(lease);
        const [createRevision, version] = [previous?.createRevision ?? modRevision, (previous?.version ?? 0) + 1];
        const entry = { key, value, createRevision, modRevision, version, lease };
        keys.set(hex(key), entry);
        changes.push({ type: 'put', entry, ...(previous && { previous }) });
        return { type: 'put', ...(request.previous === true && previous && { previous }) };
      }
    }
  }

  #holds(comparison: Comparison): boolean {
    const orders = within(this.keys, comparison).map((entry) =>
      comparison.target === 'value'
        ? Buffer.compare(entry.value, comparison.operand)
        : entry[comparison.target] - comparison.operand,
    );
    if (orders.length === 0 && comparison.target === 'value') return false;
    return (orders.length === 0 ? [-Number(comparison.operand)] : orders).every(
      (order) => ({ '=': order === 0, '!=': order !== 0, '<': order < 0, '>': order > 0 })[comparison.operator],
    );
  }

  #at(revision: number): Keys {
    if (revision > this.revision) throw new Refused('future');
    if (revision < this.compactRevision) throw new Refused('compacted');
    return this.#history.get(revision)!;
  }

  #grant(id: number, ttlSeconds: number, holds = 0): void {
    this.leases.set(id, { ttlSeconds, holds, votes: new Set() });
  }

  #lease(id: number): { ttlSeconds: number; votes: Set<string> } {
    if (!this.leases.has(id)) throw new Refused('lease-missing');
    return this.leases.get(id)!;
  }

  #end(id: number): number {
    const success = this.leased(id).map(({ key }) => ({ type: 'delete', key }) as const);
    this.#transact({ type: 'txn', compare: [], success, failure: [] });
    this.leases.delete(id);
    if (this.restore?.id === id) this.restore = null;
    return success.length;
  }
}
