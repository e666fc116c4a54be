/** @file Compares the type declarations of the libraries in the released installations and in a current one. */
import { installedPackages, releasedDeployment } from '../harness/deployment.ts';
import { importLibrary } from '../harness/services.ts';
import { RELEASES } from '../releases.ts';
import { describedOnce } from './released.ts';
import { typeGraphOf } from './type-graph.ts';
import { breakingTypeChanges } from './types.ts';

/** Returns the breaking changes since every release, each after the release's version. */
export async function breakingLibraryChanges(currentRoot: string): Promise<readonly string[]> {
  const current = typeGraphOf(installedPackages(currentRoot));
  const problems: string[] = [];
  for (const release of RELEASES) {
    const { root } = await releasedDeployment(release);
    const released = await describedOnce(release, 'libraries', async () => typeGraphOf(installedPackages(root)));
    const changes = await withoutHiddenConstructors(breakingTypeChanges(released, current), root);
    problems.push(...changes.map((change) => `${release.version}: ${change}`));
  }
  return problems;
}

/** The declarations offer a constructor even for a class that the library exports only as a type. */
async function withoutHiddenConstructors(changes: readonly string[], releasedRoot: string): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const problem of changes) {
    const [, library, name = ''] = /^@hypersync\/runtime\/([\w-]+): (\w+)\(argument/.exec(problem) ?? [];
    if (library === undefined || name in (await importLibrary<object>(releasedRoot, library))) problems.push(problem);
  }
  return problems;
}
