import { toUtf8 } from '@hypersync/base';
import { downloadPath, MIRROR_LINE } from '@hypersync/manifest';
import { notFound } from './access.ts';
import { bytesContent, tarballContent, type Content, type Redirect } from './content.ts';
import type { Resource } from './resource.ts';
import { readInstallerParts } from './tree/install-script.ts';
import type { TarballStore } from './tree/tarball-store.ts';
import type { Tree } from './tree/tree.ts';

interface Served {
  readonly tree: Tree;
  readonly tarballs: TarballStore;
  readonly origin: string;
}

/** Serves `install.sh`. A mirror names itself in it, because its hosts may be unable to reach the vendor. */
export function resolveInstallScript({ tree, origin }: Served): Content {
  if (tree.installScript === null) throw notFound();
  const mirror = origin === tree.info.origin ? '' : origin.replaceAll("'", `'\\''`);
  const script = tree.installScript.script.replace(MIRROR_LINE, () => `mirror='${mirror}'`);
  return bytesContent(toUtf8(script), 'text/plain; charset=utf-8', 'public-revalidate');
}

/** Serves a single-file installer. A replaced one is not served, because its trust root may have been revoked. */
export async function resolveInstaller(
  { tree, tarballs }: Served,
  { platform, sha512 }: Extract<Resource, { kind: 'installer' }>,
): Promise<Content | Redirect> {
  const download = tree.installScript?.downloads.find((one) => one.platform === platform);
  if (download === undefined || (sha512 !== null && sha512 !== download.sha512)) throw notFound();
  const parts = await readInstallerParts(tree.directory, download);
  const file = parts === 'absent' ? await tarballs.read(downloadPath(download), download.sha512) : parts;
  const content = await tarballContent(file);
  if ('location' in content) return content;
  return { ...content, caching: sha512 === null ? 'public-revalidate' : 'public-for-ever' };
}
