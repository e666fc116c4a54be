import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { canonicalJson, sha256Hex, toUtf8, type JsonObject } from '@hypersync/base';
import { readSourcePackage, type SourcePackage } from './bundle.ts';

/**
 * Generates a CycloneDX 1.6 SBOM that lists every package with a module in the bundle. To keep it reproducible, it has
 * no timestamp and its serial number is derived from its content.
 */
export function softwareBillOfMaterials(subject: SourcePackage, modules: readonly string[]): string {
  const folders = new Set(modules.filter((id) => isAbsolute(id)).map((id) => dirname(id)));
  const packages = [...folders]
    .map((folder) => packageAround(folder))
    .filter((pack) => pack !== null)
    .filter((pack) => pack.name !== subject.name);
  // npm may install one version of a package in several places.
  const byReference = new Map(packages.map(component).map((entry) => [entry['bom-ref'], entry]));
  const components = [...byReference.values()].sort((a, b) => (a['bom-ref'] < b['bom-ref'] ? -1 : 1));
  const main = component(subject);
  const body = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: main },
    components,
    dependencies: [{ ref: main['bom-ref'], dependsOn: components.map((entry) => entry['bom-ref']) }],
  };
  return `${JSON.stringify({ ...body, serialNumber: `urn:uuid:${uuidOf(canonicalJson(body))}` }, null, 2)}\n`;
}

function component(pack: SourcePackage) {
  const purl = `pkg:npm/${pack.name.replace('@', '%40')}@${pack.version}`;
  return {
    type: 'library',
    'bom-ref': purl,
    name: pack.name,
    version: pack.version,
    purl,
    ...(typeof pack.license === 'string' && { licenses: [licenseChoice(pack.license)] }),
  };
}

/** Common SPDX license IDs. CycloneDX rejects an ID outside its own list, so other licenses are given by name. */
const LICENSE_IDS = new Set([
  '0BSD',
  'Apache-2.0',
  'BlueOak-1.0.0',
  'BSD-2-Clause',
  'BSD-3-Clause',
  'CC0-1.0',
  'ISC',
  'MIT',
  'MIT-0',
  'MPL-2.0',
  'Unlicense',
]);

/** Converts the `license` field of a package.json, which is an SPDX ID, an SPDX expression or free text. */
function licenseChoice(text: string): JsonObject {
  if (LICENSE_IDS.has(text)) return { license: { id: text } };
  return /^\(?[\w.+-]+ (AND|OR|WITH) /.test(text) ? { expression: text } : { license: { name: text } };
}

/** Returns the nearest package.json with a name and version, or null if there is none. */
function packageAround(start: string): SourcePackage | null {
  for (let folder = start; folder !== dirname(folder); folder = dirname(folder)) {
    if (!existsSync(join(folder, 'package.json'))) continue;
    const pack: Partial<SourcePackage> = readSourcePackage(folder);
    if (pack.name !== undefined && pack.version !== undefined) return pack as SourcePackage;
  }
  return null;
}

/** Derives a version 8 (custom) UUID from the digest of a text, as RFC 9562 describes. */
function uuidOf(text: string): string {
  const hex = sha256Hex(toUtf8(text)).slice(0, 32).split('');
  hex[12] = '8';
  hex[16] = (8 + (Number.parseInt(hex[16] ?? '0', 16) % 4)).toString(16);
  const digits = hex.join('');
  return [digits.slice(0, 8), digits.slice(8, 12), digits.slice(12, 16), digits.slice(16, 20), digits.slice(20)].join(
    '-',
  );
}
