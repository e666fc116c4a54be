/** @file Compares the type declarations of the libraries in two installations. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Package } from '../harness/checkout.ts';
import { installedPackages } from '../harness/deployment.ts';
import { Scratch } from '../harness/fixture.ts';
import { importLibrary } from '../harness/services.ts';
import { breakingTypeChangesOfEach } from './types.ts';

/** Returns one list of breaking changes for each released installation. */
export async function breakingLibraryChanges(
  releasedRoots: readonly string[],
  currentRoot: string,
): Promise<readonly (readonly string[])[]> {
  using scratch = new Scratch();
  const released = releasedRoots.map((root, i) =>
    installedPackages(root).map((one) => withOwnModuleNames(one, scratch.path, `released-${i}`)),
  );
  const changes = breakingTypeChangesOfEach(released, installedPackages(currentRoot));
  return Promise.all(changes.map((found, i) => withoutHiddenConstructors(found, releasedRoots[i]!)));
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

/** Copies a package's declarations. The compiler would merge ambient modules of one name, and then find no change. */
function withOwnModuleNames(original: Package, parent: string, prefix: string): Package {
  const directory = join(parent, prefix, original.name);
  mkdirSync(directory, { recursive: true });
  for (const file of globSync('*.d.ts', { cwd: original.directory })) {
    const text = readFileSync(join(original.directory, file), 'utf8');
    writeFileSync(join(directory, file), text.replaceAll(`'${original.name}/`, `'${prefix}/${original.name}/`));
  }
  return { ...original, directory };
}
