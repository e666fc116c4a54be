import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it, onTestFinished } from 'vitest';
import { checkOut, CURRENT, type Checkout } from '../harness/checkout.ts';
import { commandLinePath } from '../harness/fixture.ts';
import { RELEASES } from '../releases.ts';
import { commandLineSurface } from '../surface/command-line.ts';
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

it('every command and flag of every release still exists', async () => {
  const current = await commandLineSurface(CURRENT);
  for (const release of RELEASES) {
    const released = readFileSync(commandLinePath(release), 'utf8').trimEnd().split('\n');
    expect(missing(released, current), release.version).toEqual([]);
  }
});

it('every export of the releases and every member of its types still exists', async () => {
  const current = typeGraphOf(CURRENT.packages());
  for (const release of RELEASES) {
    const released = await describedOnce(release, 'types', async () =>
      typeGraphOf((await checkOut(release)).packages()),
    );
    expect.soft(breakingTypeChanges(released, current), release.version).toEqual([]);
  }
});

it('the released examples and mechanisms compile against the current packages', async () => {
  const project = mkdtempSync(join(tmpdir(), 'hypersync-compat-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const files: string[] = [];
  for (const release of RELEASES) {
    const released = await checkOut(release);
    const sources = released.find('packages/**/{examples,mechanisms/*}/src/**/*.ts');
    expect(sources.length).toBeGreaterThan(0);
    for (const source of sources) cpSync(join(released.root, source), join(project, release.version, source));
    files.push(...sources.map((source) => join(project, release.version, source)));
  }
  symlinkSync(join(CURRENT.root, 'node_modules'), join(project, 'node_modules'));
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  expect(compilerErrorsIn(files)).toEqual([]);
});

/** Releases up to 0.3.0 described the data of these events as strings, but have always sent objects. */
const CORRECTED = ['cluster/events', 'decisions', 'watch'].map(
  (path) => `GET /v1/${path} 200 text/event-stream $: string`,
);

describe.for(RELEASES)('the interfaces of $version', (release) => {
  it.for([
    ['REST route', restSurface],
    ['JSON field', schemaSurface],
    ['protobuf field', protobufSurface],
    ['error code', errorSurface],
  ] as const)('every %s still exists', async ([, surface]) => {
    const released = await surface(await checkOut(release));
    const expected = released.map((line) => (CORRECTED.includes(line) ? line.replace(/string$/, 'object') : line));
    expect(missing(expected, await surface(CURRENT))).toEqual([]);
  });
});
