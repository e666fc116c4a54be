import { printable } from '../licenses/name-text.ts';
import type { Cell } from './tables.ts';

/** HTML that is safe to insert as it is. Only {@link markup} creates it. */
export interface Markup {
  readonly html: string;
}

/** A template tag for HTML and SVG. It escapes every value that is not itself markup. */
export function markup(
  literals: TemplateStringsArray,
  ...values: readonly (Cell | Markup | readonly Markup[])[]
): Markup {
  const inserted = values.map((value) => {
    if (typeof value !== 'object') return printable(value).replaceAll(/[&<>"']/g, (one) => `&#${one.charCodeAt(0)};`);
    return 'html' in value ? value.html : value.map(({ html }) => html).join('');
  });
  return { html: String.raw({ raw: literals }, ...inserted) };
}
