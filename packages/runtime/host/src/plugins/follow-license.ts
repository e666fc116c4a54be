import { isHyperSyncError, systemClock } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { followNewestCatalog, newestCatalog, openStore, type VerifiedGeneration } from '@hypersync/store';
import { readNodeLimits, type NodeLimits } from './node-limits.ts';

const onCheckFailed = bestEffortErrorHandler('Checking the license');

/** The limits of an installation whose license may be renewed while the process runs. */
export interface FollowedLicense {
  limits(): NodeLimits;
  stop(): void;
}

const CHECK_INTERVAL_MS = 5000;

/**
 * Follows the saved license and the vendor's revocations. A license never stops a running node, so an invalid one only
 * sets `nextRefusal`, and a lower node limit applies only after a restart.
 */
export function followLicense(
  installation: Parameters<typeof newestCatalog>[0],
  verified: Pick<VerifiedGeneration, 'manifest' | 'license' | 'licenseKeys'>,
  initial: NodeLimits,
): FollowedLicense {
  const store = openStore({ ...installation, clock: systemClock });
  // Only these fields are kept, because a generation holds the bytes of all its files.
  const { manifest } = verified;
  let { license: token, licenseKeys } = verified;
  let limits = initial;
  const newerCatalog = followNewestCatalog(installation);
  const readSaved = (): string | null => {
    try {
      return store.readLicense();
    } catch (thrown) {
      // A process that may not read the license file keeps the license that it started with.
      if (isHyperSyncError(thrown)) return token;
      throw thrown;
    }
  };
  const reload = async (): Promise<void> => {
    const saved = readSaved();
    const catalog = await (saved === token ? newerCatalog() : newestCatalog(installation));
    const isUnchanged = saved === token && catalog === null;
    // A refusal is judged again at every poll, because it also depends on the tier of the current generation.
    if (isUnchanged && (limits.nextRefusal ?? null) === null) return;
    [token, licenseKeys] = [saved, catalog?.licenseKeys ?? licenseKeys];
    const { latestSignedTime } = initial;
    const next = await readNodeLimits({ manifest, license: saved, licenseKeys, latestSignedTime });
    if (next.refusal === null) limits = { ...next, byLicense: higherLimit(limits.byLicense, next.byLicense) };
    else {
      // After a change of tier, the saved license is meant for the generation of the next start.
      const tier = store.state().generations.find(({ current }) => current)?.lock?.tier ?? manifest.tier;
      limits = { ...limits, nextRefusal: tier === manifest.tier ? next.refusal : null };
    }
  };
  // After a failure, the limits stay as they are.
  const poll = (): void => void reload().catch(onCheckFailed);
  const timer = manifest.evidence.license ? setInterval(poll, CHECK_INTERVAL_MS).unref() : undefined;
  return { limits: () => limits, stop: () => clearInterval(timer) };
}

/** Returns the higher of two node limits, where 0 is unlimited. If either is null (no license), returns `after`. */
function higherLimit(before: number | null, after: number | null): number | null {
  if (before === null || after === null) return after;
  return before === 0 || after === 0 ? 0 : Math.max(before, after);
}
