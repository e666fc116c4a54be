/** @file Keeps the descriptions of the releases' interfaces on this machine, because a release never changes. */
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { TOOL_CACHE } from '../../../packages/benchmark/src/on-demand.ts';
import { CURRENT, readJson } from '../harness/checkout.ts';
import { archivePath } from '../harness/fixture.ts';
import type { Release } from '../releases.ts';

/** The code that describes an interface, and the file that selects its dependencies. */
const TOOLS = ['test/compat/surface/{json,registry,released}.ts', 'package-lock.json'];

const folders = new Map<string, string>();

/**
 * Returns what `describe` returned for this release and name, in this run or an earlier one. The result must be JSON,
 * and may depend only on the release and on `TOOLS`. Never pass a function that runs or reads the current product.
 */
export async function describedOnce<T>(release: Release, name: string, describe: () => Promise<T>): Promise<T> {
  const path = join(folderOf(release), `${encodeURIComponent(name)}.json`);
  if (!existsSync(path)) {
    const partial = `${path}.${randomUUID()}`;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(partial, JSON.stringify(await describe()));
    renameSync(partial, path);
  }
  return readJson(path) as T;
}

function folderOf(release: Release): string {
  const folder = folders.get(release.commit) ?? join(TOOL_CACHE, `release-${release.version}-${digestOf(release)}`);
  folders.set(release.commit, folder);
  return folder;
}

function digestOf(release: Release): string {
  const tools = globSync(TOOLS, { cwd: CURRENT.root }).sort();
  const digest = createHash('sha256')
    .update(release.commit)
    .update(readFileSync(archivePath(release, 'delivery')));
  for (const path of tools) digest.update(readFileSync(join(CURRENT.root, path)));
  return digest.digest('hex').slice(0, 16);
}
