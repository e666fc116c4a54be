import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Vendor } from '../../e2e/harness/vendor.ts';
import { checkOut, CURRENT, type Checkout } from '../harness/checkout.ts';
import { fixture, Scratch } from '../harness/fixture.ts';
import { NEWEST } from '../releases.ts';
import { compilerErrorsIn } from '../surface/compiler.ts';

const PAGES = [
  'README.md',
  'packages/docs/{applications,concepts,federation,mechanisms,operations,publishing,reference,tutorials}/**/*.md',
  'packages/{mechanisms,sdk}/**/README.md',
];

/** The names that the manual's fragments take from an earlier fragment or from the text. */
const CONTEXT = `
import type * as client from '@hypersync/client';
import type * as kit from '@hypersync/consensus-kit';
import type * as governance from '@hypersync/governance';
import type * as host from '@hypersync/runtime/host';
import type * as testkit from '@hypersync/testkit/consensus';
type Libraries = typeof client & typeof kit & typeof governance & typeof host & typeof testkit;
declare global {
  const client: client.Client, lease: client.Lease, lock: client.Lock, node: host.Node, host: host.Host;
  const manager: governance.MultiSignatureManager, quorum: governance.AdaptiveQuorumManager;
  const {
    ByteReader, ByteWriter, ByzantineGuard, compare, connect, createNode, EffectsBuilder, errorCodes, explore,
    isHyperSyncError, mayHaveTakenEffect, op, runSimulation, simulate, WeightedVotingSystem, WeightTable,
  }: Libraries;
}
`;

const scratch = new Scratch();
const current = join(scratch.path, 'current');
beforeAll(async () => {
  const vendor = await Vendor.create();
  await using _vendor = { [Symbol.asyncDispose]: () => vendor.close() };
  installBuilds(vendor.path('vendor'), current);
  for (const name of ['vitest', 'yaml'])
    symlinkSync(join(CURRENT.root, 'node_modules', name), join(current, 'node_modules', name));
});
afterAll(() => scratch[Symbol.dispose]());

function write(path: string, text: string): string {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** Copies the examples and the templates to a folder, and returns the paths of their sources. */
function copyPrograms(checkout: Checkout, folder: string): readonly string[] {
  write(join(folder, 'package.json'), '{ "type": "module" }');
  return checkout.find('packages/{examples/src,sdk/template}/**/*.ts').map((path) => {
    // An application gets these two packages of the repository from the runtime.
    const source = readFileSync(join(checkout.root, path), 'utf8');
    return write(join(folder, path), source.replaceAll(/(?<='@hypersync\/)(?=(host|agents)')/g, 'runtime/'));
  });
}

/** Compiles each block of code in the manual as a module, and returns the errors. */
function errorsInManual(checkout: Checkout, project: string): readonly string[] {
  const blocks = PAGES.flatMap((pattern) => checkout.find(pattern)).flatMap((page) =>
    [...readFileSync(join(checkout.root, page), 'utf8').matchAll(/^ *```[jt]s\n(.*?)^ *```/gms)].map(([, code], i) =>
      write(join(project, `${page}.${i + 1}.mts`), `${code}export {};\n`),
    ),
  );
  expect(blocks.length).toBeGreaterThan(50);
  const errors = compilerErrorsIn([write(join(project, 'context.mts'), CONTEXT), ...blocks]);
  return errors.map((error) => error.slice(project.length + 1));
}

/** Unpacks the packages that a vendor's workspace has built into a project's `node_modules`. */
function installBuilds(workspace: string, project: string): void {
  for (const tarball of globSync(join(workspace, 'builds/*.tgz'))) {
    const folder = join(project, 'node_modules/@hypersync', basename(tarball).replace(/-[\d.]+\.tgz$/, ''));
    mkdirSync(folder, { recursive: true });
    execFileSync('tar', ['-xzf', tarball, '--strip-components=1'], { cwd: folder });
  }
}

it('the released and the current examples and templates compile against the published packages', async () => {
  const released = copyPrograms(await checkOut(NEWEST), join(current, 'released'));
  expect(released.length).toBeGreaterThan(0);
  expect(compilerErrorsIn([...released, ...copyPrograms(CURRENT, join(current, 'own'))])).toEqual([]);
});

it('the code in the released manual has no error that it did not have against the released packages', async () => {
  const checkout = await checkOut(NEWEST);
  const released = join(scratch.path, 'released');
  installBuilds(join(await fixture(NEWEST, 'delivery'), 'vendor'), released);
  // A fragment has errors against any packages, because it leaves out some declarations.
  const placeOf = (error: string): string => error.split(': ')[0]!;
  const known = new Set(errorsInManual(checkout, released).map(placeOf));
  expect(errorsInManual(checkout, current).filter((error) => !known.has(placeOf(error)))).toEqual([]);
});
