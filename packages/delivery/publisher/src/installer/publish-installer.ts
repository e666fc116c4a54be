import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError, LIMITS, sha256Hex, toUtf8 } from '@hypersync/base';
import { INSTALL_SCRIPT_TARGET, isOlderVersion } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { readSourcePackage } from '../build/bundle.ts';
import { withCheckout } from '../build/checkout.ts';
import { packTarball } from '../build/tarball.ts';
import { changeCatalog, type ChangeOptions, type ChangeResult } from '../publication/change-catalog.ts';
import { requirePublished } from '../tree/tuf-author.ts';
import { currentAnchor } from '../vendor-installer.ts';
import type { Workspace } from '../workspace.ts';
import { buildDownloads, defaultPlatforms, type Downloads } from './downloads.ts';
import { bundleInstaller, type InstallerFiles } from './installer-bundle.ts';
import type { OneFilePlatform } from './self-extracting.ts';
import { INSTALLER_ARCHIVE, INSTALLER_LIST, INSTALLER_SEQUENCE, lastSequence } from './sequence.ts';

/** The contents of `installers.json`, which `hyper-install self-update` reads. */
interface InstallerList {
  readonly schemaVersion: 1;
  readonly kind: 'installer-list';
  readonly sequence: number;
  readonly version: string;
  /** The minimum release in the installer's trust anchor. */
  readonly release: number;
  /** The SHA-512 of each file, by name. */
  readonly files: Readonly<Record<string, string>>;
}

/** The installer that a publication offers to hosts. */
export interface InstallerPlan {
  readonly version: string;
  readonly sequence: number;
  /** The size of the download. */
  readonly bytes: number;
  /** False if the same installer is already published for the same platforms. */
  readonly changed: boolean;
  /** The SHA-256 of the trust root in the installer. */
  readonly fingerprint: string;
  /** The single-file installers that `install.sh` chooses from. */
  readonly downloads: Downloads['summary'];
}

/** The options of {@link publishInstaller}. */
export interface PublishInstallerOptions extends ChangeOptions {
  readonly source: string;
  /**
   * The platforms of `install.sh`. The default is the published platforms, or all that `source` can build if none is
   * published.
   */
  readonly platforms?: readonly OneFilePlatform[] | undefined;
}

/**
 * Builds `hyper-install` and has the `targets` role sign it, so that new hosts can download it with `install.sh`
 * and others can update to it. It changes no release.
 * @throws HS-1780 if a higher version is published, and the errors of `changeCatalog`.
 */
export async function publishInstaller(
  workspace: Workspace,
  passphrase: Secret | null,
  { source, platforms, ...options }: PublishInstallerOptions,
): Promise<ChangeResult & { readonly installer: InstallerPlan }> {
  let installer: InstallerPlan | undefined;
  const result = await changeCatalog(workspace, passphrase, options, async (before, { heads }) => {
    requirePublished(heads);
    const { archive, bundle, fingerprint, ...built } = await build(workspace, resolve(source));
    const listed = before.targets?.[INSTALLER_LIST];
    const last = listed === undefined ? null : (JSON.parse(listed) as InstallerList);
    if (last !== null && isOlderVersion(built.version, last.version)) {
      const message = `${source} has hyper-install ${built.version}, but ${last.version} is published.`;
      throw new HyperSyncError(codes.installerOlderThanPublished, message);
    }
    const sequence = lastSequence(before) + (isDeepStrictEqual(last?.files, built.files) ? 0 : 1);
    const downloads = await buildDownloads(workspace, bundle, {
      source: resolve(source),
      platforms: platforms ?? defaultPlatforms(before, resolve(source)),
    });
    const list: InstallerList = { schemaVersion: 1, kind: 'installer-list', sequence, ...built };
    const { [INSTALLER_SEQUENCE]: _skipped, [INSTALL_SCRIPT_TARGET]: script = null, ...others } = before.targets ?? {};
    const changed = sequence !== lastSequence(before) || script !== downloads.target;
    installer = {
      version: built.version,
      sequence,
      bytes: archive.length,
      changed,
      fingerprint,
      downloads: downloads.summary,
    };
    const targets = {
      ...others,
      [INSTALLER_LIST]: JSON.stringify(list),
      [INSTALLER_ARCHIVE]: archive,
      ...(downloads.target !== null && { [INSTALL_SCRIPT_TARGET]: downloads.target }),
    };
    // The downloads are always passed on, so that repeating the command restores one that is missing or damaged.
    return { state: changed ? { ...before, targets } : before, artifacts: downloads.files, isRoutine: true };
  });
  if (installer === undefined) throw new TypeError('the change was not computed');
  return { ...result, installer };
}

interface BuiltInstaller extends Pick<InstallerList, 'version' | 'release' | 'files'> {
  readonly bundle: InstallerFiles;
  readonly archive: string;
  readonly fingerprint: string;
}

async function build(workspace: Workspace, source: string): Promise<BuiltInstaller> {
  workspace.onProgress({ step: 'bundle', detail: 'hyper-install' });
  const anchor = currentAnchor(workspace);
  return withCheckout(source, async (checkout) => {
    const { version } = readSourcePackage(join(checkout, 'installer'));
    const bundle = await bundleInstaller(checkout, anchor);
    const tarball = await packTarball(bundle);
    const archive = JSON.stringify(Buffer.from(tarball.bytes).toString('base64'));
    if (archive.length > LIMITS.tufTargetsBytes) {
      const message = `The packed installer has ${archive.length} bytes, more than ${LIMITS.tufTargetsBytes}.`;
      throw new HyperSyncError(codes.limitExceeded, message);
    }
    const files = Object.fromEntries(tarball.files.map(({ path, sha512 }) => [path, sha512]));
    return { version, release: anchor.floor, files, bundle, archive, fingerprint: sha256Hex(toUtf8(anchor.root)) };
  });
}
