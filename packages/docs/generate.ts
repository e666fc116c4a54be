// Writes every generated page and table for `npm run docs`, and deletes the pages that are no longer generated.
import { globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { commandPages } from './commands/pages.ts';
import { guidesWithTables } from './guide-tables.ts';
import { referencePages } from './reference-tables.ts';
import { generatedPages } from './src/index.ts';

const directory = fileURLToPath(new URL('.', import.meta.url));
const pages = new Map([...generatedPages(), ...referencePages(), ...(await commandPages())]);
for (const [path, text] of pages) {
  mkdirSync(dirname(join(directory, path)), { recursive: true });
  writeFileSync(join(directory, path), text);
}
const guides = await guidesWithTables();
for (const [path, text] of guides) writeFileSync(path, text);
for (const path of globSync('reference/commands/*', { cwd: directory }))
  if (!pages.has(path)) rmSync(join(directory, path));
process.stdout.write(`docs: ${pages.size + guides.size} pages are current\n`);
