import { gt } from 'semver';
import { expect, it } from 'vitest';
import { rebuiltDeployment, releasedDeployment } from './harness/deployment.ts';
import { RELEASES } from './releases.ts';

it.for(RELEASES)('a package whose bytes differ from $version has a higher version', async (release) => {
  // The runtime embeds the vendor's root of trust, so both builds are for the same workspace.
  const before = (await releasedDeployment(release)).builds();
  const after = (await rebuiltDeployment(release)).builds();
  expect(before.length).toBeGreaterThan(0);
  const problems = before.flatMap(({ name, version, sha512 }) => {
    const now = after.find((build) => build.name === name);
    // `build` skips a package whose version is published with other bytes.
    if (now === undefined) return [`${name} needs a version above ${version}, or is no longer built`];
    return now.sha512 === sha512 || gt(now.version, version) ? [] : [`${name} needs a version above ${version}`];
  });
  expect(problems).toEqual([]);
});
