/** @file Gives one vendor's build of the runtime to another vendor, which takes a tenth of the time of a new build. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fromUtf8, systemClock, toUtf8 } from '@hypersync/base';
import { finish } from '../../../packages/delivery/publisher/src/build/artifact.ts';
import { readBuilds, storeBuild } from '../../../packages/delivery/publisher/src/builds.ts';
import { currentAnchor } from '../../../packages/delivery/publisher/src/vendor-installer.ts';
import { openWorkspace } from '../../../packages/delivery/publisher/src/workspace.ts';
import { Scratch } from './fixture.ts';

/** Matches the trust anchor in a bundle, minified or not. */
const ANCHOR = /(?<=Object\.freeze\()\{\s*"?vendor"?: ?[`"][^]*?mlDsaKey"?: ?[`"][^`"]+[`"]\s*\}/;

/** Copies the only runtime of the workspace `from` into the workspace `to`, with the trust anchor of the latter. */
export async function copyRuntime(from: string, to: string): Promise<void> {
  const open = (directory: string) => openWorkspace({ directory, clock: systemClock });
  const runtime = readBuilds(open(from)).find(({ kind }) => kind === 'runtime');
  assert.ok(runtime !== undefined, 'No runtime was built. It needs a version above that of the newest release.');
  using unpacked = new Scratch();
  execFileSync('tar', ['-xz'], { cwd: unpacked.path, input: runtime.tarball });
  const files = new Map<string, Uint8Array>(
    runtime.files.map(({ path }) => [path, readFileSync(join(unpacked.path, 'package', path))]),
  );

  // Only installers have a minimum release.
  const anchor = JSON.stringify({ ...currentAnchor(open(to)), floor: 0 });
  const anchored = [...files].filter(([path, bytes]) => path.endsWith('.mjs') && ANCHOR.test(fromUtf8(bytes)));
  assert.equal(anchored.length, 2, 'The program and the host library must each contain the anchor.');
  for (const [path, bytes] of anchored) files.set(path, toUtf8(fromUtf8(bytes).replace(ANCHOR, () => anchor)));
  storeBuild(open(to), await finish(runtime, files));
}
