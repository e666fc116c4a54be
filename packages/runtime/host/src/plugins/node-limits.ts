import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { decide, parseLicenseKeys, verifyLicense, type License } from '@hypersync/entitlement';
import {
  nextTierFor,
  tierCovers,
  tierName,
  TIERS,
  type PluginEntry,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';

/** The limits that the tier and the license put on cluster size. A limit of 0 means unlimited. */
export interface NodeLimits {
  readonly tier: TierManifest['tier'];
  readonly byTier: number;
  /** The license's limit; null if no license applies. */
  readonly byLicense: number | null;
  /** The license, if its signature is valid, regardless of its dates; otherwise null. */
  readonly license: License | null;
  /**
   * The latest time in the installation's signed metadata, in ms since the Unix epoch. A clock that is earlier is
   * wrong.
   */
  readonly latestSignedTime: number;
  /** Why no cluster may be formed at all, or null if one may. */
  readonly refusal: HyperSyncError | null;
  /** Why the license that is saved now would be refused at the next start. */
  readonly nextRefusal?: HyperSyncError | null;
}

/**
 * Reads the limits and verifies the license, ignoring its dates: an expired license never stops a cluster. A license
 * that is invalid, or missing although the tier requires one, sets `refusal`.
 */
export async function readNodeLimits(options: {
  readonly manifest: TierManifest;
  readonly license: string | null;
  /** Why the saved license could not be read. */
  readonly licenseFailure?: HyperSyncError;
  readonly licenseKeys: Uint8Array;
  readonly latestSignedTime: number;
}): Promise<NodeLimits> {
  const { manifest, license, latestSignedTime } = options;
  const base = { tier: manifest.tier, byTier: manifest.maxNodes, latestSignedTime };
  if (!manifest.evidence.license) return { ...base, byLicense: null, license: null, refusal: null };
  if (license === null)
    return { ...base, byLicense: null, license: null, refusal: noLicenseError(manifest.tier, options.licenseFailure) };
  let verified: License;
  try {
    verified = await verifyLicense(license, parseLicenseKeys(options.licenseKeys, 'license-keys.json'));
  } catch (error) {
    return { ...base, byLicense: null, license: null, refusal: errorFrom(error) };
  }
  if (!tierCovers(verified.tier as TierId, manifest.tier)) {
    const message = `License ${verified.serial} covers tier ${verified.tier}, but the installed tier is ${manifest.tier}.`;
    return {
      ...base,
      byLicense: null,
      license: verified,
      refusal: new HyperSyncError(codes.clusterLicenseRequired, message),
    };
  }
  return { ...base, byLicense: verified.nodes, license: verified, refusal: null };
}

function noLicenseError(tier: TierId, readFailure: HyperSyncError | undefined): HyperSyncError {
  const rule = `The ${tierName(tier)} tier requires a license to form a cluster`;
  if (readFailure === undefined)
    return new HyperSyncError(codes.clusterLicenseRequired, `${rule}, but this installation has none.`);
  const message = `${rule}, but this user cannot read the saved license. ${readFailure.message}`;
  return new HyperSyncError(codes.clusterLicenseRequired, message, {
    hint: 'Run the command as a user who can read that file, such as the owner of the installation.',
    cause: readFailure,
  });
}

/**
 * Checks that the license's dates allow more members than the cluster has ever had.
 *
 * @param now The time in ms since the Unix epoch.
 * @throws HS-1302 to HS-1304 if they do not.
 */
export function checkGrowth({ tier, license, latestSignedTime }: NodeLimits, now: number): void {
  if (license === null) return;
  const decision = decide({ license, tier, action: 'scale-out', now, latestSignedTime, tiers: TIERS });
  if (decision.code !== null) throw new HyperSyncError(decision.code, decision.reason);
}

/**
 * Checks that a cluster of this size is allowed.
 *
 * @param purpose `present` is for a running cluster, and for a change that neither shrinks it nor takes another
 * mechanism. It skips the minimum size, because convicted members may have been expelled. `diagnosis` needs no license,
 * so that diagnostics always work.
 * @throws HS-2013 if the size exceeds the limit of the tier or license.
 * @throws HS-2014 if it is outside the range that the mechanism supports.
 * @throws `limits.refusal` if the license is missing or invalid.
 */
export function checkNodes(
  nodes: number,
  entry: PluginEntry,
  limits: NodeLimits,
  purpose: 'work' | 'present' | 'diagnosis' = 'work',
): void {
  const { maxNodes } = entry.profile;
  const minNodes = purpose === 'present' ? 1 : entry.profile.minNodes;
  if (limits.refusal !== null && purpose !== 'diagnosis') throw limits.refusal;
  const { byTier, byLicense, tier } = limits;
  if (byTier > 0 && nodes > byTier) {
    const next = nextTierFor(tier, nodes);
    throw new HyperSyncError(
      codes.nodeLimitExceeded,
      `A cluster of ${nodes} nodes exceeds the limit of ${byTier} for the ${tierName(tier)} tier.`,
      {
        hint:
          next === null
            ? 'Form a smaller cluster.'
            : `Form a smaller cluster, or ask your vendor whether ${tierName(next)} or a higher tier allows this many nodes.`,
        details: { nodes, limit: byTier, by: 'tier', tier, liftedBy: next },
      },
    );
  }
  if (byLicense !== null && byLicense > 0 && nodes > byLicense) {
    throw new HyperSyncError(
      codes.nodeLimitExceeded,
      `A cluster of ${nodes} nodes exceeds the license's limit of ${byLicense}.`,
      {
        hint: `Ask the vendor for a license for more nodes. The ${tierName(tier)} tier itself allows ${byTier === 0 ? 'any number' : byTier}.`,
        details: { nodes, limit: byLicense, by: 'license', tier },
      },
    );
  }
  if (!Number.isSafeInteger(nodes) || nodes < minNodes || (maxNodes > 0 && nodes > maxNodes)) {
    const range = maxNodes > 0 ? `${minNodes} to ${maxNodes}` : `at least ${minNodes}`;
    throw new HyperSyncError(
      codes.unsupportedClusterSize,
      `${entry.mechanism.title} requires ${range} nodes, but the cluster has ${nodes}.`,
      {
        details: { nodes, minNodes, maxNodes },
      },
    );
  }
}
