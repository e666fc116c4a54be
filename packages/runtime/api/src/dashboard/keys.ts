import { facts, quiet, table } from '@hypersync/web/components';
import { bytes, figure } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { Entry, Value } from '../rest.ts';
import type { BrowserState, KeyBrowser, OpenKey } from './key-browser.ts';
import type { KeyEditor } from './key-editor.ts';
import { keyForm } from './key-form.ts';
import { linkTo, placeIn } from './key-links.ts';
import type { Listing } from './key-reads.ts';
import { leaseSection, lockSection, timeLeft } from './leases.ts';
import { bytesOf, keyText, SHOWN_BYTES, valueText } from './stored-bytes.ts';

/** Page that lists keys by prefix, shows and changes their values, and shows locks and leases. */
export function keys(browser: KeyBrowser, editor: KeyEditor): ComponentChild {
  const { state, error } = browser;
  const done = (key: Value): void => {
    location.hash = linkTo({ ...placeIn(location.hash), key });
    void browser.refresh();
  };
  return [
    filter(state, editor),
    // The wrappers are always there, so that the form and the list keep their elements and the keyboard focus.
    h('div', {}, state === null ? null : shortcuts(state)),
    h('div', { role: 'alert' }, error === null ? null : h('p', { class: 'bad' }, error)),
    h('div', {}, state?.open == null ? null : details(state, state.open, editor)),
    h('div', {}, keyForm(editor, state, done)),
    h('div', {}, state === null ? (error === null ? quiet('The keys are loading.') : null) : list(browser, state)),
    h('div', { id: 'locks' }, state === null ? null : lockSection(state, keyLink)),
    h('div', { id: 'leases' }, state === null ? null : leaseSection(state, keyLink)),
  ];
}

function keyLink(key: Value): ComponentChild {
  return h('a', { class: 'key', href: linkTo({ ...placeIn(location.hash), key }) }, h('code', {}, keyText(key)));
}

/** Returns a button that opens the form. */
function action(label: string, begin: () => void): ComponentChild {
  const onClick = (): void => {
    begin();
    document.querySelector<HTMLElement>('.editor :is(input, textarea, button.plain)')?.focus();
  };
  return h('button', { type: 'button', class: 'plain', onClick }, label);
}

function filter(state: BrowserState | null, editor: KeyEditor): ComponentChild {
  const submit = (event: Event): void => {
    event.preventDefault();
    location.hash = linkTo({
      prefix: new FormData(event.target as HTMLFormElement).get('prefix') as string,
      key: null,
    });
  };
  const value = placeIn(location.hash).prefix ?? state?.prefix ?? '';
  const input = { type: 'search', name: 'prefix', defaultValue: value, autocomplete: 'off', spellcheck: false };
  return h(
    'form',
    { id: 'prefix', class: 'filter', role: 'search', onSubmit: submit },
    h('label', {}, 'Prefix ', h('input', input)),
    h('button', {}, 'List keys'),
    state?.mayDo.write === true ? action('New key', () => editor.begin('write', null, null)) : null,
    h('output', {}, state?.listing == null ? '' : extent(state.listing)),
  );
}

/** Offers the prefixes of a user who may not read all keys. */
function shortcuts({ readable }: BrowserState): ComponentChild {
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

function list(browser: KeyBrowser, { prefix, pageEnds, listing }: BrowserState): ComponentChild {
  if (listing === null) return quiet('No keys were found that you may list. Enter a prefix.');
  const { entries, before, total, revision } = listing;
  if (total === 0) return quiet(prefix === '' ? 'The cluster has no keys.' : 'No key has this prefix.');
  const row = ({ key, modRevision, version, lease }: Entry): readonly ComponentChild[] => [
    keyLink(key),
    ...(revision === 0 ? [] : [modRevision, version, lease === 0 ? '–' : lease]),
  ];
  const heads = ['Key', ...(revision === 0 ? [] : ['>Modified at revision', '>Version', '>Lease'])];
  const isLast = entries.length === 0 || before + entries.length >= total;
  return [
    table('Keys in byte order', heads, entries.map(row)),
    h(
      'div',
      { class: 'actions' },
      h(
        'button',
        { disabled: pageEnds.length === 0, onClick: () => browser.turnTo(pageEnds.slice(0, -1)) },
        'Previous',
      ),
      h('button', { disabled: isLast, onClick: () => browser.turnTo([...pageEnds, entries.at(-1)!.key]) }, 'Next'),
    ),
  ];
}

function details({ leases, mayDoWithKey }: BrowserState, { key, entry }: OpenKey, editor: KeyEditor): ComponentChild {
  // Writing the text form of a replicated data type would replace the object with plain bytes.
  const mayWrite = mayDoWithKey.write && entry?.type === undefined;
  const actions = [
    mayWrite ? action(entry === null ? 'Create' : 'Edit', () => editor.begin('write', key, entry)) : null,
    mayDoWithKey.delete && entry !== null ? action('Delete', () => editor.begin('delete', key, entry)) : null,
  ];
  const frame = (...children: readonly ComponentChild[]): ComponentChild =>
    h(
      'section',
      { id: 'entry', tabIndex: -1 },
      h('h2', {}, h('code', {}, keyText(key))),
      children,
      editor.draft === null ? h('div', { class: 'actions' }, actions) : null,
    );
  if (entry === null) return frame(quiet('The key has no value.'));
  const { value = '', createRevision, modRevision, version, type, siblings = [] } = entry;
  const { length } = bytesOf(value);
  const lease = leases?.find((one) => one.lease === entry.lease);
  const history = [
    ['Created at revision', createRevision],
    ['Modified at revision', modRevision],
    ['Version', version],
    ['Lease', entry.lease === 0 ? 'none' : `${entry.lease}${lease === undefined ? '' : `, ${timeLeft(lease)} left`}`],
  ] as const;
  const shown = (one: Value, label: string): ComponentChild =>
    h('pre', { class: 'value', tabIndex: 0, role: 'region', 'aria-label': label }, h('code', {}, valueText(one)));
  return frame(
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
  );
}
