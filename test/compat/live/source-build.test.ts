import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sha256Hex } from '@hypersync/base';
import { expect, it } from 'vitest';
import type { TierManifest } from '../../../packages/delivery/manifest/src/index.ts';
import { checkOut, CURRENT, readJson } from '../harness/checkout.ts';
import { releasedDeployment, type Deployment } from '../harness/deployment.ts';
import { Scratch } from '../harness/fixture.ts';
import { NEWEST } from '../releases.ts';

/** Describes a file by what the publisher's version must not change. Its bundler shapes the code. */
function describeFile(file: string): unknown {
  if (file.endsWith('.mjs')) return 'code';
  // The released publisher missed the licenses of some components.
  if (basename(file) === 'sbom.cdx.json') return JSON.parse(readFileSync(file, 'utf8')).dependencies;
  if (basename(file) !== 'package.json') return sha256Hex(readFileSync(file));
  // The released publisher gave the client's packages a lower `engines` than the rest.
  return { ...JSON.parse(readFileSync(file, 'utf8')), engines: null };
}

/** Describes each file in the builds but the chunks, the types and the notices, which depend on the publisher. */
function filesOf({ workspace }: Deployment): Record<string, unknown> {
  const files: Record<string, unknown> = {};
  for (const tarball of globSync(join(workspace, 'builds/*.tgz'))) {
    using scratch = new Scratch();
    execFileSync('tar', ['-xzf', tarball, '--strip-components=1'], { cwd: scratch.path });
    for (const path of globSync('**', { cwd: scratch.path, exclude: ['chunk-*', 'THIRD-PARTY-NOTICES'] })) {
      const file = join(scratch.path, path);
      if (statSync(file).isFile() && !path.endsWith('.d.ts')) files[join(basename(tarball), path)] = describeFile(file);
    }
  }
  return files;
}

it(`build --source gives the entry points, descriptors and other data of ${NEWEST.version}`, async () => {
  using copy = (await releasedDeployment(NEWEST)).copy();
  const released = filesOf(copy);
  expect(Object.keys(released)).toContain(`runtime-${NEWEST.version}.tgz/runtime.mjs`);
  // Without the published packages, `build` also stores a build whose bytes differ from them.
  for (const path of ['builds', 'tree/.publish', 'tree/packages']) {
    rmSync(join(copy.workspace, path), { recursive: true, force: true });
  }
  await copy.publish(CURRENT, 'build', '--source', (await checkOut(NEWEST)).root);
  expect(filesOf(copy)).toEqual(released);
});

it(`a fix of the runtime ${NEWEST.version} runs, and asks for no newer Node.js than that release`, async () => {
  using copy = (await releasedDeployment(NEWEST)).copy();
  const nodeRange = () => (readJson(copy.root, 'current/manifest.json') as TierManifest).runtime.node;
  const before = nodeRange();
  const version = NEWEST.version.replace(/\d+$/, '99');
  await copy.publish(CURRENT, 'build', 'runtime', '--version', version, '--source', (await checkOut(NEWEST)).root);
  await copy.publish(CURRENT, 'publish', `runtime@${version}`);
  const upgraded = await copy.shell.withRegistry(CURRENT, copy.tree, (url) =>
    copy.install(copy.installer, 'upgrade', '--registry', url),
  );
  expect(upgraded).toMatchObject({ changed: true, selfTest: { ok: true } });
  expect(nodeRange()).toBe(before);
});
