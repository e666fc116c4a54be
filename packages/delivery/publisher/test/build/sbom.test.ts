import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { softwareBillOfMaterials } from '../../src/build/sbom.ts';
import { cycloneDxViolations } from './cyclonedx.ts';

/** Makes the SBOM of a bundle with one module from each of these packages. */
function sbomOf(...packages: readonly object[]): string {
  const box = mkdtempSync(join(tmpdir(), 'hypersync-sbom-'));
  onTestFinished(() => rmSync(box, { recursive: true }));
  const modules = packages.map((fields, index) => {
    const folder = join(box, String(index));
    mkdirSync(folder);
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: '@scope/kit', version: '1.0.0', ...fields }));
    return join(folder, 'index.js');
  });
  return softwareBillOfMaterials({ name: 'subject', version: '1.0.0' }, modules);
}

const componentsOf = (sbom: string) => (JSON.parse(sbom) as { components: Record<string, unknown>[] }).components;

describe('an SBOM', () => {
  it.each([
    ['MIT', [{ license: { id: 'MIT' } }]],
    ['(Apache-2.0 AND BSD-3-Clause)', [{ expression: '(Apache-2.0 AND BSD-3-Clause)' }]],
    ['Apache-2.0 WITH LLVM-exception', [{ expression: 'Apache-2.0 WITH LLVM-exception' }]],
    ['UNLICENSED', [{ license: { name: 'UNLICENSED' } }]],
    ['SEE LICENSE IN EULA.txt', [{ license: { name: 'SEE LICENSE IN EULA.txt' } }]],
    [{ type: 'MIT' }, undefined],
    [undefined, undefined],
  ])('is valid with the license %j', (license, expected) => {
    const sbom = sbomOf({ license });
    expect(cycloneDxViolations(sbom)).toEqual([]);
    expect(componentsOf(sbom).map((component) => component['licenses'])).toEqual([expected]);
  });

  it('lists each version of a package once, however often it is installed', () => {
    const sbom = sbomOf({}, { version: '2.0.0' }, {});
    expect(cycloneDxViolations(sbom)).toEqual([]);
    expect(componentsOf(sbom).map((component) => component['version'])).toEqual(['1.0.0', '2.0.0']);
  });

  it('fails the schema with an expression in place of an ID', () => {
    const sbom = sbomOf({ license: 'MIT' }).replace('"MIT"', '"MIT OR ISC"');
    expect(cycloneDxViolations(sbom)).toContainEqual(expect.stringContaining('/license/id'));
  });
});
