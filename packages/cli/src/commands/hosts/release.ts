/** @file Reads which release a host has installed, and changes it to that of a cluster. */
import { existsSync } from 'node:fs';
import { errorFrom, HyperSyncError, LIMITS, readUserFile, readUserText } from '@hypersync/base';
import { installerArguments, type ClusterRelease } from '@hypersync/base/enrollment';
import { count, nullable, record, text } from '@hypersync/base/shape';
import { readRecord } from '@hypersync/enrollment';
import { parseTierManifest, STABLE } from '@hypersync/manifest';
import type { Context } from '../../context.ts';
import { runInstaller } from './machine.ts';

const CHOICE = record<{ channel: string; pin: number | null }>({ channel: text, pin: nullable(count) });

/** It verifies nothing, because the installer does that on each host. */
export function installedRelease(root: string): ClusterRelease {
  const [manifestFile, licenseFile] = [`${root}/current/manifest.json`, `${root}/license/license.jwt`];
  const { tier, release, evidence } = parseTierManifest(readUserFile(manifestFile, LIMITS.manifestBytes), manifestFile);
  const { channel, pin } = readRecord(`${root}/choice.json`, CHOICE) ?? { channel: STABLE, pin: null };
  // Another user cannot tell a missing license from one that it may not read, and must report either.
  const hasLicense = evidence.license && (process.geteuid?.() !== 0 || existsSync(licenseFile));
  const license = hasLicense ? readUserText(licenseFile, LIMITS.licenseBytes).trim() : null;
  return { tier, release, channel: pin === null ? channel : null, license };
}

/** Takes over the cluster's tier, release and channel. A host that has that tier keeps its own license. */
export async function adoptRelease(context: Context, wanted: ClusterRelease): Promise<void> {
  const own = installedRelease(context.root!);
  const isSame = own.tier === wanted.tier && own.release === wanted.release && own.channel === wanted.channel;
  if (isSame && (own.license !== null || wanted.license === null)) return;
  context.report.note(`Installing release ${wanted.release} of the tier ${wanted.tier}, which the cluster runs.`);
  const license = own.tier === wanted.tier && own.license !== null ? null : wanted.license;
  const args = [...installerArguments(wanted), '--replacement', '--yes', '--wait', '60'];
  try {
    await runInstaller(context, args, license === null ? {} : { HYPERSYNC_LICENSE: license });
  } catch (cause) {
    const { code, message, hint } = errorFrom(cause);
    const advice =
      'To pass flags to the installer, such as a mirror or a bundle, run hyper-install --join FILE instead.';
    throw new HyperSyncError(code, message, { hint: `${hint} ${advice}`, cause });
  }
}
