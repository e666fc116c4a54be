import { canonicalJsonBytes, sha256Hex, type JsonValue } from '@hypersync/base';
import type { ArtifactEntry, TierManifest } from '../tier-manifest.ts';

/**
 * Returns the SHA-256 digest of what a release gives to a tier: its packages, their settings and the tier's limits. It
 * leaves out the release number, the date, the signatures and the titles, which do not change what a host runs. Hosts
 * store these digests, so the input must stay the same.
 */
export function contentDigest({ tier, maxNodes, evidence, runtime, plugins }: TierManifest): string {
  const identify = ({ name, version, tarball }: ArtifactEntry): string[] => [name, version, tarball.sha512];
  const contents = {
    tier,
    maxNodes,
    evidence,
    runtime: identify(runtime),
    plugins: plugins.map((plugin) => ({ package: identify(plugin), profile: plugin.profile, config: plugin.config })),
  };
  return sha256Hex(canonicalJsonBytes(contents as unknown as JsonValue));
}
