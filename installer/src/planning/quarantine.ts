import { codes, HyperSyncError } from '@hypersync/base';
import { yankOf, type ArtifactEntry, type RevocationList } from '@hypersync/manifest';

/**
 * Throws HS-1212 if a version is quarantined. It duplicates the check in `@hypersync/trust` so that a no-op run does
 * not have to load the signature verification code.
 */
export function refuseQuarantined(entry: ArtifactEntry, list: RevocationList): void {
  const yank = yankOf(list, entry.name, entry.version);
  if (yank?.level !== 'quarantine') return;
  const { reason, replacement } = yank;
  const instead = replacement === null ? '' : ` Use ${replacement} instead.`;
  throw new HyperSyncError(
    codes.versionQuarantined,
    `${entry.name} ${entry.version} is quarantined: ${reason}${instead}`,
    {
      details: { package: entry.name, version: entry.version, reason, replacement },
    },
  );
}
