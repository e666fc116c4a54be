/** @file The separately published packages of the SDK, as a developer's project has them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { madeOnce } from '../../e2e/harness/shared.ts';
import { CURRENT, readPackage, type Package } from './checkout.ts';
import type { Deployment } from './deployment.ts';

/** Unpacks the SDK that a deployment has built. Releases before 0.3.0 have none. */
export async function unpackSdk(deployment: Deployment): Promise<readonly Package[]> {
  const builds = deployment.sdkBuilds();
  const project = await madeOnce(`sdk-of-${basename(deployment.directory)}`, async (directory) => {
    mkdirSync(join(directory, 'node_modules/@hypersync'), { recursive: true });
    // The test kit has this peer dependency.
    symlinkSync(join(CURRENT.root, 'node_modules/vitest'), join(directory, 'node_modules/vitest'));
    for (const { name, version } of builds) {
      const tarball = join(deployment.workspace, `builds/${basename(name)}-${version}.tgz`);
      // The comparison of types does not look inside the classes of a package below node_modules, so that has links.
      const folder = join(directory, basename(name));
      mkdirSync(folder);
      execFileSync('tar', ['-xzf', tarball, '--strip-components=1'], { cwd: folder });
      symlinkSync(folder, join(directory, 'node_modules', name));
    }
  });
  return builds.map(({ name }) => readPackage(join(project, basename(name))));
}
