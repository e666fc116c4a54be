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
}

interface SdkManifest extends SourcePackage {
  readonly hypersync?: {
    readonly kind?: string;
    /** The published entry points, if they differ from those that other packages of the checkout import. */
    readonly exports?: SourcePackage['exports'];
  };
}

/** Lists the packages whose package.json has a `hypersync` field of kind `library`. Up to 0.2.0 there are none. */
export function findSdkSources(checkout: string): readonly SdkSource[] {
  const sources: SdkSource[] = [];
  for (const [id, path] of findPackages(checkout)) {
    const directory = join(checkout, path);
    const manifest: SdkManifest = readSourcePackage(directory);
    if (manifest.hypersync?.kind !== 'library') continue;
    const published = Object.entries(manifest.hypersync.exports ?? manifest.exports ?? {});
    const exports = new Map(published.map(([subpath, file]) => [subpath, join(directory, file)]));
    sources.push({ id, directory, manifest, exports });
  }
  return sources.sort((a, b) => (a.id < b.id ? -1 : 1));
}

/** Lists the specifiers by which a package's entry points are imported. */
export function specifiersOf({ manifest, exports }: SdkSource): readonly string[] {
  return [...exports.keys()].map((subpath) => posix.join(manifest.name, subpath));
}
