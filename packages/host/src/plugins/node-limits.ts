import { codes, HyperSyncError } from '@hypersync/base';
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

/** What bounds the number of nodes of a cluster on this installation. 0 means no bound. */
export interface NodeLimits {
  readonly tier: TierManifest['tier'];
  readonly byTier: number;
  /** Null without a license, where the tier needs none. */
  readonly byLicense: number | null;
  /** Genuine, whatever its dates say; null without one. */
  readonly license: License | null;
  /** The newest time in signed metadata of the installation, milliseconds since 1970: a clock before it is wrong. */
  readonly latestSignedTime: number;
  /** Why no cluster may be formed at all; null when one may. */
  readonly refusal: HyperSyncError | null;
}

/**
 * The license is verified, not its dates: an expired license never stops a cluster from running here (DESIGN 5.4). A license
 * that does not verify, or none where the tier demands one, does.
 */
export async function readNodeLimits(options: {
  readonly manifest: TierManifest;
  readonly license: string | null;
  readonly licenseKeys: Uint8Array;
  readonly latestSignedTime: number;
}): Promise<NodeLimits> {
  const { manifest, license, latestSignedTime } = options;
  const base = { tier: manifest.tier, byTier: manifest.maxNodes, latestSignedTime };
  if (!manifest.evidence.license) return { ...base, byLicense: null, license: null, refusal: null };
  if (license === null) {
    const message = `The tier ${tierName(manifest.tier)} needs a license to form a cluster, and none is kept here.`;
    return {
      ...base,
      byLicense: null,
      license: null,
      refusal: new HyperSyncError(codes.clusterLicenseRequired, message),
    };
  }
  let verified: License;
  try {
    verified = await verifyLicense(license, parseLicenseKeys(options.licenseKeys, 'license-keys.json'));
  } catch (error) {
    return { ...base, byLicense: null, license: null, refusal: error as HyperSyncError };
  }
  if (!tierCovers(verified.tier as TierId, manifest.tier)) {
    const message = `The license ${verified.serial} covers ${verified.tier}, the installation is ${manifest.tier}.`;
    return {
      ...base,
      byLicense: null,
      license: verified,
      refusal: new HyperSyncError(codes.clusterLicenseRequired, message),
    };
  }
  return { ...base, byLicense: verified.nodes, license: verified, refusal: null };
}

/** Throws HS-1302 to HS-1305 where the license's dates allow no more members. `now`: milliseconds since 1970. */
export function checkGrowth({ tier, license, latestSignedTime }: NodeLimits, now: number): void {
  if (license === null) return;
  const decision = decide({ license, tier, action: 'scale-out', now, latestSignedTime, tiers: TIERS });
  if (decision.code !== null) throw new HyperSyncError(decision.code, decision.reason);
}

/**
 * Throws HS-2013 above the tier's or license's limit, HS-2014 outside the mechanism's resource profile, or what the license
 * is refused for. `present`: the epoch has begun, and may have lost members to evidence since it was planned. Diagnosis needs no
 * license: it is never hidden.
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
      `A cluster of ${nodes} nodes: the tier ${tierName(tier)} allows ${byTier}.`,
      {
        hint:
          next === null
            ? 'Form a smaller cluster.'
            : `${tierName(next)} is the first tier that allows so many: hyper-install --tier ${tierName(next)}.`,
        details: { nodes, limit: byTier, by: 'tier', tier, liftedBy: next },
      },
    );
  }
  if (byLicense !== null && byLicense > 0 && nodes > byLicense) {
    throw new HyperSyncError(codes.nodeLimitExceeded, `A cluster of ${nodes} nodes: the license allows ${byLicense}.`, {
      hint: `Ask the vendor for a license for more nodes; the tier ${tierName(tier)} itself allows ${byTier === 0 ? 'any number' : byTier}.`,
      details: { nodes, limit: byLicense, by: 'license', tier },
    });
  }
  if (!Number.isSafeInteger(nodes) || nodes < minNodes || (maxNodes > 0 && nodes > maxNodes)) {
    const range = maxNodes > 0 ? `${minNodes} to ${maxNodes}` : `at least ${minNodes}`;
    throw new HyperSyncError(
      codes.unsupportedClusterSize,
      `${entry.mechanism.title} runs on ${range} nodes, not on ${nodes}.`,
      {
        details: { nodes, minNodes, maxNodes },
      },
    );
  }
}
