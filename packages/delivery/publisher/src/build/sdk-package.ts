import { join, sep } from 'node:path';
import { codes, HyperSyncError, toUtf8, type JsonObject } from '@hypersync/base';
import { commonFiles, packArtifact, runtimeInterfaceRange, type BuiltArtifact } from './artifact.ts';
import { bundle, commonjsEntriesOf, type Bundle } from './bundle.ts';
import { rollUpTypes, type CompiledTypes } from './declarations.ts';
import { internalSubpath, sharedSpecifiersOf, specifiersOf, type SdkSource } from './sdk-sources.ts';

/** The checkout from which the SDK is built, and the options of the build. */
export interface SdkRequest {
  readonly checkout: string;
  /** All packages of the SDK. */
  readonly sources: readonly SdkSource[];
  /** Declarations that cover all their entry points. */
  readonly types: CompiledTypes;
  /** Replaces the version of every package. */
  readonly version?: string;
  readonly onBuild: (id: string) => void;
}

/**
 * Builds the `wanted` packages of the SDK and those that they depend on, so that the result can always be installed.
 * @throws HS-1707, HS-1708 or HS-1713.
 */
export async function buildSdk(wanted: readonly SdkSource[], request: SdkRequest): Promise<readonly BuiltArtifact[]> {
  const artifacts: BuiltArtifact[] = [];
  const needed = new Set(wanted);
  // The iteration also visits the packages that it adds.
  for (const source of needed) {
    request.onBuild(source.id);
    const { artifact, dependencies } = await buildPackage(source, request);
    artifacts.push(artifact);
    for (const dependency of dependencies) needed.add(dependency);
  }
  return artifacts;
}

/** Builds one package. It imports the other packages of the SDK and its peer dependencies, and bundles the rest. */
async function buildPackage(
  source: SdkSource,
  request: SdkRequest,
): Promise<{ readonly artifact: BuiltArtifact; readonly dependencies: readonly SdkSource[] }> {
  const { checkout, types, version } = request;
  const { directory, manifest } = source;
  const others = request.sources.filter((other) => other !== source);
  const external = new Set([...others.flatMap(specifiersOf), ...Object.keys(manifest.peerDependencies ?? {})]);
  const entries = Object.fromEntries([...source.exports].map(([subpath, path]) => [entryName(subpath), path]));
  const internals = [...source.shared].map(([subpath, path]) => [entryName(internalSubpath(subpath)), path] as const);
  const renamed = new Map(others.flatMap(sharedSpecifiersOf));
  const programs = Object.entries(manifest.bin ?? {}).map(([name, path]) => [name, join(directory, path)] as const);
  const made = await bundle({
    checkout,
    entries: { ...entries, ...Object.fromEntries([...internals, ...programs]) },
    replace: new Map(),
    kind: 'program',
    readable: true,
    commonjs: isCommonjs(source),
    external: new Set([...external, ...renamed.keys(), ...renamed.values()]),
    renamed,
  });
  checkNothingCopied(source, others, made.modules);
  const declarations = await rollUpTypes({
    checkout,
    compiled: types,
    entries,
    external,
    commonjs: isCommonjs(source),
  });
  const code = new Map([...made.files, ...declarations, ...(isCommonjs(source) ? esmEntries(made, entries) : [])]);
  const imported = importedBy(code.values());
  const dependencies = others.filter((other) => imported.has(other.manifest.name));
  // With a range, npm installs one copy of each package, and can replace a recalled version.
  const ranges = dependencies.map((other) => [other.manifest.name, `^${version ?? other.manifest.version}`] as const);
  const subject = { ...manifest, version: version ?? manifest.version };
  const files = await commonFiles(
    { checkout, directory },
    subject,
    made.modules,
    fieldsOf(source, Object.fromEntries(ranges)),
  );
  for (const [name, text] of code) files.set(name, toUtf8(text));
  const about = { kind: 'library', ...subject, mechanism: null, interface: runtimeInterfaceRange(checkout) } as const;
  return { artifact: await packArtifact(about, files), dependencies };
}

/** Such a package has its code only as CommonJS, so that `import` and `require` get the same classes. */
function isCommonjs({ manifest }: SdkSource): boolean {
  return commonjsEntriesOf(manifest).length > 0;
}

/** Returns the ES modules that re-export each CommonJS entry point, and the declarations of the `typed` ones. */
function esmEntries({ exports }: Bundle, typed: Readonly<Record<string, string>>): (readonly [string, string])[] {
  return [
    ...[...exports].map(
      ([name, names]) => [`${name}.mjs`, `export { ${names.join(', ')} } from './${name}.cjs';\n`] as const,
    ),
    ...Object.keys(typed).map((name) => [`${name}.d.ts`, `export * from './${name}.cjs';\n`] as const),
  ];
}

function entryName(subpath: string): string {
  return subpath === '.' ? 'index' : subpath.slice('./'.length).replaceAll('/', '-');
}

/** Returns the fields of package.json that describe the code. */
function fieldsOf(source: SdkSource, dependencies: JsonObject): JsonObject {
  const { manifest, exports, shared } = source;
  const { bin, peerDependencies } = manifest;
  const targets = [...exports.keys()].map((subpath) => {
    const name = entryName(subpath);
    const required = isCommonjs(source) && { require: { types: `./${name}.d.cts`, default: `./${name}.cjs` } };
    return [subpath, { ...required, types: `./${name}.d.ts`, default: `./${name}.mjs` }] as const;
  });
  const internals = [...shared.keys()].map(internalSubpath).map((subpath) => {
    const file = `./${entryName(subpath)}`;
    return [subpath, isCommonjs(source) ? { require: `${file}.cjs`, default: `${file}.mjs` } : `${file}.mjs`] as const;
  });
  const peers = Object.entries(peerDependencies ?? {});
  return {
    ...(isCommonjs(source) && { main: './index.cjs' }),
    types: './index.d.ts',
    exports: { ...Object.fromEntries([...targets, ...internals]), './package.json': './package.json' },
    ...(bin && { bin: Object.fromEntries(Object.keys(bin).map((name) => [name, `${name}.mjs`])) }),
    dependencies,
    ...(peers.length > 0 && {
      // The checkout pins the version that it tests with, and a user may have a later one.
      peerDependencies: Object.fromEntries(peers.map(([name, pinned]) => [name, `>=${pinned}`])),
      peerDependenciesMeta: manifest.peerDependenciesMeta ?? {},
    }),
  };
}

/** Lists the scoped packages that generated code and declarations import. */
function importedBy(texts: Iterable<string>): ReadonlySet<string> {
  const matches = [...texts].flatMap((text) => [
    ...text.matchAll(/\b(?:from |import |import\(|require\()["'](@[\w-]+\/[\w-]+)/g),
  ]);
  return new Set(matches.map(([, specifier = '']) => specifier));
}

/** Rejects a bundle with code of another SDK package, because `instanceof` fails between two copies of a class. */
function checkNothingCopied(source: SdkSource, others: readonly SdkSource[], modules: readonly string[]): void {
  for (const { directory, manifest } of others) {
    const copied = modules.find((module) => module.startsWith(directory + sep));
    if (copied === undefined) continue;
    throw new HyperSyncError(
      codes.packageNotSelfContained,
      `${source.manifest.name} would contain a copy of ${copied}, which ${manifest.name} does not publish.`,
      { hint: `Add its entry point to "hypersync.shared" in ${join(directory, 'package.json')}.` },
    );
  }
}
