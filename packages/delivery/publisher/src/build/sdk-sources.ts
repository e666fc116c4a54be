import { join, posix } from 'node:path';
import { readSourcePackage, type SourcePackage } from './bundle.ts';
import { findPackages } from './layout.ts';

/** A package of the checkout that is published as part of the SDK. */
export interface SdkSource {
  /** The name by which `build` selects it, such as `testkit`. */
  readonly id: string;
  readonly directory: string;
  readonly manifest: SourcePackage;
  /** The absolute source path of each published entry point, by its subpath, such as `.` or `./golden`. */
  readonly exports: ReadonlyMap<string, string>;
  /**
   * The entry points of the checkout that other packages of the SDK import, in the same form. They are built without
   * types, below the subpath `./internal`.
   */
  readonly shared: ReadonlyMap<string, string>;
}

interface SdkManifest extends SourcePackage {
  readonly hypersync?: {
    readonly kind?: string;
    /** The published entry points, if they differ from those that other packages of the checkout import. */
    readonly exports?: SourcePackage['exports'];
    /** The subpaths in the package's own `exports` that other packages of the SDK import. */
    readonly shared?: readonly string[];
  };
}

/** Lists the packages whose package.json has a `hypersync` field of kind `library`. */
export function findSdkSources(checkout: string): readonly SdkSource[] {
  const sources: SdkSource[] = [];
  for (const [id, path] of findPackages(checkout)) {
    const directory = join(checkout, path);
    const manifest: SdkManifest = readSourcePackage(directory);
    if (manifest.hypersync?.kind !== 'library') continue;
    const published = Object.entries(manifest.hypersync.exports ?? manifest.exports ?? {});
    const exports = new Map(published.map(([subpath, file]) => [subpath, join(directory, file)]));
    const shared = Object.entries(manifest.exports ?? {})
      .filter(([subpath]) => manifest.hypersync?.shared?.includes(subpath))
      .map(([subpath, file]) => [subpath, join(directory, file)] as const);
    sources.push({ id, directory, manifest, exports, shared: new Map(shared) });
  }
  return sources.sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Lists the specifiers by which a package's entry points are imported. */
export function specifiersOf({ manifest, exports }: SdkSource): readonly string[] {
  return [...exports.keys()].map((subpath) => posix.join(manifest.name, subpath));
}

/** Returns the subpath under which a shared entry point is built. */
export function internalSubpath(subpath: string): string {
  return `./${posix.join('internal', subpath)}`;
}

/** Maps the specifier of each shared entry point in the checkout to its specifier in the built package. */
export function sharedSpecifiersOf({ manifest, shared }: SdkSource): readonly (readonly [string, string])[] {
  const { name } = manifest;
  return [...shared.keys()].map((subpath) => [posix.join(name, subpath), posix.join(name, internalSubpath(subpath))]);
}
