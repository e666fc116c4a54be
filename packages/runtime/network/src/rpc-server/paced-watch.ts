import type { PacedWatch } from './handler.ts';

type Paced<Event> = Pick<PacedWatch<Event>, 'ready' | 'poll'>;

function isPaced<Event>(events: AsyncIterator<Event>): events is PacedWatch<Event> {
  return 'poll' in events;
}

/** Lets any watch be polled. One that cannot leave its events at their source fetches one ahead. */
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
