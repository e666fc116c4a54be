// Writes every generated page and table for `npm run docs`, and deletes the pages of removed error codes.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { guidesWithTables } from './guide-tables.ts';
import { referencePages } from './reference-tables.ts';
import { generatedPages } from './src/index.ts';

const directory = fileURLToPath(new URL('.', import.meta.url));
const pages = new Map([...generatedPages(), ...referencePages()]);
for (const [path, text] of pages) {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), text);
}
const guides = await guidesWithTables();
for (const [path, text] of guides) writeFileSync(path, text);
for (const name of readdirSync(join(directory, 'errors'))) {
  if (!pages.has(`errors/${name}`)) rmSync(join(directory, 'errors', name));
}
process.stdout.write(`docs: ${pages.size + guides.size} pages are current\n`);
