import { posix } from 'node:path';

/**
 * Matches Markdown code or a relative link. Code is matched first, so that text inside code is never rewritten as a
 * link.
 */
const CODE_OR_LINK =
  /^ *```.*?^ *```|`[^`\n]*`|(!?)\[((?:`[^`\n]*`|[^[\]`])*)\]\((?![a-z]+:)([^)#\s]+)(#[^)\s]*)?\)/gms;

/** Returns the files that a Markdown page links to. All paths are relative to one root. */
export function linkedFiles(path: string, text: string): readonly string[] {
  const targets = [...text.matchAll(CODE_OR_LINK)].flatMap(([, , , target]) => target ?? []);
  return targets.map((target) => posix.join(posix.dirname(path), target));
}

/**
 * Rewrites the links of a page that moves.
 * @param placeOf Returns where a linked file goes. A link to a file without a place becomes plain text.
 */
export function moveLinks(
  text: string,
  move: { readonly from: string; readonly to: string },
  placeOf: (path: string) => string | undefined,
): string {
  return text.replaceAll(CODE_OR_LINK, (code, mark: string, label: string, target?: string, anchor: string = '') => {
    if (target === undefined) return code;
    const place = placeOf(posix.join(posix.dirname(move.from), target));
    if (place === undefined) return label;
    return `${mark}[${label}](${posix.relative(posix.dirname(move.to), place)}${anchor})`;
  });
}
