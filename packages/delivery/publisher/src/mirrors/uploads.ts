/** @file Makes the tarballs that a mirror gets, under their own names or in the scope that it demands. */
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { toUtf8, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { archiveOf } from '@hypersync/manifest/pack-files';
import { METADATA_PACKAGE, nameInScope, SIGNED_TARBALL, type NpmUpload } from '@hypersync/registry-client';
import { entriesSync } from 'tar';
import type { PublishedArtifact } from '../tree/catalog-state.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import type { Workspace } from '../workspace.ts';
import { readTreeFile, type MirrorContent } from './content.ts';

type Packed = Omit<NpmUpload, 'tag'>;

/** Reads a version's signed tarball. */
export function signedTarball(workspace: Workspace, { entry }: PublishedArtifact): Uint8Array {
  return readTreeFile(workspace, packagePath(entry.name, entry.version, 'tgz'));
}

/**
 * Returns a version as a mirror gets it. In another scope, npm gets the same files with a new package.json. The runtime
 * and the plugins also carry their signed tarball, which is all that a host uses.
 */
export async function versionUpload(
  workspace: Workspace,
  artifact: PublishedArtifact,
  scope: string | null,
): Promise<Packed> {
  const { entry, manifest, facts, npmSignature } = artifact;
  const tarball = signedTarball(workspace, artifact);
  if (scope === null) return { manifest: { ...manifest, dist: { signatures: [npmSignature] } }, tarball };
  const files = filesIn(tarball);
  if (facts.kind !== 'library') files.set(SIGNED_TARBALL, tarball);
  // The state keeps the manifest with sorted keys, and the order of the conditions in `exports` has a meaning.
  const { repository: _other, ...own } = JSON.parse(new TextDecoder().decode(files.get('package.json'))) as JsonObject;
  // A package depends only on others of the workspace, and its code imports them by their own names.
  const aliases = Object.entries(isObject(own['dependencies']) ? own['dependencies'] : {}).map(
    ([other, range]) => [other, `npm:${nameInScope(other, scope)}@${range as string}`] as const,
  );
  return pack({ ...own, name: nameInScope(entry.name, scope), dependencies: Object.fromEntries(aliases) }, files);
}

/** Unpacks a package in memory. */
export function filesIn(tarball: Uint8Array): Map<string, Uint8Array> {
  const files = new Map<string, Uint8Array>();
  for (const file of entriesSync(tarball)) files.set(file.path.slice('package/'.length), Buffer.from(file.bytes()));
  return files;
}

/** Returns the package that carries the TUF files and the signature bundles. */
export function metadataUpload({ vendor }: Workspace, content: MirrorContent, scope: string | null): Promise<Packed> {
  const manifest = {
    name: nameInScope(METADATA_PACKAGE, scope),
    version: content.metadataVersion,
    description: `TUF metadata and signature bundles of ${vendor}.`,
    license: 'Apache-2.0',
  };
  return pack(manifest, content.metadata);
}

async function pack(manifest: JsonObject, files: ReadonlyMap<string, Uint8Array>): Promise<Packed> {
  const all = new Map(files).set('package.json', toUtf8(`${JSON.stringify(manifest, null, 2)}\n`));
  // Nothing compares these bytes later, so the faster compression of Node.js will do, and it runs beside other mirrors.
  return { manifest, tarball: await promisify(gzip)(archiveOf(all)) };
}
