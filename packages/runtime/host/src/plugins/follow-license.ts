import { isHyperSyncError, systemClock } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { parseLicenseKeys, signedLicense, type License } from '@hypersync/entitlement';
import { followNewestCatalog, newestCatalog, openStore, type VerifiedGeneration } from '@hypersync/store';
import { readNodeLimits, type NodeLimits } from './node-limits.ts';

const onCheckFailed = bestEffortErrorHandler('Checking the license');

/** The license of an installation, which may be replaced while the process runs. */
export interface FollowedLicense {
  limits(): NodeLimits;
  /** Returns the token in the installation, as it was last read. */
  saved(): string | null;
  /** Returns the terms of a token that the vendor has signed, even if it is revoked. Otherwise returns null. */
  termsOf(token: string): License | null;
  /** Returns the limits that would apply with a token. */
  limitsWith(token: string): Promise<NodeLimits>;
  /** Uses a token instead of the saved one, while it is valid and the installation holds `saved`. */
  prefer(token: string, saved: string | null): Promise<void>;
  /** Reads the installation now. */
  reload(): Promise<void>;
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
  let { license: saved, licenseKeys } = verified;
  let limits = initial;
  let preferred: { readonly token: string; readonly saved: string | null } | null = null;
  const newerCatalog = followNewestCatalog(installation);
  const limitsWith = (license: string | null): Promise<NodeLimits> =>
    readNodeLimits({ manifest, license, licenseKeys, latestSignedTime: initial.latestSignedTime });
  const readSaved = (): string | null => {
    try {
      return store.readLicense();
    } catch (thrown) {
      // A process that may not read the license file keeps the license that it started with.
      if (isHyperSyncError(thrown)) return saved;
      throw thrown;
    }
  };
  const updateLimits = async (): Promise<void> => {
    const given = preferred?.saved === saved ? await limitsWith(preferred.token) : null;
    const next = given?.refusal === null ? given : await limitsWith(saved);
    if (next.refusal === null) limits = { ...next, byLicense: higherLimit(limits.byLicense, next.byLicense) };
    else {
      // After a change of tier, the saved license is meant for the generation of the next start.
      const tier = store.state().generations.find(({ current }) => current)?.lock?.tier ?? manifest.tier;
      limits = { ...limits, nextRefusal: tier === manifest.tier ? next.refusal : null };
    }
  };
  const reload = async (): Promise<void> => {
    const found = readSaved();
    const catalog = await (found === saved ? newerCatalog() : newestCatalog(installation));
    const isUnchanged = found === saved && catalog === null;
    // A refusal is judged again at every poll, because it also depends on the tier of the current generation.
    if (isUnchanged && (limits.nextRefusal ?? null) === null) return;
    [saved, licenseKeys] = [found, catalog?.licenseKeys ?? licenseKeys];
    await updateLimits();
  };
  // After a failure, the limits stay as they are.
  const poll = (): void => void reload().catch(onCheckFailed);
  const timer = manifest.evidence.license ? setInterval(poll, CHECK_INTERVAL_MS).unref() : undefined;
  return {
    limits: () => limits,
    saved: () => saved,
    termsOf: (token) => signedLicense(token, parseLicenseKeys(licenseKeys, 'license-keys.json')),
    limitsWith,
    prefer: (token, over) => {
      preferred = { token, saved: over };
      return updateLimits();
    },
    reload,
    stop: () => clearInterval(timer),
  };
}

/** Returns the higher of two node limits, where 0 is unlimited. If either is null (no license), returns `after`. */
function higherLimit(before: number | null, after: number | null): number | null {
  if (before === null || after === null) return after;
  return before === 0 || after === 0 ? 0 : Math.max(before, after);
}
