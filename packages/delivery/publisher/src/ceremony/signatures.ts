/** @file Takes the signatures from a ceremony file that the holders have returned. */
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { openCeremony, type Ceremony, type CeremonyFile } from './ceremony-file.ts';
import { OFFLINE_ROLES, type OfflineRole } from './deferral.ts';
import { withSignatures } from './sign.ts';
import { formatThreshold, isMet, thresholdsOf } from './thresholds.ts';

/**
 * Adds the returned signatures to the workspace's own copy of a ceremony. Nothing else is taken from the returned file.
 * @throws HS-1742 if a proposed document has expired, or HS-1743 if a threshold is not met.
 */
export function completedCeremony(own: CeremonyFile, returned: CeremonyFile, now: number): Ceremony {
  const proposed = { ...own.proposed };
  for (const role of OFFLINE_ROLES) {
    const [unsigned, signed] = [proposed[role], returned.proposed[role]];
    if (unsigned !== undefined && signed !== undefined) proposed[role] = withSignatures(unsigned, signed);
  }
  const ceremony = openCeremony({ ...own, proposed });
  for (const role of OFFLINE_ROLES) {
    const expires = ceremony.proposed[role]?.signed.toJSON()['expires'];
    const name = ceremony.bundle === null ? `${role} metadata` : 'permit';
    if (typeof expires === 'string' && Date.parse(expires) <= now)
      throw new HyperSyncError(codes.ceremonyStale, `The proposed ${name} has expired.`);
  }
  const lacking = thresholdsOf(ceremony).filter((threshold) => !isMet(threshold));
  if (lacking.length > 0)
    throw new HyperSyncError(codes.ceremonyIncomplete, `${lacking.map(formatThreshold).join('. ')}.`);
  return ceremony;
}

/** Serializes a proposed document with its valid signatures only. */
export function signedBytes(ceremony: Ceremony, role: OfflineRole): Uint8Array {
  const valid = thresholdsOf(ceremony).flatMap((one) => (one.role === role ? one.signed : []));
  // `openCeremony` has parsed each proposed text as signed metadata.
  const document = JSON.parse(ceremony.file.proposed[role] ?? '') as { signatures: { keyid: string }[] };
  return toUtf8(
    JSON.stringify({ ...document, signatures: document.signatures.filter(({ keyid }) => valid.includes(keyid)) }),
  );
}
