/** @file Records in the audit log which client has read or written keys under the configured prefixes. */
import { isUtf8 } from 'node:buffer';
import type { AccessOutcome, AccessRecorder, KeyAccess, Requester } from '@hypersync/access';
import { LIMITS, type JsonValue } from '@hypersync/base';
import { endOf, pointOf, spanOfPrefix, type Span } from '../access/key-space.ts';

type Facts = Readonly<Record<string, JsonValue>>;

/** The part of the audit log that records accesses. */
export interface KeyAccessSink {
  note(act: { readonly by: string; readonly event: string; readonly facts: Facts }): void;
}

/** How long accesses are collected for one entry. Hashing and syncing an entry for each would halve the write rate. */
const BATCH_MS = 100;
/**
 * The size at which a batch is written. A batch of this size plus one range of the longest keys still fits into a line
 * of the log.
 */
const BATCH_BYTES = 8 * 1024;
/** The bytes that a key takes in an entry in addition to its own length. */
const ITEM_BYTES = 16;
const PRINTABLE_ASCII = /^[ -~]*$/;
const CONTROL = /[\u0000-\u001f]/;

/** The accesses of one client that differ only in their keys and revisions. */
interface Batch {
  readonly by: string;
  readonly event: string;
  readonly facts: Record<string, JsonValue>;
  readonly keys: string[];
  readonly ends: string[];
  readonly leases: number[];
  readonly revisions: number[];
  bytes: number;
}

/**
 * Collects the accesses that overlap the prefixes, and logs them in batches. `close` logs the batches that are still
 * open.
 */
export class KeyAccessLog implements AccessRecorder {
  readonly #sink: KeyAccessSink;
  readonly #reads: readonly Span[];
  readonly #writes: readonly Span[];
  readonly #batches = new Map<string, Batch>();
  #timer: NodeJS.Timeout | null = null;

  constructor(
    sink: KeyAccessSink,
    prefixes: { readonly reads: readonly string[]; readonly writes: readonly string[] },
  ) {
    this.#sink = sink;
    this.#reads = prefixes.reads.map(spanOfPrefix);
    this.#writes = prefixes.writes.map(spanOfPrefix);
  }

  record(requester: Requester, accesses: readonly KeyAccess[], outcome: AccessOutcome): void {
    for (const access of accesses) {
      if (access.operation !== 'revoke') this.#recordKeys(requester, access, outcome);
      else if (this.#writes.length > 0) {
        // The puts that attached keys to a lease must precede its revocation in the log, so their batches are written
        // now.
        for (const open of this.#batches.values())
          if (open.keys.length > 0 && open.leases.length > 0) this.#write(open);
        const batch = this.#batchFor(requester, 'revoke', outcome, '');
        batch.leases.push(access.lease);
        this.#grow(batch, outcome, 0);
      }
    }
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    for (const batch of this.#batches.values()) this.#write(batch);
    this.#batches.clear();
  }

  #recordKeys(requester: Requester, access: Extract<KeyAccess, { keys: unknown }>, outcome: AccessOutcome): void {
    const { operation, keys, lease } = access;
    const isRead = operation === 'read' || operation === 'watch';
    // A read that failed has revealed nothing.
    const spans = isRead ? this.#reads : this.#writes;
    if (spans.length === 0 || (isRead && 'code' in outcome)) return;
    const first = pointOf(typeof keys === 'string' ? keys : keys.key);
    const last = typeof keys === 'string' ? undefined : keys.end;
    const end = last && endOf(last);
    if (!spans.some((span) => overlaps(span, first, end))) return;
    const bounds = (last === undefined ? [first] : [first, pointOf(last)]).map(shortened);
    const isText = bounds.every(isPlainText);
    const [key = '', shownEnd] = bounds.map(isText ? toText : toBase64);
    const batch = this.#batchFor(requester, operation, outcome, `${bounds.length}${isText}${lease === undefined}`);
    if (!isText) batch.facts['encoding'] = 'base64';
    batch.keys.push(key);
    if (lease !== undefined) batch.leases.push(lease);
    if (shownEnd !== undefined) batch.ends.push(shownEnd);
    this.#grow(batch, outcome, Math.max(key.length, first.length) + (last?.length ?? 0));
  }

  #batchFor(
    { name, address }: Requester,
    operation: KeyAccess['operation'],
    outcome: AccessOutcome,
    shape: string,
  ): Batch {
    const result = 'code' in outcome ? outcome.code : outcome.revision === null;
    const id = `${operation} ${shape} ${result} ${address} ${name}`;
    let batch = this.#batches.get(id);
    if (batch === undefined) {
      const event = operation === 'read' || operation === 'watch' ? 'keys.read' : 'keys.written';
      const facts = { address: address ?? null, operation, ...('code' in outcome && { code: outcome.code }) };
      batch = { by: name, event, facts, keys: [], ends: [], leases: [], revisions: [], bytes: 0 };
      this.#batches.set(id, batch);
      this.#timer ??= setTimeout(() => this.close(), BATCH_MS).unref();
    }
    return batch;
  }

  #grow(batch: Batch, outcome: AccessOutcome, bytes: number): void {
    if ('revision' in outcome && outcome.revision !== null) batch.revisions.push(outcome.revision);
    batch.bytes += bytes + ITEM_BYTES;
    if (batch.bytes >= BATCH_BYTES) this.#write(batch);
  }

  #write(batch: Batch): void {
    if (batch.bytes === 0) return;
    const facts = { ...batch.facts };
    for (const column of ['keys', 'ends', 'leases', 'revisions'] as const)
      if (batch[column].length > 0) facts[column] = batch[column].splice(0);
    batch.bytes = 0;
    this.#sink.note({ by: batch.by, event: batch.event, facts });
  }
}

function overlaps({ start, end }: Span, first: string, last: string | undefined): boolean {
  return first < end && (last === undefined ? first >= start : last > start);
}

/** Cuts a key to the store's limit. A longer key can occur only in a request that is refused. */
const shortened = (point: string): string => point.slice(0, LIMITS.storeKeyBytes);
const bytesOf = (point: string): Buffer => Buffer.from(point, 'latin1');
const isPlainText = (point: string): boolean =>
  PRINTABLE_ASCII.test(point) || (!CONTROL.test(point) && isUtf8(bytesOf(point)));
const toText = (point: string): string => (PRINTABLE_ASCII.test(point) ? point : bytesOf(point).toString());
const toBase64 = (point: string): string => bytesOf(point).toString('base64');

/**
 * Returns a filter for the entries of {@link KeyAccessLog}. The filter selects the entries with a key or range that
 * overlaps the prefix, and the revocations of the leases to which such keys were attached. It remembers those leases,
 * so it must see every entry, in order.
 */
export function prefixFilter(prefix: string): (facts: Facts) => boolean {
  const span = spanOfPrefix(prefix);
  const attached = new Set<unknown>();
  return ({ operation, keys, ends, leases, encoding }) => {
    const ids: readonly unknown[] = Array.isArray(leases) ? leases : [];
    if (operation === 'revoke') return ids.some((id) => attached.has(id));
    const decode = (text: string): Buffer => Buffer.from(text, encoding === 'base64' ? 'base64' : 'utf8');
    const endAt = (i: number): string | undefined => (Array.isArray(ends) ? endOf(decode(ends[i])) : undefined);
    const matches = Array.isArray(keys) ? keys.map((key, i) => overlaps(span, pointOf(decode(key)), endAt(i))) : [];
    for (const [i, id] of ids.entries()) if (matches[i] === true) attached.add(id);
    return matches.includes(true);
  };
}
