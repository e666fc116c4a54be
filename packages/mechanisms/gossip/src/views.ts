/** @file The events of a replica, as reads, backups and the next epoch see them. */
import { ByteWriter, Checksum, writeVector } from '@hypersync/consensus-kit';
import type { Replica } from './replica.ts';
import type { Rumour } from './rumour.ts';
import type { GossipEvent } from './store/items.ts';
import { HISTORY_BYTES } from './store/retention.ts';
import { UNKEYED } from './store/transferred-state.ts';

export function eventOf({ writers }: Replica, { origin, counter, value }: Rumour): GossipEvent {
  return { id: `${writers.since}:${writers.ids[origin]}:${counter}`, origin: writers.nodes[origin]!, value };
}

/** Returns every event that this member holds up to its frontier, oldest first. */
export function retainedEvents(replica: Replica): readonly GossipEvent[] {
  const { archive, store } = replica;
  const published = interleave(replica, (origin) => [...store.after(origin, 0)]);
  return [...archive.inheritedEvents, ...archive.restoredEvents, ...published];
}

/** Returns the read history, oldest first. Each published event displaces an inherited one. */
export function recentEvents(replica: Replica): readonly GossipEvent[] {
  const { archive, store } = replica;
  const inherited = archive.inheritedEvents.slice(store.total - store.pinned.length);
  return [...inherited, ...recentlyRestored(replica), ...interleave(replica, (origin) => store.historyOf(origin))];
}

function recentlyRestored({ archive, config }: Replica): readonly GossipEvent[] {
  const sizes = new Map<string, { readonly count: number; readonly bytes: number }>();
  const recent: GossipEvent[] = [];
  for (const event of archive.restoredEvents.toReversed()) {
    const { count, bytes } = sizes.get(event.origin) ?? { count: 0, bytes: 0 };
    if (count >= config.history || bytes >= HISTORY_BYTES) continue;
    sizes.set(event.origin, { count: count + 1, bytes: bytes + event.value.length });
    recent.push(event);
  }
  return recent.reverse();
}

/** Merges the events of all origins so that the newest of each comes in the last round. */
function interleave(replica: Replica, rumoursOf: (origin: number) => readonly Rumour[]): readonly GossipEvent[] {
  const all = replica.writers.ids.map((_, origin) => rumoursOf(origin).filter(({ isPinned }) => !isPinned));
  const events: GossipEvent[] = [];
  for (let age = Math.max(...all.map(({ length }) => length)); age > 0; age--) {
    for (const rumours of all) if (age <= rumours.length) events.push(eventOf(replica, rumours.at(-age)!));
  }
  return events;
}

/**
 * Serves a read. A member ID selects that member's recent events, and an empty key or `value` selects all. The values
 * of a read-only key come first.
 */
export function valuesUnder(key: string, replica: Replica): readonly Uint8Array[] {
  const events = recentEvents(replica);
  const wanted = key === '' || key === UNKEYED ? events : events.filter(({ origin }) => origin === key);
  return [...replica.archive.valuesOf(key), ...wanted.map(({ value }) => value)];
}

/** Digests the read history and the keys. Older events are left out, because members evict them at different times. */
export function digestOf(replica: Replica): string {
  const checksum = new Checksum();
  const outline = new ByteWriter();
  const add = (name: string, value: Uint8Array): void => {
    outline.string(name).varint(value.length);
    checksum.add(value);
  };
  writeVector(outline, replica.store.frontier);
  for (const { origin, value } of recentEvents(replica)) add(origin, value);
  for (const { key, values } of replica.archive.entries) for (const value of values) add(key, value);
  checksum.add(outline.finish());
  return checksum.hex;
}
