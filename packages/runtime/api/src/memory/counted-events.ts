/** @file Sources of events that wait for memory. An event keeps its memory until the next one is asked for. */
import type { KeyWatchBatch } from '@hypersync/kv-model';
import type { PacedWatch } from '@hypersync/network';
import { pollWithin } from '@hypersync/network/server';
import type { CallMemory } from './call-memory.ts';

/** An event is held as bytes and as JSON. */
const JSON_FACTOR = 2;
const END = { done: true, value: undefined } as const;

function withNext<T>(source: AsyncIterator<T>, next: () => Promise<IteratorResult<T>>): AsyncIterableIterator<T> {
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    next,
    return: async () => (await source.return?.()) ?? END,
  };
}

/** Leaves the changes in the store until there is room for them. */
export function countedChanges(
  watch: PacedWatch<KeyWatchBatch>,
  memory: CallMemory,
): AsyncIterableIterator<KeyWatchBatch> {
  return withNext<KeyWatchBatch>(watch, async () => {
    for (memory.sending(0); await watch.ready(); memory.sending(0)) {
      const value = await pollWithin(memory.room, watch);
      if (value === null) continue;
      memory.sending(JSON_FACTOR * sizeOfBatch(value));
      return { value };
    }
    return END;
  });
}

function sizeOfBatch({ changes }: KeyWatchBatch): number {
  let bytes = 0;
  for (const { entry, previous } of changes)
    bytes += entry.key.length + entry.value.length + (previous?.value.length ?? 0);
  return bytes;
}

/** Delays items that are in memory anyway until there is room for their JSON. */
export function countedItems<T>(
  source: AsyncIterator<T>,
  sizeOf: (item: T) => number,
  memory: CallMemory,
): AsyncIterableIterator<T> {
  return withNext(source, async () => {
    memory.sending(0);
    const next = await source.next();
    if (next.done === true) return next;
    const bytes = JSON_FACTOR * sizeOf(next.value);
    await memory.room.reserve(bytes);
    memory.sending(bytes);
    return next;
  });
}
