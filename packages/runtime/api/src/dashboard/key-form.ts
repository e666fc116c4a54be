import { quiet } from '@hypersync/web/components';
import { h, type ComponentChild } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Value } from '../rest.ts';
import { hasConflict, type Draft, type KeyEditor } from './key-editor.ts';
import type { OpenKey } from './key-reads.ts';
import { keyText, typedOf, valueOf } from './stored-bytes.ts';

interface KeyFormProps {
  readonly editor: KeyEditor;
  readonly draft: Draft;
  /** The latest state of the key in the URL; null while it is unknown. */
  readonly open: OpenKey | null;
  readonly hasConditions: boolean;
  /** Called with the key once the change has taken effect. */
  readonly onDone: (key: Value) => void;
}

/** The form that writes or deletes a key. */
export function KeyForm({ editor, draft, open, hasConditions, onDone }: KeyFormProps): ComponentChild {
  const ref = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => ref.current?.querySelector<HTMLElement>('input, textarea, button.plain')?.focus(), []);
  const isDelete = draft.action === 'delete';
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    void editor.send().then((key) => key !== null && onDone(key));
  };
  const key = draft.key === null ? null : h('code', {}, keyText(draft.key));
  const disabled = draft.isSending;
  return h(
    'form',
    { class: 'editor', ref, onSubmit },
    h('h2', {}, key === null ? 'New key' : isDelete ? ['Delete ', key, '?'] : ['Write ', key]),
    isDelete ? null : inputs(editor, draft),
    h(
      'div',
      { role: 'alert' },
      draft.error === null ? null : h('p', { class: 'bad' }, draft.error),
      conflict(editor, draft, open),
    ),
    hasConditions ? null : quiet(NO_CONDITIONS),
    h(
      'div',
      { class: 'actions' },
      h('button', { disabled }, isDelete ? 'Delete the key' : 'Save'),
      h('button', { type: 'button', class: 'plain', disabled, onClick: () => editor.leave() }, 'Cancel'),
    ),
  );
}

const NO_CONDITIONS =
  'This cluster has no conditional writes. The page checks the key first, but can miss a change that is made at the same time.';
const WHY_BASE64 =
  'Binary data, control characters and mixed line endings are edited as Base64, so that no byte changes.';

function inputs(editor: KeyEditor, { key, fields, original, isSending }: Draft): ComponentChild {
  // What was typed during a request would be lost when the request succeeds.
  const field = (name: 'name' | 'text') => ({
    value: fields[name],
    onInput: (event: Event) => editor.type({ [name]: (event.target as HTMLInputElement).value }),
    readOnly: isSending,
    autocomplete: 'off',
    spellcheck: false,
  });
  const option = (name: string, flag: 'isBase64' | 'isCrlf', isFixed: boolean, label: string): ComponentChild => {
    const onClick = (): void => editor.type({ [flag]: !fields[flag] });
    const box = { type: 'checkbox', name, checked: fields[flag], disabled: isFixed || isSending, onClick };
    return h('label', {}, h('input', box), label);
  };
  const textarea = {
    name: 'value',
    rows: 6,
    ...field('text'),
    onPaste: (event: ClipboardEvent) => insertExactly(editor, event, event.clipboardData?.getData('text/plain') ?? ''),
    onBeforeInput: (event: InputEvent) => {
      if (event.inputType !== 'insertFromPaste' && event.data?.includes('\r')) insertExactly(editor, event, event.data);
    },
  };
  return [
    key === null
      ? h('label', {}, h('span', {}, 'Key'), h('input', { name: 'key', required: true, ...field('name') }))
      : null,
    h('label', {}, h('span', {}, 'Value'), h('textarea', textarea)),
    option('base64', 'isBase64', original.isBase64, ' The value is written in Base64'),
    fields.isBase64 ? quiet(WHY_BASE64) : option('crlf', 'isCrlf', false, ' Lines end with CRLF'),
  ];
}

/** Takes over the insertion of a text if the text area would change its line endings. */
function insertExactly(editor: KeyEditor, event: Event, inserted: string): void {
  const { fields, isSending } = editor.draft!;
  if (isSending || fields.isBase64 || !/[\r\n]/.test(inserted)) return;
  const area = event.target as HTMLTextAreaElement;
  const { value, selectionStart: start, selectionEnd: end } = area;
  const exact = (text: string): string => valueOf({ ...fields, text }) as string;
  const typed = typedOf(exact(value.slice(0, start)) + inserted + exact(value.slice(end)));
  if (!typed.isBase64 && typed.isCrlf === fields.isCrlf) return;
  event.preventDefault();
  // This leaves the caret after the inserted text.
  area.setRangeText(inserted.replaceAll('\r\n', '\n'), start, end, 'end');
  editor.type(typed);
}

/** Tells the user that the open key has changed since the draft began. Only an explicit step overrides that. */
function conflict(editor: KeyEditor, draft: Draft, open: OpenKey | null): ComponentChild {
  if (draft.key === null || draft.isSending || open === null || !hasConflict(draft, draft.key, open.entry)) return null;
  const gone = draft.base?.lease
    ? 'This key was deleted, or its lease has ended. If you save it, it gets no lease and does not expire.'
    : 'This key has been deleted.';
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
