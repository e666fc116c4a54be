/** @file Finds the places in an author's sources that an error is about. */
import { existsSync, readFileSync } from 'node:fs';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { sep } from 'node:path';

/**
 * Translates a stack in a bundle, such as `src/replica.ts:12`. If its innermost frame is in a library, the result also
 * names the line in `directory` that called it. Returns null if no frame has a source.
 *
 * @param map The bundle's source map as JSON, with absolute paths.
 */
export function sourcePlace(
  stack: readonly { readonly line: number; readonly column: number }[],
  map: string,
  directory: string,
): string | null {
  const sourceMap = new SourceMap(JSON.parse(map) as SourceMapPayload);
  const places = stack.flatMap(({ line, column }) => {
    const entry = sourceMap.findEntry(line - 1, column - 1);
    return 'originalSource' in entry ? [`${entry.originalSource}:${entry.originalLine + 1}`] : [];
  });
  const [innermost] = places;
  if (innermost === undefined) return null;
  const caller = places.find((place) => isOwnSource(place, directory)) ?? innermost;
  return caller === innermost ? innermost : `${innermost}, called from ${caller}`;
}

/** Whether a path is in a mechanism's folder, and not in one of its libraries. */
export function isOwnSource(path: string, directory: string): boolean {
  return path.startsWith(directory + sep) && !path.slice(directory.length).includes(`${sep}node_modules${sep}`);
}

/** Returns the file and line of the first import of `specifier` in these modules, or null if there is none. */
export function importPlace(modules: Iterable<string>, specifier: string): string | null {
  const forms = [
    `'${specifier}'`,
    `"${specifier}"`,
    `(${specifier})`,
    ...(specifier === 'import.meta' ? [specifier] : []),
  ];
  for (const path of modules) {
    // The bundler's virtual modules have no file.
    if (path.startsWith('\0') || !existsSync(path)) continue;
    const lines = readFileSync(path, 'utf8').split('\n');
    const index = lines.findIndex(
      (line) => /\b(?:import|from|require)\b/.test(line) && forms.some((form) => line.includes(form)),
    );
    if (index >= 0) return `${path}:${index + 1}`;
  }
  return null;
}
