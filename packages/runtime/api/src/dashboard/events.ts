import { quiet } from '@hypersync/web/components';
import { ago, clock } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import { useState } from 'preact/hooks';
import type { Event as NodeEvent } from '../rest.ts';
import type { FeedState } from './feed.ts';

const MARKS = { info: '', warn: 'warning', error: 'error' } as const;

/** Page with the filterable event list, newest first. */
export function Events({
  known: { events: all },
  now,
}: {
  readonly known: FeedState;
  readonly now: number;
}): ComponentChild {
  const [wanted, setWanted] = useState('');
  const [onlyTrouble, setOnlyTrouble] = useState(false);
  const found = all.filter(
    ({ text, id, level }) =>
      (!onlyTrouble || level !== 'info') && `${id} ${text}`.toLowerCase().includes(wanted.toLowerCase()),
  );
  const search = (event: Event): void => setWanted((event.target as HTMLInputElement).value);
  const narrow = (): void => setOnlyTrouble(!onlyTrouble);
  return [
    h(
      'form',
      { class: 'filter', role: 'search', onSubmit: (event: Event) => event.preventDefault() },
      h('label', {}, 'Search ', h('input', { type: 'search', value: wanted, onInput: search })),
      h(
        'label',
        {},
        h('input', { type: 'checkbox', checked: onlyTrouble, onClick: narrow }),
        ' Warnings and errors only',
      ),
      h('output', {}, `${found.length} of ${all.length}`),
    ),
    found.length === 0 ? quiet('No events match.') : eventList(found, now),
    quiet(
      'The node keeps the latest 1,000 events. The audit log (hypersync audit) records decisions and administrative actions.',
    ),
  ];
}

/** Lists events, newest first. */
export function eventList(some: readonly NodeEvent[], now: number): ComponentChild {
  return h(
    'ol',
    { class: 'events' },
    some
      .toReversed()
      .map(({ number, at, id, level, text }) =>
        h(
          'li',
          { key: number, class: level },
          h('time', { datetime: at, title: `${ago(now - Date.parse(at))} ago` }, clock(at)),
          h('span', { class: 'text' }, MARKS[level] === '' ? null : h('b', {}, MARKS[level], ' '), text),
          h('code', {}, id),
        ),
      ),
  );
}
