import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import { checkPages } from '../../harness/page-commands.ts';
import { checkOut, CURRENT, type Checkout } from '../harness/checkout.ts';
import { commandLinePath } from '../harness/fixture.ts';
import { NEWEST } from '../releases.ts';
import { commandLineSurface } from '../surface/command-line.ts';
import { lostSpellings } from '../surface/removed-spellings.ts';
import { restSurface, schemaSurface } from '../surface/json.ts';
import { missing } from '../surface/missing.ts';
import { protobufSurface } from '../surface/protobuf.ts';

async function errorSurface(checkout: Checkout) {
  const base = pathToFileURL(join(checkout.packageDirectory('@hypersync/base'), 'src/index.ts')).href;
  const { ERRORS, EXIT_CODES } = (await import(base)) as typeof import('@hypersync/base');
  return [
    ...Object.entries(ERRORS).map(([code, { exit, http }]) => `${code}: exit code ${exit}, HTTP ${http}`),
    ...Object.keys(EXIT_CODES).map((code) => `exit code ${code}`),
  ];
}

it('every command and flag still exists', async () => {
  const released = readFileSync(commandLinePath(NEWEST), 'utf8').trimEnd().split('\n');
  expect(lostSpellings(released, await commandLineSurface(CURRENT))).toEqual([]);
});

it("every command on the release's pages is still accepted", async () => {
  const { root } = await checkOut(NEWEST);
  const pages = globSync('**/*.md', { cwd: root, exclude: ['**/node_modules'] });
  const { count, faults } = checkPages(pages, (path) => readFileSync(join(root, path), 'utf8'));
  expect(count).toBeGreaterThan(400);
  // The help shows this command as `recall`, and its arguments are checked like any others.
  expect(faults.filter((fault) => !fault.endsWith(': yank is hidden'))).toEqual([]);
});

it.for([
  ['REST route', restSurface],
  ['JSON field', schemaSurface],
  ['protobuf field', protobufSurface],
  ['error code', errorSurface],
] as const)('every %s still exists', async ([, surface]) => {
  expect(missing(await surface(await checkOut(NEWEST)), await surface(CURRENT))).toEqual([]);
});
