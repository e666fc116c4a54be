/** @file Compares the type declarations of the libraries in the newest release's installation and in a current one. */
import { installedPackages, releasedDeployment } from '../harness/deployment.ts';
import { importLibrary } from '../harness/services.ts';
import { NEWEST } from '../releases.ts';
import { documentedChanges } from './documented.ts';
import { describedOnce } from './released.ts';
import { typeGraphOf } from './type-graph.ts';
import { breakingTypeChanges } from './types.ts';

/** Returns the changes that break a documented name. */
export async function breakingLibraryChanges(currentRoot: string): Promise<readonly string[]> {
  const current = typeGraphOf(installedPackages(currentRoot));
  const { root } = await releasedDeployment(NEWEST);
  const released = await describedOnce(NEWEST, 'libraries', async () => typeGraphOf(installedPackages(root)));
  return documentedChanges(await withoutHiddenConstructors(breakingTypeChanges(released, current), root));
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
