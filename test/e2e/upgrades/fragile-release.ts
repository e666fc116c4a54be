import { readFileSync } from 'node:fs';
import { fromUtf8, systemClock, toUtf8 } from '@hypersync/base';
import { inc, rcompare } from 'semver';
import { packArtifact } from '../../../packages/delivery/publisher/src/build/artifact.ts';
import { readBuilds, storeBuild } from '../../../packages/delivery/publisher/src/builds.ts';
import { openWorkspace } from '../../../packages/delivery/publisher/src/workspace.ts';
import type { Vendor } from '../harness/vendor.ts';

/** The self-test and the updater's check do not inherit the variable, so they pass. */
const CRASH =
  '\nif (process.env.CRASH_AFTER_MS) setTimeout(() => process.exit(1), Number(process.env.CRASH_AFTER_MS));\n';

/**
 * Builds the next runtime from the vendor's installation `root`, and returns its version. It crashes where
 * `CRASH_AFTER_MS` is set.
 */
export async function buildFragileRuntime(vendor: Vendor): Promise<string> {
  const workspace = openWorkspace({ directory: vendor.path('vendor'), clock: systemClock });
  const runtime = readBuilds(workspace)
    .filter(({ kind }) => kind === 'runtime')
    .toSorted((a, b) => rcompare(a.version, b.version))[0]!;
  const version = inc(runtime.version, 'patch')!;
  const files = new Map<string, Uint8Array>(
    runtime.files.map(({ path }) => [path, readFileSync(vendor.path('root/current/runtime', path))]),
  );
  files.set('package.json', toUtf8(JSON.stringify({ ...runtime.manifest, version })));
  files.set('runtime.mjs', toUtf8(fromUtf8(files.get('runtime.mjs')!).replace('\n', CRASH)));
  storeBuild(workspace, await packArtifact({ ...runtime, version }, files));
  return version;
}
