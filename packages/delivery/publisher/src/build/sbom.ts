import { existsSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { canonicalJson, fromUtf8, sha256Hex, toUtf8, type JsonObject } from '@hypersync/base';
import { readSourcePackage, type SourcePackage } from './bundle.ts';

/** The name of the SBOM in a package and in an installer. */
export const SBOM_FILE = 'sbom.cdx.json';

/** A component of a CycloneDX document. */
export type Component = JsonObject & { readonly 'bom-ref': string };

/** A program or package, and the components that it contains. */
export interface Contents {
  readonly component: Component;
  readonly parts: readonly Component[];
}

/** Generates the SBOM of a bundle, which lists every package with a module in it. */
export function softwareBillOfMaterials(subject: SourcePackage, modules: readonly string[]): string {
  const packages = bundledPackages(modules)
    .map(({ manifest }) => manifest)
    .filter(({ name }) => name !== subject.name);
  return cycloneDx({ component: component(subject), parts: packages.map(component) });
}

/**
 * Writes a CycloneDX 1.6 document about `main`, some of whose parts have the `nested` contents. To keep it
 * reproducible, it has no timestamp and its serial number is derived from its content.
 */
export function cycloneDx(main: Contents, nested: readonly Contents[] = []): string {
  // A package that is both published and bundled into another is described by the former, which comes later.
  const components = distinct([...nested.flatMap(({ parts }) => parts), ...main.parts]);
  const body = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: main.component },
    components,
    dependencies: [main, ...nested].map(({ component, parts }) => ({
      ref: component['bom-ref'],
      dependsOn: distinct(parts).map((part) => part['bom-ref']),
    })),
  };
  return `${JSON.stringify({ ...body, serialNumber: `urn:uuid:${uuidOf(canonicalJson(body))}` }, null, 2)}\n`;
}

/** Reads an SBOM that {@link softwareBillOfMaterials} wrote. The caller has checked its digest or built it. */
export function contentsIn(sbom: Uint8Array): Contents {
  const { metadata, components } = JSON.parse(fromUtf8(sbom)) as {
    readonly metadata: { readonly component: Component };
    readonly components: readonly Component[];
  };
  return { component: metadata.component, parts: components };
}

/** Describes the Node.js in a single-file installer. Its version is null if it was not recorded. */
export function nodeComponent(platform: string, version: string | null): Component {
  const purl = `pkg:generic/node${version === null ? '' : `@${version}`}?platform=${platform}`;
  return {
    type: 'platform',
    'bom-ref': purl,
    name: 'node',
    description: `Node.js for ${platform}`,
    ...(version !== null && { version, cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*` }),
    purl,
    licenses: [licenseChoice('MIT')],
  };
}

/** Sorts components and lists each once, because npm may install one version of a package in several places. */
function distinct(components: readonly Component[]): readonly Component[] {
  const byReference = new Map(components.map((entry) => [entry['bom-ref'], entry]));
  return [...byReference.values()].sort((a, b) => (a['bom-ref'] < b['bom-ref'] ? -1 : 1));
}

function component(pack: SourcePackage): Component {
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

/** An installed package, and those of its modules that are in a bundle. */
export interface BundledPackage {
  readonly directory: string;
  readonly manifest: SourcePackage;
  readonly modules: readonly string[];
}

/** Groups the modules of a bundle by their packages. Virtual modules and files outside any package are left out. */
export function bundledPackages(modules: readonly string[]): readonly BundledPackage[] {
  const packages = new Map<string, BundledPackage>();
  for (const [folder, inFolder] of Map.groupBy(
    modules.filter((id) => isAbsolute(id)),
    (id) => dirname(id),
  )) {
    const found = packageAround(folder);
    if (found === null) continue;
    packages.set(found.directory, {
      ...found,
      modules: [...(packages.get(found.directory)?.modules ?? []), ...inFolder],
    });
  }
  return [...packages.values()];
}

/** Returns the nearest package.json with a name and version, or null if there is none. */
function packageAround(start: string): Omit<BundledPackage, 'modules'> | null {
  // Some installed packages repeat their name and version, but not their license, in a folder such as `dist/esm`.
  const installed = /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(start)?.[0];
  for (let directory = installed ?? start; directory !== dirname(directory); directory = dirname(directory)) {
    if (!existsSync(join(directory, 'package.json'))) continue;
    const pack: Partial<SourcePackage> = readSourcePackage(directory);
    if (pack.name !== undefined && pack.version !== undefined) return { directory, manifest: pack as SourcePackage };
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
