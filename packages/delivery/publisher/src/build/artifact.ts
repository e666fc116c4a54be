import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { codes, fromUtf8, HyperSyncError, sha512Hex, toUtf8, type JsonObject } from '@hypersync/base';
import { OLDEST_NODE } from '@hypersync/base/old-node';
import { formatsOf } from '@hypersync/interface';
import type { ArtifactFile, CatalogEntry } from '@hypersync/manifest';
import { capabilityPath, formatFiles } from '@hypersync/manifest/builds';
import { bundle, readSourcePackage, type BundleRequest, type SourcePackage } from './bundle.ts';
import type { CompiledTypes } from './declarations.ts';
import { findRuntimeSource } from './layout.ts';
import { buildLibraries, type Libraries } from './libraries.ts';
import { NOTICES_FILE, thirdPartyNotices } from './notices.ts';
import { bundlePlugin, type PluginRequest } from './plugin-bundle.ts';
import { SBOM_FILE, softwareBillOfMaterials } from './sbom.ts';
import { packTarball } from './tarball.ts';

/** A package ready to be signed and published. */
export interface BuiltArtifact {
  /** A `library` is a package of the SDK. Developers install it with npm, and hosts never do. */
  readonly kind: 'plugin' | 'runtime' | 'library';
  /** The npm package name. */
  readonly name: string;
  readonly version: string;
  /** The mechanism ID of a plugin, or null for other packages. */
  readonly mechanism: string | null;
  /** For a plugin, the interface version that it was built for. For others, the range that they support. */
  readonly interface: string;
  readonly tarball: Uint8Array;
  readonly sha512: string;
  readonly files: readonly ArtifactFile[];
  /** The package's package.json, which is copied into the packument. */
  readonly manifest: JsonObject;
}

/** The source of one package to build. */
export interface BuildRequest {
  readonly checkout: string;
  /** The absolute directory of the source package. */
  readonly directory: string;
  /** Defaults to the version in the source's package.json. */
  readonly version?: string;
  /** Declarations from `typesOfLibraries`, shared when building several packages. By default they are compiled here. */
  readonly types?: CompiledTypes;
  /** The catalog entry of a vendor's own mechanism, whose `directory` is outside the checkout. */
  readonly entry?: CatalogEntry;
  /** Called for a likely mistake that does not prevent the build. */
  readonly onNote?: (note: string) => void;
}

/**
 * Builds a plugin package: a self-contained `plugin.mjs`, its descriptor and the common package files.
 * @throws HS-1708 or HS-1713, or HS-2099 if the plugin fails its check.
 */
export async function buildPlugin(
  request: BuildRequest & PluginRequest,
): Promise<BuiltArtifact & { readonly checked: string }> {
  const source = readSourcePackage(request.directory);
  const outside = request.entry !== undefined;
  // A vendor's code does not fall under our license by default.
  const subject = { ...(outside && { license: 'UNLICENSED' }), ...source, version: request.version ?? source.version };
  const { descriptor, file, bytes, modules, checked } = await bundlePlugin(subject, request);
  const libraries = await buildLibraries({
    ...request,
    outside,
    kind: 'plugin',
    replace: new Map(),
  });
  const files = await filesWithLibraries(request, subject, modules, libraries);
  files.set('plugin.mjs', bytes);
  files.set('descriptor.json', file);
  for (const path of formatFiles(formatsOf(descriptor))) files.set(path, toUtf8('\n'));
  const about = {
    kind: 'plugin',
    ...subject,
    mechanism: descriptor.id,
    interface: descriptor.interfaceVersion,
  } as const;
  return { ...(await packArtifact(about, files)), checked };
}

/**
 * Builds the runtime package. The JSON texts `anchor` (the trust anchor) and `offer` (the catalog) are compiled in,
 * replacing `src/anchor.ts` and `src/offer.ts`.
 */
export async function buildRuntime(
  request: BuildRequest & {
    readonly anchor: string;
    readonly offer: string;
    readonly name: string;
    readonly interfaceRange: string;
  },
): Promise<BuiltArtifact> {
  const source = readSourcePackage(request.directory);
  const subject = { ...source, name: request.name, version: request.version ?? source.version };
  const { checkout, directory } = request;
  const { entries, alone, together, copied, capabilities } = runtimeEntries(directory);
  const replace = new Map([
    [join(directory, 'src', 'anchor.ts'), anchorModule(request.anchor)],
    [join(directory, 'src', 'offer.ts'), offerModule(request.offer)],
    [join(directory, 'package.json'), versionOnly(subject)],
  ]);
  const modules = new Set<string>();
  const code = new Map<string, string>();
  for (const group of entryGroups(entries, alone)) {
    const chunks = !isAlone(group, alone);
    const made = await bundle({ checkout, entries: group, replace, kind: 'program', chunks, together });
    for (const module of made.modules) modules.add(module);
    for (const [name, text] of made.files) code.set(name, text);
  }
  const libraries = await buildLibraries({ ...request, kind: 'program', replace });
  const files = await filesWithLibraries(request, subject, [...modules], libraries);
  for (const [name, text] of code) files.set(name, toUtf8(text));
  for (const [name, path] of copiedFiles(directory, copied)) files.set(name, readSourceFile(path));
  for (const name of capabilities) files.set(capabilityPath(name), toUtf8(`${name}\n`));
  return packArtifact({ kind: 'runtime', ...subject, mechanism: null, interface: request.interfaceRange }, files);
}

/** Returns the source of a module that replaces `anchor.ts`, given the anchor as JSON. */
export function anchorModule(json: string): string {
  return `export const anchor = Object.freeze(${json});\n`;
}

/** Returns a package.json with only the version, so that no other field ends up in the bundle. */
export function versionOnly({ version }: { readonly version: string }): string {
  return JSON.stringify({ version });
}

/**
 * Returns the source of the catalog module. It keeps the JSON as a string and parses it on demand, for fast startup.
 */
function offerModule(json: string): string {
  return `export const offer = () => JSON.parse(${JSON.stringify(json)});\n`;
}

/**
 * Reads the `hypersync` field of the runtime's package.json.
 * - `entries` has the entry points by output name.
 * - `alone` names the entries that must be single files, because they are evaluated from their text.
 * - `together` lists the chunk groups, as in `BundleRequest.together`.
 * - `copied` has the files to copy unchanged, by their path in the package.
 * - `capabilities` names the capabilities that the runtime declares.
 */
function runtimeEntries(directory: string): {
  readonly entries: Readonly<Record<string, string>>;
  readonly alone: readonly string[];
  readonly together: readonly (readonly string[])[];
  readonly copied: Readonly<Record<string, string>>;
  readonly capabilities: readonly string[];
} {
  const { hypersync = {} } = readSourcePackage(directory) as {
    readonly hypersync?: {
      readonly kind?: string;
      readonly capabilities?: readonly string[];
      readonly entries?: Readonly<Record<string, string>>;
      readonly selfContained?: readonly string[];
      readonly together?: BundleRequest['together'];
      readonly files?: Readonly<Record<string, string>>;
    };
  };
  if (hypersync.kind !== 'runtime' || hypersync.entries === undefined) {
    throw new HyperSyncError(
      codes.invalidPackageSource,
      `${join(directory, 'package.json')} has no "hypersync" field of kind "runtime" with entries.`,
    );
  }
  const entries = Object.entries(hypersync.entries).map(([name, path]) => [name, join(directory, path)] as const);
  const { selfContained = [], together = [], files = {}, capabilities = [] } = hypersync;
  return {
    entries: Object.fromEntries(entries),
    alone: selfContained,
    copied: files,
    capabilities,
    together: together.map((paths) => [paths].flat().map((path) => join(directory, path))),
  };
}

/** Pairs each path in the package with its source. A path that ends in a slash takes the files that match a pattern. */
function copiedFiles(directory: string, copied: Readonly<Record<string, string>>): (readonly [string, string])[] {
  return Object.entries(copied).flatMap(([name, source]) => {
    if (!name.endsWith('/')) return [[name, join(directory, source)] as const];
    const paths = globSync(source, { cwd: directory }).sort();
    if (paths.length === 0)
      throw new HyperSyncError(codes.invalidPackageSource, `No file matches ${join(directory, source)}.`);
    return paths.map((path) => [`${name}${basename(path)}`, join(directory, path)] as const);
  });
}

/** Groups the entries that may share chunks, and puts each self-contained entry in its own group. */
function entryGroups(
  entries: Readonly<Record<string, string>>,
  alone: readonly string[],
): readonly Readonly<Record<string, string>>[] {
  const shared = Object.entries(entries).filter(([name]) => !alone.includes(name));
  const single = Object.entries(entries).filter(([name]) => alone.includes(name));
  return [Object.fromEntries(shared), ...single.map(([name, path]) => ({ [name]: path }))].filter(
    (group) => Object.keys(group).length > 0,
  );
}

function isAlone(group: Readonly<Record<string, string>>, alone: readonly string[]): boolean {
  return Object.keys(group).every((name) => alone.includes(name));
}

/** Returns the range of interface versions that the runtime of a checkout supports. */
export function runtimeInterfaceRange(checkout: string): string {
  const { hypersync } = readSourcePackage(findRuntimeSource(checkout)) as { hypersync?: { interfaceRange?: string } };
  return hypersync?.interfaceRange ?? '^1.0.0';
}

/** Returns the common files and the libraries of a plugin or the runtime, which have no dependencies. */
async function filesWithLibraries(
  request: BuildRequest,
  subject: SourcePackage,
  modules: readonly string[],
  { exports, ...libraries }: Libraries,
): Promise<Map<string, Uint8Array>> {
  const files = await commonFiles(
    request,
    subject,
    [...modules, ...libraries.modules],
    exports === null ? {} : { exports },
  );
  for (const [name, text] of libraries.files) files.set(name, toUtf8(text));
  return files;
}

/**
 * Returns the files common to all packages: a package.json with the given `fields` and without scripts, the license,
 * the notices of bundled packages, the README and the SBOM.
 */
export async function commonFiles(
  request: BuildRequest,
  subject: SourcePackage,
  modules: readonly string[],
  fields: JsonObject,
): Promise<Map<string, Uint8Array>> {
  const manifest = {
    name: subject.name,
    version: subject.version,
    description: subject.description ?? `HyperSync: ${subject.name.replace('@hypersync/', '')}`,
    license: subject.license ?? 'Apache-2.0',
    type: 'module',
    engines: enginesOf(request.checkout),
    ...fields,
  };
  // The notes are for a vendor's own libraries. A test names those of HyperSync's that lack a license file.
  const notices = await thirdPartyNotices(modules, request.entry && request.onNote);
  return new Map<string, Uint8Array>([
    ['package.json', toUtf8(`${JSON.stringify(manifest, null, 2)}\n`)],
    ...licenseFiles(request),
    ...(notices === null ? [] : [[NOTICES_FILE, toUtf8(notices)] as const]),
    ['README.md', readme(join(request.directory, 'README.md'), subject.name)],
    [SBOM_FILE, toUtf8(softwareBillOfMaterials(subject, modules))],
  ]);
}

/** Returns what a checkout requires, so that a fix for an earlier release still installs on that release's hosts. */
function enginesOf(checkout: string): JsonObject {
  const declared = existsSync(join(checkout, 'package.json')) ? readSourcePackage(checkout).engines : undefined;
  return declared ?? { node: `>=${OLDEST_NODE}` };
}

/**
 * Returns a package's license files. A vendor's own mechanism has the vendor's license, and also HyperSync's license
 * for the HyperSync code in its bundle.
 */
function licenseFiles({ checkout, directory, entry }: BuildRequest): (readonly [string, Uint8Array])[] {
  const ours = readSourceFile(join(checkout, 'LICENSE'));
  if (entry === undefined) return [['LICENSE', ours]];
  const theirs = join(directory, 'LICENSE');
  return [['HYPERSYNC-LICENSE', ours], ...(existsSync(theirs) ? [['LICENSE', readSourceFile(theirs)] as const] : [])];
}

function readme(path: string, name: string): Uint8Array {
  return existsSync(path) ? readSourceFile(path) : toUtf8(`# ${name}\n`);
}

function readSourceFile(path: string): Uint8Array {
  try {
    return new Uint8Array(readFileSync(path));
  } catch (cause) {
    throw new HyperSyncError(codes.invalidPackageSource, `Cannot read ${path}: ${(cause as Error).message}`, {
      cause,
    });
  }
}

/** Packs the files of a package. */
export async function packArtifact(
  about: Pick<BuiltArtifact, 'kind' | 'name' | 'version' | 'mechanism' | 'interface'>,
  files: ReadonlyMap<string, Uint8Array>,
): Promise<BuiltArtifact> {
  const tarball = await packTarball(files);
  const { kind, name, version, mechanism } = about;
  return {
    kind,
    name,
    version,
    mechanism,
    interface: about.interface,
    tarball: tarball.bytes,
    sha512: sha512Hex(tarball.bytes),
    files: tarball.files,
    manifest: JSON.parse(fromUtf8(files.get('package.json') ?? new Uint8Array())) as JsonObject,
  };
}
