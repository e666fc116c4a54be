import { facts, quiet, table } from '@hypersync/web/components';
import { bytes, figure } from '@hypersync/web/format';
import { useReading, type Reading } from '@hypersync/web/reading';
import { h, type ComponentChild } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { Entry, Value } from '../rest.ts';
import type { FeedState } from './feed.ts';
import { viewIn } from './health.ts';
import type { KeyEditor } from './key-editor.ts';
import { KeyForm } from './key-form.ts';
import { linkTo, placeIn } from './key-links.ts';
import { lockNameOf, readOpenKey, readStore, type Listing, type OpenKey, type StoreView } from './key-reads.ts';
import { leaseSection, lockSection, timeLeft } from './leases.ts';
import { problemText } from './node-api.ts';
import { bytesOf, keyText, SHOWN_BYTES, valueText } from './stored-bytes.ts';

interface KeysProps {
  readonly known: FeedState;
  readonly fragment: string;
  readonly editor: KeyEditor;
}

/** Page that lists keys by prefix, shows and changes their values, and shows locks and leases. */
export function Keys({ known, fragment, editor }: KeysProps): ComponentChild {
  const { prefix, key } = placeIn(fragment);
  const keyId = JSON.stringify(key);
  // During an outage, each read would hold one of the browser's few connections until its timeout.
  const isDown = known.cluster !== null && viewIn(known, known.cluster).health.state === 'down';
  const outage = isDown ? 'The keys cannot be read until the node serves requests again.' : null;
  const paging = useMemo(() => ({ pageEnds: [] as readonly Value[] }), [prefix]);
  const open = useKeyReading<OpenKey>(key === null || outage !== null ? null : (last) => readOpenKey(key, last), [
    keyId,
    editor.changesMade,
  ]);
  const entry = open.value?.entry ?? null;
  const lockName = entry && lockNameOf(entry);
  const store = useKeyReading<StoreView>(
    outage === null ? (last) => readStore({ prefix, ...paging, lockName }, last) : null,
    [prefix],
  );
  const view = store.value;
  const failure = store.failure ?? open.failure;
  const error = outage ?? (failure === null ? null : problemText(failure));

  const keyLink = (one: Value): ComponentChild =>
    h('a', { class: 'key', href: linkTo({ prefix, key: one }) }, h('code', {}, keyText(one)));
  const turnTo = (pageEnds: readonly Value[]): void => {
    paging.pageEnds = pageEnds;
    store.refresh();
  };
  const onDone = (changed: Value): void => {
    location.hash = linkTo({ prefix, key: changed });
    store.refresh();
  };
  const { draft } = editor;
  const hasConditions = view?.listing?.revision !== 0;
  return [
    h(Filter, { prefix: prefix ?? view?.listing?.prefix ?? '', view, editor }),
    view && shortcuts(view),
    h('div', { role: 'alert' }, error === null ? null : h('p', { class: 'bad' }, error)),
    key === null ? null : h(Details, { key: keyId, name: key, open: open.value, view, editor }),
    draft && h(KeyForm, { key: draft.number, editor, draft, open: open.value, hasConditions, onDone }),
    view === null && error === null ? quiet('The keys are loading.') : null,
    view && [
      list(view.listing, keyLink, turnTo),
      h('div', { id: 'locks' }, lockSection(view, keyLink)),
      h('div', { id: 'leases' }, leaseSection(view, keyLink)),
    ],
  ];
}

/**
 * Polls while the tab is visible. Unlike a watch, that needs no further right, works under every mechanism, and sees
 * the renewal of a lease. A failure hides the value, because stale keys must not look current.
 */
function useKeyReading<T>(read: ((last: T | null) => Promise<T>) | null, inputs: readonly unknown[]): Reading<T> {
  // A slow read lengthens the pause, so that a large range does not occupy the node.
  const pauseMs = (tookMs: number): number => Math.min(10_000, Math.max(1000, 4 * tookMs));
  const reading = useReading<T>(
    read && (async (last) => (document.hidden && last ? last : read(last))),
    inputs,
    pauseMs,
  );
  return reading.failure === null ? reading : { ...reading, value: null };
}

const action = (label: string, onClick: () => void): ComponentChild =>
  h('button', { type: 'button', class: 'plain', onClick }, label);

interface FilterProps {
  readonly prefix: string;
  readonly view: StoreView | null;
  readonly editor: KeyEditor;
}

function Filter({ prefix, view, editor }: FilterProps): ComponentChild {
  const [typed, setTyped] = useState(prefix);
  useLayoutEffect(() => setTyped(prefix), [prefix]);
  const submit = (event: Event): void => {
    event.preventDefault();
    location.hash = linkTo({ prefix: typed, key: null });
  };
  const onInput = (event: Event): void => setTyped((event.target as HTMLInputElement).value);
  const input = { type: 'search', name: 'prefix', value: typed, onInput, autocomplete: 'off', spellcheck: false };
  return h(
    'form',
    { id: 'prefix', class: 'filter', role: 'search', onSubmit: submit },
    h('label', {}, 'Prefix ', h('input', input)),
    h('button', {}, 'List keys'),
    view?.mayDo.write === true ? action('New key', () => editor.begin('write', null, null)) : null,
    h('output', {}, view?.listing == null ? '' : extent(view.listing)),
  );
}

/** Offers the prefixes of a user who may not read all keys. */
function shortcuts({ readable }: StoreView): ComponentChild {
  if (readable.length === 0 || readable[0] === '') return null;
  const link = (prefix: string): ComponentChild => [
    ' ',
    h('a', { href: linkTo({ prefix, key: null }) }, h('code', {}, keyText(prefix))),
  ];
  return h('p', { id: 'readable' }, 'You may list:', readable.map(link));
}

function extent({ entries, before, total, revision }: Listing): string {
  const range = `${figure(before + 1)} to ${figure(before + entries.length)} of ${figure(total)}`;
  return `${entries.length === 0 ? 'No keys' : range}${revision === 0 ? '' : ` at revision ${revision}`}`;
}

function list(
  listing: Listing | null,
  keyLink: (key: Value) => ComponentChild,
  turnTo: (pageEnds: readonly Value[]) => void,
): ComponentChild {
  if (listing === null) return quiet('No keys were found that you may list. Enter a prefix.');
  const { prefix, pageEnds, entries, before, total, revision } = listing;
  if (total === 0) return quiet(prefix === '' ? 'The cluster has no keys.' : `No key has the prefix "${prefix}".`);
  const row = ({ key, modRevision, version, lease }: Entry): readonly ComponentChild[] => [
    keyLink(key),
    ...(revision === 0 ? [] : [modRevision, version, lease === 0 ? '–' : lease]),
  ];
  const heads = ['Key', ...(revision === 0 ? [] : ['>Modified at revision', '>Version', '>Lease'])];
  const isLast = entries.length === 0 || before + entries.length >= total;
  return [
    table(
      prefix === '' ? 'Keys in byte order' : `Keys with the prefix "${prefix}", in byte order`,
      heads,
      entries.map(row),
    ),
    h(
      'div',
      { class: 'actions' },
      h('button', { disabled: pageEnds.length === 0, onClick: () => turnTo(pageEnds.slice(0, -1)) }, 'Previous'),
      h('button', { disabled: isLast, onClick: () => turnTo([...pageEnds, entries.at(-1)!.key]) }, 'Next'),
    ),
  ];
}

interface DetailsProps {
  readonly name: Value;
  /** Null while the key has not been read. */
  readonly open: OpenKey | null;
  readonly view: StoreView | null;
  readonly editor: KeyEditor;
}

/** The open key. Its buttons come from the same reading as its value, so they act on what the user sees. */
function Details({ name, open, view, editor }: DetailsProps): ComponentChild {
  const ref = useRef<HTMLElement>(null);
  useLayoutEffect(() => ref.current?.focus(), []);
  const actions = ({ entry, mayDo }: OpenKey): ComponentChild =>
    h(
      'div',
      { class: 'actions' },
      // Writing the text form of a replicated data type would replace the object with plain bytes.
      mayDo.write && entry?.type === undefined
        ? action(entry === null ? 'Create' : 'Edit', () => editor.begin('write', name, entry))
        : null,
      mayDo.delete && entry !== null ? action('Delete', () => editor.begin('delete', name, entry)) : null,
    );
  return h(
    'section',
    { id: 'entry', tabIndex: -1, ref },
    h('h2', {}, h('code', {}, keyText(name))),
    open && (open.entry === null ? quiet('The key has no value.') : contents(open.entry, view)),
    open && editor.draft === null ? actions(open) : null,
  );
}

function contents(entry: Entry, view: StoreView | null): ComponentChild {
  const { value = '', createRevision, modRevision, version, type, siblings = [] } = entry;
  const { length } = bytesOf(value);
  const lease = view?.leases?.find((one) => one.lease === entry.lease);
  const history = [
    ['Created at revision', createRevision],
    ['Modified at revision', modRevision],
    ['Version', version],
    ['Lease', entry.lease === 0 ? 'none' : `${entry.lease}${lease === undefined ? '' : `, ${timeLeft(lease)} left`}`],
  ] as const;
  const shown = (one: Value, label: string): ComponentChild =>
    h('pre', { class: 'value', tabIndex: 0, role: 'region', 'aria-label': label }, h('code', {}, valueText(one)));
  return [
    facts([
      ['Size', `${bytes(length)}${typeof value === 'string' ? '' : ', shown in hex'}`],
      ...(type === undefined ? [] : [['Type', type] as const]),
      ...(modRevision === 0 ? [] : history),
    ]),
    shown(value, 'Value'),
    length > SHOWN_BYTES
      ? quiet(`Only the first ${bytes(SHOWN_BYTES)} are shown. Use hypersync get for the rest.`)
      : null,
    siblings.length === 0 ? null : quiet('Concurrent writes have also left these values:'),
    siblings.map((sibling, i) => shown(sibling.value, `Concurrent value ${i + 1}`)),
  ];
}
