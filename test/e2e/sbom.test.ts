import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { cycloneDxViolations } from '../../packages/delivery/publisher/test/build/cyclonedx.ts';
import { Vendor } from './harness/vendor.ts';

it('ships a valid CycloneDX SBOM with every plugin, the runtime and the installer', async () => {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const sboms = globSync('vendor/builds/*.tgz', { cwd: vendor.folder })
    .map((path) => execFileSync('tar', ['-xzOf', vendor.path(path), 'package/sbom.cdx.json'], { encoding: 'utf8' }))
    .concat(readFileSync(vendor.path('hyper-install', 'sbom.cdx.json'), 'utf8'));
  expect(sboms.length).toBeGreaterThan(1);
  expect(sboms.flatMap(cycloneDxViolations)).toEqual([]);
});
