import { LIMITS } from '@hypersync/base';
import type { Room } from '../memory/response-room.ts';
import type { PacedWatch } from './handler.ts';

type Paced<Event> = Pick<PacedWatch<Event>, 'ready' | 'poll' | 'takeSmall'>;

/** What a watch may send without waiting for memory. */
const SMALL_EVENT_BYTES = 16 * 1024;
/** The size of a batch of changes, unless a single one is larger. */
const EVENT_BYTES = 3 * LIMITS.proposalBytes;

function isPaced<Event>(events: AsyncIterator<Event>): events is PacedWatch<Event> {
  return 'poll' in events;
}

/** Adapts any watch for polling. A watch that cannot leave its events at their source is read one event ahead. */
export function paced<Event>(events: AsyncIterator<Event>): Paced<Event> {
  if (isPaced(events)) return events;
  let fetched: Event | null = null;
  return {
    async ready() {
      const next = await events.next();
      fetched = next.done === true ? null : next.value;
      return next.done !== true;
    },
    async poll() {
      const event = fetched;
      fetched = null;
      return event;
    },
  };
}

/** Polls a watch once there is room for its event. Small changes do not wait behind large responses. */
export async function pollWithin<Event>(room: Room, watch: Paced<Event>): Promise<Event | null> {
  if (!room.tryReserve(EVENT_BYTES)) {
    const small = watch.takeSmall?.(SMALL_EVENT_BYTES) ?? null;
    if (small !== null) return small;
    await room.reserve(EVENT_BYTES);
  }
  return watch.poll();
}
