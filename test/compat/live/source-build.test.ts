import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sha256Hex, toUtf8 } from '@hypersync/base';
import { expect, it } from 'vitest';
import { checkOut, CURRENT } from '../harness/checkout.ts';
import { releasedDeployment, type Deployment } from '../harness/deployment.ts';
import { Scratch } from '../harness/fixture.ts';
import { NEWEST } from '../releases.ts';

/** The released publisher escapes a letter of the word "import" in a plugin's comments and strings. */
const withoutEscapes = (text: string): string => text.replaceAll(String.raw`i\u006dport`, 'import');

/** Returns the digest of each file in the builds, without the types, whose form depends on the publisher. */
function filesOf({ workspace }: Deployment): Record<string, string> {
  const digests: Record<string, string> = {};
  for (const tarball of globSync(join(workspace, 'builds/*.tgz'))) {
    using scratch = new Scratch();
    execFileSync('tar', ['-xzf', tarball, '--strip-components=1'], { cwd: scratch.path });
    for (const path of globSync('**', { cwd: scratch.path })) {
      const file = join(scratch.path, path);
      if (statSync(file).isFile() && !path.endsWith('.d.ts'))
        digests[join(basename(tarball), path)] = sha256Hex(toUtf8(withoutEscapes(readFileSync(file, 'utf8'))));
    }
  }
  return digests;
}

it(`build --source reproduces the published files of ${NEWEST.version}, apart from their types`, async () => {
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
