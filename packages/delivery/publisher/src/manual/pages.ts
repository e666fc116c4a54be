/** @file Collects the manual, whose pages lie beside the code, into one tree without links that leave it. */
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { linkedFiles, moveLinks } from './links.ts';

const INDEX = 'packages/docs/README.md';
/** Nothing in the manual links to the page of a single error code, but users' bookmarks and runbooks do. */
const ERROR_PAGES = 'packages/docs/errors/HS-*.md';
const FOR_CONTRIBUTORS = /^(\.|CONTRIBUTING\.md|packages\/docs\/contributing\/)|(^|\/)test\//;
const FOR_READERS = /\.(md|png|svg|json|yaml|proto)$|^packages\/examples\/|^LICENSE$/;
/** The types that web servers and the site know. Any other file gets the extension `.txt`. */
const KNOWN_TYPE = /\.(md|png|svg|json|yaml|proto)$/;

/** Returns the place in the manual of each file that its index leads to, by the file's path in the checkout. */
export function manualPlaces(checkout: string): ReadonlyMap<string, string> {
  const places = new Map<string, string>();
  const add = (path: string): void => {
    if (places.has(path) || FOR_CONTRIBUTORS.test(path) || !FOR_READERS.test(path)) return;
    if (statSync(join(checkout, path), { throwIfNoEntry: false })?.isFile() === true) places.set(path, placeOf(path));
  };
  add(INDEX);
  globSync(ERROR_PAGES, { cwd: checkout }).sort().forEach(add);
  // The iteration also visits the files that it adds.
  for (const path of places.keys()) {
    if (path.endsWith('.md')) linkedFiles(path, readFileSync(join(checkout, path), 'utf8')).forEach(add);
  }
  return places;
}

function placeOf(path: string): string {
  if (path === 'README.md') return 'overview.md';
  const place = path.replace(/^packages\/(docs\/)?/, '').replace(/README\.md$/, 'index.md');
  return KNOWN_TYPE.test(place) ? place : `${place}.txt`;
}

/** Returns the content of the manual's files by their places. */
export function readManual(
  checkout: string,
  places: ReadonlyMap<string, string> = manualPlaces(checkout),
): ReadonlyMap<string, Uint8Array> {
  const files = new Map<string, Uint8Array>();
  for (const [from, to] of places) {
    const bytes = readFileSync(join(checkout, from));
    if (!from.endsWith('.md')) {
      files.set(to, bytes);
      continue;
    }
    // The comments mark generated text for contributors.
    const text = bytes.toString().replaceAll(/^<!--.*?-->$/gms, '');
    files.set(to, toUtf8(moveLinks(text.trimStart(), { from, to }, (path) => places.get(path))));
  }
  return files;
}
