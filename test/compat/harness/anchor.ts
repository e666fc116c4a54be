/** @file Gives one vendor's runtime or installer to another vendor, which takes a tenth of the time of a new build. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { fromUtf8, sha512Hex, systemClock, toUtf8 } from '@hypersync/base';
import { archiveOf } from '@hypersync/manifest/pack-files';
import type { TrustAnchor } from '@hypersync/trust';
import { readBuilds, storeBuild } from '../../../packages/delivery/publisher/src/builds.ts';
import { writeInstaller } from '../../../packages/delivery/publisher/src/installer/installer-bundle.ts';
import { currentAnchor } from '../../../packages/delivery/publisher/src/vendor-installer.ts';
import { openWorkspace } from '../../../packages/delivery/publisher/src/workspace.ts';
import { Scratch } from './fixture.ts';

/** Matches the trust anchor in a bundle, minified or not. */
const ANCHOR = /(?<=Object\.freeze\()\{\s*"?vendor"?: ?[`"][^]*?mlDsaKey"?: ?[`"][^`"]+[`"]\s*\}/;

const open = (directory: string) => openWorkspace({ directory, clock: systemClock });

/** Copies the only runtime of the workspace `from` into the workspace `to`, with the trust anchor of the latter. */
export function copyRuntime(from: string, to: string): void {
  const runtime = readBuilds(open(from)).find(({ kind }) => kind === 'runtime');
  assert.ok(runtime !== undefined, `${from} has no build of the runtime.`);
  using unpacked = new Scratch();
  execFileSync('tar', ['-xz'], { cwd: unpacked.path, input: runtime.tarball });
  const files = new Map<string, Uint8Array>(
    runtime.files.map(({ path }) => [path, readFileSync(join(unpacked.path, 'package', path))]),
  );

  // Only installers have a minimum release.
  const replaced = replaceAnchor(files, { ...currentAnchor(open(to)), floor: 0 });
  assert.equal(replaced, 2, 'The program and the host library must each contain the anchor.');
  // The publisher's compressor is reproducible, but takes seconds.
  const tarball = gzipSync(archiveOf(files));
  const listed = [...files].map(([path, bytes]) => ({ path, size: bytes.length, sha512: sha512Hex(bytes) }));
  storeBuild(open(to), { ...runtime, tarball, sha512: sha512Hex(tarball), files: listed });
}

/** Copies the installer's folder `from` to `hyper-install` in `out`, with the trust anchor of a workspace. */
export function copyInstaller(from: string, workspace: string, out: string): void {
  const files = new Map<string, Uint8Array>(readdirSync(from).map((name) => [name, readFileSync(join(from, name))]));
  assert.equal(replaceAnchor(files, currentAnchor(open(workspace))), 1, 'The installer must contain one anchor.');
  writeInstaller(files, out);
}

/** Returns the number of files that it has changed. */
function replaceAnchor(files: Map<string, Uint8Array>, anchor: TrustAnchor): number {
  const anchored = [...files].filter(([path, bytes]) => path.endsWith('.mjs') && ANCHOR.test(fromUtf8(bytes)));
  const text = JSON.stringify(anchor);
  for (const [path, bytes] of anchored) files.set(path, toUtf8(fromUtf8(bytes).replace(ANCHOR, () => text)));
  return anchored.length;
}
