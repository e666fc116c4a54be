/** @file Exports the events and read-only keys, and imports those of a backup that are missing. */
import {
  Checksum,
  compareKeys,
  decodeUtf8,
  encodeUtf8,
  sameBytes,
  scanKeys,
  validateKey,
} from '@hypersync/consensus-kit';
import {
  NO_SESSION_ID,
  type ScanRequest,
  type StateEntry,
  type StateResult,
  type TypedValue,
} from '@hypersync/interface';
import type { Replica } from '../replica.ts';
import { VALUE_BYTES } from '../rumour.ts';
import { Archive } from '../store/archive.ts';
import { batchAt, encodeBatch, isEvent, type GossipEvent, type Item } from '../store/items.ts';
import { NO_ORIGIN, ORIGIN_BYTES, UNKEYED, type PastRumour } from '../store/transferred-state.ts';
import { retainedEvents } from '../views.ts';
import type { Refusal } from './refusals.ts';

const EVENT = 'event';
const MAX_ARCHIVE_MIB = 96;
/** The events are one entry, so a single step must be able to scan or import all of them. */
const MAX_EVENTS = 150_000;
const MAX_EVENT_MIB = 64;
const TOO_MANY_EVENTS: Refusal = {
  reason: 'too-large',
  detail: `A cluster can restore ${MAX_EVENTS} events of ${MAX_EVENT_MIB} MiB in total, including those of earlier restores.`,
};
const NO_SESSION = { session: NO_SESSION_ID, sequence: 0 } as const;

/** Answers a scan. The events are the values of one key, and the saved form of each is its origin. */
export function scan(replica: Replica, request: ScanRequest): StateResult<'scan'> {
  const { archive } = replica;
  const events = retainedEvents(replica);
  function* from(first: string): Generator<string> {
    let areEventsDue = events.length > 0 && compareKeys(first, UNKEYED) <= 0;
    for (const key of archive.keys.from(first)) {
      if (areEventsDue && compareKeys(key, UNKEYED) > 0) {
        areEventsDue = false;
        yield UNKEYED;
      }
      yield key;
    }
    if (areEventsDue) yield UNKEYED;
  }
  const typed = ({ origin, value }: GossipEvent): TypedValue =>
    request.form === 'saved' ? { type: EVENT, value, saved: encodeUtf8(origin) } : { type: EVENT, value };
  return scanKeys({ from }, request, (key) =>
    key === UNKEYED ? events.map(typed) : archive.valuesOf(key).map((value) => ({ value })),
  );
}

/** Imports the events and keys that this member lacks. If it returns a refusal, it has imported nothing. */
export function importEntries(replica: Replica, entries: readonly StateEntry[]): Refusal | null {
  for (const { key, values } of entries) {
    if (values.length === 0) return { reason: 'invalid', detail: 'An imported key needs at least one value.' };
    const reason = values.some(({ value }) => value.length > VALUE_BYTES) ? 'too-large' : validateKey(key);
    if (reason !== null) return { reason };
    if (key === UNKEYED && areTooMany(values)) return TOO_MANY_EVENTS;
  }
  const byKey = new Map(entries.map(({ key, values }) => [key, values]));
  const items = [...byKey].flatMap(([key, values]) =>
    key === UNKEYED ? missingEvents(replica, values) : changedValues(replica, key, values),
  );
  if (items.length === 0) return null;
  return replica.pins ? pin(replica, items) : publishAgain(replica, items);
}

function areTooMany(events: readonly { readonly value: Uint8Array }[]): boolean {
  const bytes = events.reduce((sum, { value }) => sum + value.length, 0);
  return events.length > MAX_EVENTS || bytes > MAX_EVENT_MIB * 1024 * 1024;
}

function changedValues({ archive }: Replica, key: string, values: readonly TypedValue[]): readonly Item[] {
  const held = archive.valuesOf(key);
  const isSame = held.length === values.length && values.every(({ value }, i) => sameBytes(value, held[i]!));
  return isSame ? [] : values.map(({ value }) => ({ key, value }));
}

/**
 * Returns the saved events that have no counterpart here. Counters start again after a seal and in a new cluster, so
 * events are matched one to one by value, and by origin if both sides preserve it. An event inherited from another
 * mechanism has no origin.
 */
function missingEvents(replica: Replica, values: readonly TypedValue[]): readonly Item[] {
  const hasOrigins = replica.pins && values.some(({ saved }) => saved !== undefined);
  const contentOf = ({ origin, value }: PastRumour): string =>
    `${hasOrigins ? origin : NO_ORIGIN}:${checksumOf(value)}`;

  const missing = new Map<string, GossipEvent>();
  const idsByContent = new Map<string, string[]>();
  for (const typed of values) {
    const event = { origin: originOf(typed), value: typed.value };
    const content = contentOf(event);
    const ids = idsByContent.get(content);
    const id = `restored:${content}:${ids?.length ?? 0}`;
    if (ids === undefined) idsByContent.set(content, [id]);
    else ids.push(id);
    missing.set(id, { id, origin: event.origin, value: event.value });
  }

  // Match first by ID (an earlier import has restored the event), then by content, and last by value alone.
  const held = retainedEvents(replica);
  const unmatched = held.filter(({ id }) => !missing.has(id));
  for (const { id } of held) missing.delete(id);
  const inherited: GossipEvent[] = [];
  for (const event of unmatched) {
    const ids = idsByContent.get(contentOf(event)) ?? [];
    let id = ids.pop();
    while (id !== undefined && !missing.has(id)) id = ids.pop();
    if (id !== undefined) missing.delete(id);
    else if (event.origin === NO_ORIGIN) inherited.push(event);
  }
  return withoutValuesOf([...missing.values()], inherited);
}

/** Leaves out, for each of `others`, the last event with its value. */
function withoutValuesOf(events: readonly GossipEvent[], others: readonly GossipEvent[]): readonly GossipEvent[] {
  if (others.length === 0) return events;
  const byValue = Map.groupBy(events, ({ value }) => checksumOf(value));
  const matched = new Set<GossipEvent | undefined>();
  for (const { value } of others) matched.add(byValue.get(checksumOf(value))?.pop());
  return events.filter((event) => !matched.has(event));
}

function checksumOf(value: Uint8Array): string {
  const checksum = new Checksum();
  checksum.add(value);
  return checksum.hex;
}

function originOf({ type, saved }: TypedValue): string {
  if (type !== EVENT || saved === undefined || saved.length > ORIGIN_BYTES) return NO_ORIGIN;
  return decodeUtf8(saved) ?? NO_ORIGIN;
}

/** Publishes restored items as pinned rumours, which are never evicted. */
function pin(replica: Replica, items: readonly Item[]): Refusal | null {
  if (replica.archive.bytes + Archive.sizeOf(items) > MAX_ARCHIVE_MIB * 1024 * 1024) {
    const detail = `Inherited and restored data may take ${MAX_ARCHIVE_MIB} MiB together. Restore into a new cluster.`;
    return { reason: 'full', detail };
  }
  const events = items.filter(isEvent);
  if (events.length > 0 && areTooMany([...replica.archive.restoredEvents, ...events])) return TOO_MANY_EVENTS;

  const stamp = replica.store.total;
  for (let offset = 0; offset < items.length;) {
    const batch = batchAt(items, offset);
    replica.publish({ ...NO_SESSION, value: encodeBatch({ stamp, items: batch }), isPinned: true });
    offset += batch.length;
  }
  return null;
}

/** Publishes restored events as ordinary rumours, at a feature version that has no pinned rumours. */
function publishAgain(replica: Replica, items: readonly Item[]): Refusal | null {
  const bytes = items.reduce((sum, { value }) => sum + value.length, 0);
  if (!items.every(isEvent) || replica.isBacklogFull(bytes, items.length)) {
    const detail = 'To restore keys, or more events than the backlog holds, first run hypersync feature-version raise.';
    return { reason: 'unsupported', detail };
  }
  for (const { value } of items) replica.publish({ ...NO_SESSION, value });
  return null;
}
