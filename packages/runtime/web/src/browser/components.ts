import { h, type ComponentChild } from 'preact';

/** A labeled figure, with a chart or note below it. */
export function measure(name: string, value: string, below: ComponentChild = null): ComponentChild {
  return h('div', { class: 'measure' }, h('dt', {}, name), h('dd', {}, value), below);
}

/** A table. A heading that starts with `>` marks a numeric column. */
export function table(
  caption: string,
  heads: readonly string[],
  rows: readonly (readonly ComponentChild[])[],
): ComponentChild {
  const numeric = heads.map((head) => head.startsWith('>'));
  const cell = (child: ComponentChild, i: number): ComponentChild => {
    const attributes = numeric[i] === true ? { class: 'number' } : {};
    return i === 0 ? h('th', { scope: 'row' }, child) : h('td', attributes, child);
  };
  return h(
    'div',
    { class: 'scroll', tabIndex: 0, role: 'region', 'aria-label': caption },
    h(
      'table',
      {},
      h('caption', {}, caption),
      h(
        'thead',
        {},
        h(
          'tr',
          {},
          heads.map((head, i) =>
            h('th', { scope: 'col', class: numeric[i] === true ? 'number' : undefined }, head.replace(/^>/, '')),
          ),
        ),
      ),
      h(
        'tbody',
        {},
        rows.map((row) => h('tr', {}, row.map(cell))),
      ),
    ),
  );
}

/** A list of names and values. */
export function facts(pairs: readonly (readonly [name: string, value: ComponentChild])[]): ComponentChild {
  return h(
    'dl',
    { class: 'facts' },
    pairs.map(([name, value]) => h('div', {}, h('dt', {}, name), h('dd', {}, value))),
  );
}

/** A section with a heading. */
export function section(title: string, ...children: readonly ComponentChild[]): ComponentChild {
  return h('section', {}, h('h2', {}, title), ...children);
}

/** A shell command for the reader to copy. */
export const command = (text: string): ComponentChild => h('code', { class: 'command' }, text);
/** A paragraph of secondary text. */
export const quiet = (text: string): ComponentChild => h('p', { class: 'quiet' }, text);
