import { systemClock } from '@hypersync/base';
import { newestCatalog, openStore, type VerifiedGeneration } from '@hypersync/store';
import { readNodeLimits, type NodeLimits } from './node-limits.ts';

/** The limits of an installation whose license may be renewed while the process runs. */
export interface FollowedLicense {
  limits(): NodeLimits;
  stop(): void;
}

const CHECK_INTERVAL_MS = 5000;

/**
 * Follows the saved license. A license never stops a running node, so an invalid one is ignored, and a lower node limit
 * applies only after a restart.
 */
export function followLicense(
  installation: Parameters<typeof newestCatalog>[0],
  verified: Pick<VerifiedGeneration, 'manifest' | 'license' | 'licenseKeys'>,
  initial: NodeLimits,
): FollowedLicense {
  const store = openStore({ ...installation, clock: systemClock });
  // Only these fields are kept, because a generation holds the bytes of all its files.
  const { manifest, licenseKeys: initialKeys } = verified;
  let token = verified.license;
  let limits = initial;
  const check = async (): Promise<void> => {
    const saved = store.readLicense();
    if (saved === null || saved === token) return;
    token = saved;
    const licenseKeys = (await newestCatalog(installation))?.licenseKeys ?? initialKeys;
    const { latestSignedTime } = initial;
    const renewed = await readNodeLimits({ manifest, license: saved, licenseKeys, latestSignedTime });
    if (renewed.refusal === null) limits = { ...renewed, byLicense: higherLimit(limits.byLicense, renewed.byLicense) };
  };
  // A user who cannot read the license keeps the limits that the process started with.
  const poll = (): void => void check().catch(() => {});
  const timer = manifest.evidence.license ? setInterval(poll, CHECK_INTERVAL_MS).unref() : undefined;
  return { limits: () => limits, stop: () => clearInterval(timer) };
}

function higherLimit(before: number | null, after: number | null): number | null {
  if (before === null || after === null) return after;
  return before === 0 || after === 0 ? 0 : Math.max(before, after);
}
