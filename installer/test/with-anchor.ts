/**
 * @file Gives `src/main.ts` a trust anchor, for tests with real processes: `node --import with-anchor.ts main.ts ...`.
 * The anchor is read from the file that TEST_ANCHOR names.
 */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';

const source = `export const anchor = ${readFileSync(process.env['TEST_ANCHOR'] ?? '', 'utf8')};`;
registerHooks({
  load: (url, context, next) =>
    url.endsWith('/installer/src/anchor.ts') ? { format: 'module', source, shortCircuit: true } : next(url, context),
});
