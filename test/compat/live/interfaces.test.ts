import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { checkOut, CURRENT, type Checkout } from '../harness/checkout.ts';
import { commandLinePath } from '../harness/fixture.ts';
import { NEWEST } from '../releases.ts';
import { commandLineSurface } from '../surface/command-line.ts';
import { documentedChanges } from '../surface/documented.ts';
import { restSurface, schemaSurface } from '../surface/json.ts';
import { missing } from '../surface/missing.ts';
import { protobufSurface } from '../surface/protobuf.ts';
import { describedOnce } from '../surface/released.ts';
import { compilerErrorsIn, typeGraphOf } from '../surface/type-graph.ts';
import { breakingTypeChanges } from '../surface/types.ts';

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
  expect(missing(released, await commandLineSurface(CURRENT))).toEqual([]);
});

it('every documented export and every documented member of its types still exists', async () => {
  const released = await describedOnce(NEWEST, 'types', async () => typeGraphOf((await checkOut(NEWEST)).packages()));
  expect(await documentedChanges(breakingTypeChanges(released, typeGraphOf(CURRENT.packages())))).toEqual([]);
});

it('a change counts only if the manual has shown its names', async () => {
  const shown = '@hypersync/runtime/host: createNode(argument 1).dataDir was removed';
  const hidden = [shown.replace('dataDir', 'holdsLock'), '@hypersync/kv-model: FEATURES was removed'];
  expect(await documentedChanges([shown, ...hidden])).toEqual([shown]);
});

it('the released examples and mechanisms compile against the current packages', async () => {
  const project = mkdtempSync(join(tmpdir(), 'hypersync-compat-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const released = await checkOut(NEWEST);
  const sources = released.find('packages/**/{examples,mechanisms/*}/src/**/*.ts');
  expect(sources.length).toBeGreaterThan(0);
  for (const source of sources) cpSync(join(released.root, source), join(project, source));
  symlinkSync(join(CURRENT.root, 'node_modules'), join(project, 'node_modules'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  expect(compilerErrorsIn(sources.map((source) => join(project, source)))).toEqual([]);
});

it.for([
  ['REST route', restSurface],
  ['JSON field', schemaSurface],
  ['protobuf field', protobufSurface],
  ['error code', errorSurface],
] as const)('every %s still exists', async ([, surface]) => {
  expect(missing(await surface(await checkOut(NEWEST)), await surface(CURRENT))).toEqual([]);
});
