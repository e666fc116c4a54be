import { facts, quiet, table } from '@hypersync/web/components';
import { h, type Child } from '@hypersync/web/dom';
import { ago, bytes, figure } from '@hypersync/web/format';
import type { Entry, Page, Value } from './api-types.ts';
import { keysBefore, type BrowserState, type KeyBrowser, type OpenKey } from './key-browser.ts';
import { bytesOf, keyText, SHOWN_BYTES, valueText } from './stored-bytes.ts';

/** Page that lists keys by prefix and shows their values. */
export function keys(browser: KeyBrowser): Child {
  const state = browser.view();
  const { prefix, page, open, error } = state;
  const submit = (event: Event): void => {
    event.preventDefault();
    browser.filter(new FormData(event.target as HTMLFormElement).get('prefix') as string);
  };
  const input = { type: 'search', name: 'prefix', value: prefix, autocomplete: 'off', spellcheck: 'false' };
  return [
    h(
      'form',
      { id: 'prefix', class: 'filter', role: 'search', onsubmit: submit },
      h('label', {}, 'Prefix ', h('input', input)),
      h('button', {}, 'List keys'),
      h('output', {}, page === null ? '' : extent(state, page)),
    ),
    // The wrappers are always there, so that the list keeps its elements and the keyboard focus.
    h('div', {}, shortcuts(browser, state)),
    h('div', { role: 'alert' }, error === null ? null : h('p', { class: 'bad' }, error)),
    h('div', {}, open === null ? null : details(open)),
    page === null ? (error === null ? quiet('The keys are loading.') : null) : list(browser, state, page),
  ];
}

/** Offers the prefixes of a user who may not read all keys. */
function shortcuts(browser: KeyBrowser, { readable }: BrowserState): Child {
  if (readable.length === 0 || readable[0] === '') return null;
  const button = (prefix: string): Child => [
    ' ',
    h('button', { onclick: () => browser.filter(prefix) }, h('code', {}, keyText(prefix))),
  ];
  return h('p', { id: 'readable' }, 'You may list:', readable.map(button));
}

function extent(state: BrowserState, { entries, revision }: Page): string {
  const before = keysBefore(state);
  const range = `${figure(before + 1)} to ${figure(before + entries.length)} of ${figure(state.total)}`;
  return `${entries.length === 0 ? 'No keys' : range}${revision === 0 ? '' : ` at revision ${revision}`}`;
}

function list(browser: KeyBrowser, { prefix, cursors }: BrowserState, { entries, next, revision }: Page): Child {
  if (entries.length === 0) return quiet(prefix === '' ? 'The cluster has no keys.' : 'No key has this prefix.');
  const open = async (key: Value): Promise<void> => {
    await browser.open(key);
    document.querySelector<HTMLElement>('#entry')?.focus();
  };
  const row = ({ key, modRevision, version, lease }: Entry): readonly Child[] => [
    h('button', { class: 'key', onclick: () => void open(key) }, h('code', {}, keyText(key))),
    ...(revision === 0 ? [] : [modRevision, version, lease === 0 ? '–' : lease]),
  ];
  const heads = ['Key', ...(revision === 0 ? [] : ['>Modified at revision', '>Version', '>Lease'])];
  return [
    table('Keys in byte order', heads, entries.map(row)),
    h(
      'div',
      { class: 'paging' },
      h('button', { disabled: cursors.length === 0, onclick: () => browser.turnTo(cursors.slice(0, -1)) }, 'Previous'),
      h('button', { disabled: next === null, onclick: () => browser.turnTo([...cursors, next!]) }, 'Next'),
    ),
  ];
}

function details({ key, entry, lease }: OpenKey): HTMLElement {
  const heading = h('h2', {}, h('code', {}, keyText(key)));
  const frame = (...children: readonly Child[]): HTMLElement =>
    h('section', { id: 'entry', tabindex: -1 }, heading, children);
  if (entry === undefined) return frame(quiet('The key has been deleted since it was listed.'));
  const { value = '', createRevision, modRevision, version } = entry;
  const { length } = bytesOf(value);
  const left = lease === null ? '' : `, ${ago(lease.remainingSeconds * 1000)} of ${ago(lease.ttlSeconds * 1000)} left`;
  const history = [
    ['Created at revision', createRevision],
    ['Modified at revision', modRevision],
    ['Version', version],
    ['Lease', entry.lease === 0 ? 'none' : `${entry.lease}${left}`],
  ] as const;
  return frame(
    facts([
      ['Size', `${bytes(length)}${typeof value === 'string' ? '' : ', shown in hex'}`],
      ...(modRevision === 0 ? [] : history),
    ]),
    h('pre', { class: 'value', tabindex: 0, role: 'region', 'aria-label': 'Value' }, h('code', {}, valueText(value))),
    length > SHOWN_BYTES
      ? quiet(`Only the first ${bytes(SHOWN_BYTES)} are shown. Use hypersync get for the rest.`)
      : null,
  );
}
