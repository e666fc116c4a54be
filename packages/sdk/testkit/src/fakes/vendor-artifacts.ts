import { fromUtf8, sha512Hex, toUtf8, type JsonValue } from '@hypersync/base';
import { bundleBytes, packageUrl, PREDICATE_TYPE, STATEMENT_TYPE } from '@hypersync/trust';
import type { ArtifactEntry } from '@hypersync/manifest';
import { DSSEBundleBuilder } from '@sigstore/sign';
import { fakeTarball } from './vendor-archive.ts';
import type { FakeSigningKey } from './vendor-keys.ts';
import type { SignedJson } from './vendor-repository.ts';

/** One version of a package, with its manifest entry, tarball and Sigstore bundle. */
export interface FakeArtifact {
  readonly entry: ArtifactEntry;
  /** The package's files, by path without the `package/` prefix. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly tarball: Uint8Array;
  readonly bundle: Uint8Array;
}

/** The input of `makeArtifact`, including hooks for producing invalid artifacts. */
export interface ArtifactRequest {
  readonly name: string;
  readonly version: string;
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly key: FakeSigningKey;
  readonly builder: string;
  readonly source: string;
  /** Edits the in-toto statement before it is signed. */
  readonly statement?: (statement: SignedJson) => void;
  readonly payloadType?: string;
  /** Edits the bundle after it is signed. */
  readonly editBundle?: (bundle: SignedJson) => void;
  /**
   * The key hint in the bundle.
   * @default the key's id
   */
  readonly hint?: string;
  /** A tarball to sign and list instead of the archive of `files`. The entry's file list still comes from `files`. */
  readonly tarball?: Uint8Array;
}

/**
 * Packs and signs a package. The entry describes the bytes actually produced, so its digests match even a bad bundle.
 */
export async function makeArtifact(request: ArtifactRequest): Promise<FakeArtifact> {
  const tarball = request.tarball ?? fakeTarball(request.files);
  const bundle = await makeBundle(request, tarball);
  const files = [...request.files].map(([path, bytes]) => ({ path, size: bytes.length, sha512: sha512Hex(bytes) }));
  const entry: ArtifactEntry = {
    name: request.name,
    version: request.version,
    tarball: { size: tarball.length, sha512: sha512Hex(tarball) },
    files: files.sort((a, b) => (a.path < b.path ? -1 : 1)),
    bundle: { size: bundle.length, sha512: sha512Hex(bundle) },
  };
  return { entry, files: request.files, tarball, bundle };
}

async function makeBundle(request: ArtifactRequest, tarball: Uint8Array): Promise<Uint8Array> {
  const statement: SignedJson = {
    _type: STATEMENT_TYPE,
    subject: [{ name: packageUrl(request.name, request.version), digest: { sha512: sha512Hex(tarball) } }],
    predicateType: PREDICATE_TYPE,
    predicate: {
      buildDefinition: {
        buildType: 'https://hypersync.example/build/v1',
        externalParameters: { source: { uri: request.source } },
        resolvedDependencies: [],
      },
      runDetails: { builder: { id: request.builder } },
    },
  };
  request.statement?.(statement);
  const signer = {
    sign: async (data: Buffer) => ({
      signature: Buffer.from(request.key.sign(data)),
      key: { $case: 'publicKey' as const, publicKey: '', hint: request.hint ?? request.key.id },
    }),
  };
  const built = await new DSSEBundleBuilder({ signer, witnesses: [] }).create({
    data: Buffer.from(JSON.stringify(statement)),
    type: request.payloadType ?? 'application/vnd.in-toto+json',
  });
  const bytes = bundleBytes(built);
  if (request.editBundle === undefined) return bytes;
  const bundle = JSON.parse(fromUtf8(bytes)) as SignedJson;
  request.editBundle(bundle);
  return toUtf8(JSON.stringify(bundle));
}

/** Returns the minimal files of a plugin package, with `source` as the content of `plugin.mjs`. */
export function pluginFiles(id: string, version: string, source: string): Map<string, Uint8Array> {
  const name = `@hypersync/mechanism-${id}`;
  return filesOf({
    'package.json': json({ name, version, type: 'module', license: 'Apache-2.0', exports: './plugin.mjs' }),
    'plugin.mjs': source,
    'descriptor.json': json({ id, version, interfaceVersion: '1.0.0' }),
    'sbom.cdx.json': json({ bomFormat: 'CycloneDX', specVersion: '1.6', components: [] }),
    'README.md': `# ${name}\n`,
    LICENSE: 'Apache-2.0\n',
  });
}

/** Returns the minimal files of a runtime package, with `source` as the content of `runtime.mjs`. */
export function runtimeFiles(version: string, source: string): Map<string, Uint8Array> {
  return filesOf({
    'package.json': json({ name: '@hypersync/runtime', version, type: 'module', license: 'Apache-2.0' }),
    'runtime.mjs': source,
    'sbom.cdx.json': json({ bomFormat: 'CycloneDX', specVersion: '1.6', components: [] }),
    LICENSE: 'Apache-2.0\n',
  });
}

function filesOf(texts: Record<string, string>): Map<string, Uint8Array> {
  return new Map(Object.entries(texts).map(([path, text]) => [path, toUtf8(text)]));
}

function json(value: JsonValue): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
