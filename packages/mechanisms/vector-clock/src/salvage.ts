/**
 * @file Repeats the writes that a readmitted member finds after the damage in its former log. See the kit's `Salvage`.
 */
import { ByteReader, joinVectors, meetVectors, zeroVector, type Vector, type Writers } from '@hypersync/consensus-kit';
import type { LaterChanges } from '@hypersync/consensus-kit/salvage';
import { NO_SESSION_ID } from '@hypersync/interface';
import { decodeSiblings } from './dotted-store.ts';
import { DELETES, hasFlag, KEEPS_INHERITED, readEvent, type CausalEvent } from './event.ts';
import { CLOCK, siblingsKey } from './image.ts';
import type { Replica } from './replica.ts';

export type SalvagedWrite = Pick<CausalEvent, 'author' | 'counter' | 'context' | 'key' | 'value' | 'flags'>;

const NOTHING = new Uint8Array(0);
const VECTORS_IN_CLOCK = 3;

/**
 * Returns the values that the former writers left, followed by their removals. A put that a later write has replaced
 * counts only as a removal, because no context can name its repetition without covering this member's newer writes.
 */
export function readSalvagedWrites(
  changes: LaterChanges,
  former: readonly number[],
  writers: Writers,
): SalvagedWrite[] {
  const events = new Map<string, SalvagedWrite>();
  for (const event of eventsIn(changes, writers.count).filter(({ author }) => former.includes(author)))
    events.set(`${event.author}/${event.counter}`, { ...event, context: writers.padded(event.context) });

  // The event that wrote a value may have left the backlog. The values that it replaced are then unknown, so they stay
  // as siblings.
  const keepsAll = { context: zeroVector(writers.count), flags: KEEPS_INHERITED };
  const puts: SalvagedWrite[] = [];
  for (const [name, record] of changes) {
    if (record === null || !name.startsWith(siblingsKey(''))) continue;
    const key = name.slice(siblingsKey('').length);
    for (const { author, counter, value } of decodeSiblings(record, writers.count) ?? []) {
      if (!former.includes(author)) continue;
      puts.push(events.get(`${author}/${counter}`) ?? { author, counter, key, value, ...keepsAll });
      events.delete(`${author}/${counter}`);
    }
  }
  puts.sort((a, b) => a.author - b.author || a.counter - b.counter);
  const rest = events.values().map((event) => (changes.has(siblingsKey(event.key)) ? asRemoval(event) : event));
  const writes = [...puts, ...rest];

  // A checkpoint has no record of a deleted key, and may have lost others. The contexts show what was replaced.
  const replaced = new Map<string, Vector>();
  for (const { key, context } of writes) replaced.set(key, joinVectors(replaced.get(key) ?? context, context));
  const kept = writes.map((write) =>
    write.counter <= replaced.get(write.key)![write.author]! ? asRemoval(write) : write,
  );
  return kept.sort((a, b) => Number(hasFlag(a, DELETES)) - Number(hasFlag(b, DELETES)));
}

/** Makes a salvaged write again under this member's new writer ID, unless the write has been delivered. */
export function repeatWrite(replica: Replica, write: SalvagedWrite): void {
  const { store, broadcast } = replica;
  const { author, counter, key, value, flags = 0 } = write;
  if (counter <= broadcast.delivered[author]!) return;
  const context = meetVectors([write.context, broadcast.delivered]);
  if (hasFlag(write, DELETES) && store.survivors(key, { context, flags }).length === store.read(key).length) return;
  replica.write({ context, session: NO_SESSION_ID, sequence: 0, key, value, flags });
}

function asRemoval(write: SalvagedWrite): SalvagedWrite {
  return { ...write, value: NOTHING, flags: (write.flags ?? 0) | DELETES };
}

/**
 * Decodes the stored events. Their vectors are as long as the vectors in the clock record. If that record is lost,
 * every length is tried, and the length that decodes the most events is used.
 */
function eventsIn(changes: LaterChanges, writers: number): CausalEvent[] {
  const clock = new ByteReader(changes.get(CLOCK) ?? NOTHING);
  let counters = 0;
  for (; clock.ok && clock.remaining > 0; counters++) clock.varint();
  const widths = counters > 0 ? [counters / VECTORS_IN_CLOCK] : Array.from({ length: writers }, (_, i) => writers - i);
  const records = [...changes].flatMap(([key, record]) => (record !== null && key.startsWith('e/') ? [record] : []));
  let best: CausalEvent[] = [];
  for (const width of widths) {
    const events = records.flatMap((record) => {
      const reader = new ByteReader(record);
      const event = readEvent(reader, width);
      return reader.done() ? event : [];
    });
    if (events.length > best.length) best = events;
  }
  return best;
}
