import { tierCovers } from '@hypersync/manifest';
import { notFound } from './access.ts';
import { jsonContent, tarballContent, type Content, type Redirect } from './content.ts';
import { METADATA_PACKAGE, type MetadataPackages } from './metadata-package.ts';
import { tarballAddress, type Visibility } from './packument-view.ts';
import type { Resource } from './resource.ts';
import { versionIn } from './tree/tree-files.ts';
import type { Tree } from './tree/tree.ts';

/** Serves the npm routes of `@hypersync/metadata`. Its packument lists one version: the caller's current one. */
export async function resolveMetadataPackage(
  { tree, metadata, origin }: { readonly tree: Tree; readonly metadata: MetadataPackages; readonly origin: string },
  resource: Resource,
  { tier, view }: Visibility,
): Promise<Content | Redirect> {
  const current = await metadata.current(tree, view ?? tier);
  if (resource.kind === 'tarball') {
    const asked = versionIn(resource.file, METADATA_PACKAGE, '.tgz') ?? '';
    const wanted = asked === current.version ? current : metadata.built(tree, asked);
    if (wanted === undefined || !tierCovers(current.tier, wanted.tier)) throw notFound();
    return tarballContent({ sha512: wanted.sha512, size: wanted.tarball.length, bytes: wanted.tarball });
  }
  const { version, manifest } = current;
  const dist = { ...manifest.dist, tarball: tarballAddress(origin, view, METADATA_PACKAGE, version) };
  const entry = { ...manifest, _id: `${METADATA_PACKAGE}@${version}`, dist };
  const tags = { latest: version };
  if (resource.kind === 'dist-tags') return jsonContent(tags, 'private-revalidate');
  if (resource.kind === 'version' && [version, 'latest'].includes(resource.version))
    return jsonContent(entry, 'private-revalidate');
  if (resource.kind !== 'packument') throw notFound();
  const signed = new Date(tree.latestSignedTime).toISOString();
  const time = { created: signed, modified: signed, [version]: signed };
  return jsonContent(
    { _id: METADATA_PACKAGE, name: METADATA_PACKAGE, 'dist-tags': tags, versions: { [version]: entry }, time },
    'private-revalidate',
  );
}
