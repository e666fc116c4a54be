import { quiet } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import type { Value } from '../rest.ts';
import type { BrowserState } from './key-browser.ts';
import { isSameEntry, type Draft, type KeyEditor } from './key-editor.ts';
import { base64Of, base64UrlOf, bytesOf, isPlainText, keyText } from './stored-bytes.ts';

/**
 * The form that writes or deletes a key.
 * @param state Null while the keys cannot be read. The form stays, so that what the user has typed is not lost.
 * @param done Called with the key once the change has taken effect.
 */
export function keyForm(editor: KeyEditor, state: BrowserState | null, done: (key: Value) => void): ComponentChild {
  const { draft } = editor;
  if (draft === null) return null;
  const isDelete = draft.action === 'delete';
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    const { elements } = event.target as HTMLFormElement;
    const field = (name: string): HTMLInputElement => elements.namedItem(name) as HTMLInputElement;
    const key = draft.key ?? field('key').value;
    const typed = (text: string): Value => (field('base64').checked ? { base64: text.replaceAll(/\s/g, '') } : text);
    if (await editor.send(key, isDelete ? null : typed(field('value').value))) done(key);
  };
  const key = draft.key === null ? null : h('code', {}, keyText(draft.key));
  return h(
    'form',
    { key: draft.number, class: 'editor', onSubmit: (event: Event) => void submit(event) },
    h('h2', {}, key === null ? 'New key' : isDelete ? ['Delete ', key, '?'] : ['Write ', key]),
    h('div', {}, isDelete ? null : fields(draft)),
    h(
      'div',
      { role: 'alert' },
      draft.error === null ? null : h('p', { class: 'bad' }, draft.error),
      conflict(editor, draft, state),
    ),
    h('div', {}, state?.listing?.revision === 0 ? quiet(NO_CONDITIONS) : null),
    h(
      'div',
      { class: 'actions' },
      h('button', { disabled: draft.isSending }, isDelete ? 'Delete the key' : 'Save'),
      h('button', { type: 'button', class: 'plain', onClick: () => editor.discard() }, 'Cancel'),
    ),
  );
}

const NO_CONDITIONS =
  'This cluster has no conditional writes. The page checks the key first, but can miss a change that is made at the same time.';

function fields({ key, original }: Draft): ComponentChild {
  const value = original?.value ?? '';
  const isText = isPlainText(value);
  const exact = { autocomplete: 'off', spellcheck: false };
  return [
    key === null ? h('label', {}, h('span', {}, 'Key'), h('input', { name: 'key', required: true, ...exact })) : null,
    h(
      'label',
      {},
      h('span', {}, 'Value'),
      h('textarea', { name: 'value', rows: 6, ...exact }, isText ? value : base64Of(bytesOf(value))),
    ),
    h(
      'label',
      {},
      h('input', { type: 'checkbox', name: 'base64', defaultChecked: !isText, disabled: !isText }),
      isText ? ' The value is written in Base64' : ' The value is written in Base64, because it is not plain text',
    ),
  ];
}

/** Tells the user that the open key has changed since the draft began. Only an explicit step overrides that. */
function conflict(editor: KeyEditor, { key, base }: Draft, state: BrowserState | null): ComponentChild {
  const open = state?.open ?? null;
  if (key === null || open === null || base64UrlOf(key) !== base64UrlOf(open.key)) return null;
  if (isSameEntry(base, open.entry)) return null;
  const gone = base?.lease
    ? 'This key was deleted, or its lease has ended. If you save it, it gets no lease and does not expire.'
    : 'Another client has deleted this key.';
  return h(
    'p',
    { class: 'conflict' },
    h(
      'strong',
      { class: 'bad' },
      open.entry === null ? gone : 'Another client has changed this key to the value above.',
    ),
    ' ',
    h('button', { type: 'button', class: 'plain', onClick: () => editor.rebase(open.entry) }, 'Continue anyway'),
  );
}
