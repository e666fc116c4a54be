/** @file Reads the events after a cursor. */
import { bytesToJson, toBase64 } from '@hypersync/consensus-kit';
import type { Json } from '@hypersync/interface';
import type { Replica } from '../replica.ts';
import type { Rumour } from '../rumour.ts';
import { batchAt, type GossipEvent } from '../store/items.ts';
import { eventOf } from '../views.ts';
import { encodeCursor, markOf, UNKNOWN_TAG, UNREAD, type Cursor, type Mark } from './cursor.ts';

/** A page ends with the rumour that reaches this size. */
const PAGE_BYTES = 256 * 1024;
/** Covers the JSON around a value, and limits a page to about a thousand events. */
const EVENT_BYTES = 256;

interface Gap {
  readonly origin: string | null;
  readonly count: number | null;
}

/** Reported when a cursor had to be replaced, so that nobody can tell which events the subscriber has missed. */
const UNKNOWN_GAP: Gap = { origin: null, count: null };

interface Page {
  readonly events: readonly GossipEvent[];
  readonly gaps: readonly Gap[];
  readonly cursor: Cursor;
  readonly bytes: number;
}

/** Returns the cursor of a subscriber that has read nothing. */
export function cursorAtStart({ writers }: Replica): Cursor {
  return { since: writers.since, inherited: 0, marks: [] };
}

/** Returns the cursor of a subscriber that wants only future events. */
export function cursorAtEnd({ writers, archive, store }: Replica): Cursor {
  const marks = store.frontier.map((counter, origin) => {
    const last = store.find(origin, counter);
    return last === null ? { counter, tag: UNKNOWN_TAG } : markOf(last);
  });
  return { since: writers.since, inherited: archive.inheritedEvents.length, marks };
}

/** Returns the next events after a cursor, the gaps among them, and the cursor that follows them. */
export function readPage(replica: Replica, given: Cursor): Page {
  const { writers, archive, store } = replica;
  const cursor = adopt(replica, given);
  const gaps: Gap[] = cursor === given ? [] : [UNKNOWN_GAP];
  const events = [...batchAt(archive.inheritedEvents, cursor.inherited)];
  const inherited = cursor.inherited + events.length;
  let bytes = sizeOf(events);
  if (inherited < archive.inheritedEvents.length) return { events, gaps, cursor: { ...cursor, inherited }, bytes };

  const length = Math.max(writers.count, cursor.marks.length);
  const marks = Array.from({ length }, (_, origin) => cursor.marks[origin] ?? UNREAD);
  const skipTo = (origin: number, counter: number): void => {
    const count = counter - marks[origin]!.counter;
    if (count <= 0) return;
    gaps.push({ origin: writers.nodes[origin]!, count });
    marks[origin] = { counter, tag: UNKNOWN_TAG };
  };
  for (const rumour of inTurns(writers.ids.map((_, origin) => store.after(origin, marks[origin]!.counter)))) {
    const next = rumour.isPinned ? archive.eventsIn(rumour) : [eventOf(replica, rumour)];
    skipTo(rumour.origin, rumour.counter - 1);
    marks[rumour.origin] = markOf(rumour);
    events.push(...next);
    bytes += sizeOf(next);
    if (bytes >= PAGE_BYTES) break;
  }
  if (bytes < PAGE_BYTES) for (const [origin, counter] of store.frontier.entries()) skipTo(origin, counter);
  return { events, gaps, cursor: { since: cursor.since, inherited, marks }, bytes };
}

/** Returns the cursor itself, or a replacement if it comes from before a seal or from another cluster. */
function adopt({ writers, archive, store }: Replica, cursor: Cursor): Cursor {
  const { since, self } = writers;
  // The subscriber may have read the inherited events before the seal.
  if (cursor.since !== since) return { since, inherited: archive.inheritedEvents.length, marks: [] };

  const isAhead = ({ counter }: Mark, origin: number): boolean => counter > (store.frontier[origin] ?? 0);
  // A mark comes from another cluster if its tag differs from that of the stored rumour, or if it counts more rumours
  // of this member than were published. A mark that is ahead for another origin may only mean that this member lags.
  const isForeign = (mark: Mark, origin: number): boolean => {
    if (isAhead(mark, origin)) return origin === self;
    const rumour = mark.tag === UNKNOWN_TAG || origin >= writers.count ? null : store.find(origin, mark.counter);
    return rumour !== null && markOf(rumour).tag !== mark.tag;
  };
  if (!cursor.marks.some(isForeign)) return cursor;
  const marks = cursor.marks.map((mark, origin) => (isAhead(mark, origin) || isForeign(mark, origin) ? UNREAD : mark));
  return { ...cursor, marks };
}

/** Takes the origins in round-robin order, so that a busy one does not starve the others. */
function* inTurns(origins: readonly Iterator<Rumour>[]): Generator<Rumour> {
  const open = new Set(origins);
  while (open.size > 0) {
    for (const origin of open) {
      const next = origin.next();
      if (next.done === true) open.delete(origin);
      else yield next.value;
    }
  }
}

function sizeOf(events: readonly GossipEvent[]): number {
  return events.reduce((sum, { value }) => sum + value.length + EVENT_BYTES, 0);
}

export function pageToJson({ events, gaps, cursor }: Page): Record<string, Json> {
  return {
    events: events.map(({ id, origin, value }) => ({ id, origin, value: valueToJson(value) })),
    gaps: gaps.map((gap) => ({ ...gap })),
    cursor: encodeCursor(cursor),
  };
}

/** Uses base64 also for text that consists largely of control characters, each of which takes six bytes in JSON. */
function valueToJson(value: Uint8Array): Json {
  const json = bytesToJson(value);
  return JSON.stringify(json).length > 2 * value.length + EVENT_BYTES ? { base64: toBase64(value) } : json;
}
