import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { gt } from 'semver';
import { expect, it } from 'vitest';
import { CURRENT, readJson } from './checkout.ts';
import { releasedDeployment, type Deployment } from './deployment.ts';
import { RELEASES } from './releases.ts';

function buildsOf({ workspace }: Deployment) {
  const files = globSync('builds/*.json', { cwd: workspace });
  return files.map((file) => readJson(workspace, file) as { name: string; version: string; sha512: string });
}

it.for(RELEASES)('a package whose bytes differ from $version has a higher version', async (release) => {
  const released = await releasedDeployment(release);
  // The runtime embeds the vendor's root of trust, so both builds must use the same workspace.
  const current = released.copy();
  rmSync(join(current.workspace, 'builds'), { recursive: true });
  await current.publish(CURRENT, 'build');

  const [before, after] = [buildsOf(released), buildsOf(current)];
  expect(before.length).toBeGreaterThan(0);
  const problems = before.flatMap(({ name, version, sha512 }) => {
    const now = after.find((build) => build.name === name);
    if (now === undefined) return [`${name} is no longer built`];
    return now.sha512 === sha512 || gt(now.version, version) ? [] : [`${name} needs a version above ${version}`];
  });
  expect(problems).toEqual([]);
});
