import { resolve } from 'node:path';
import type { TrustAnchor } from '@hypersync/trust';
import { withMlDsaKey } from './additional-evidence/anchor-key.ts';
import { withCheckout } from './build/checkout.ts';
import { stableNumber } from './releases/history.ts';
import { readState } from './tree/catalog-state.ts';
import { writeDeploymentFiles } from './installer/deployment-files.ts';
import { bundleInstaller, writeInstaller } from './installer/installer-bundle.ts';
import { writeSelfExtracting, type OneFilePlatform } from './installer/self-extracting.ts';
import { anchorFrom } from './publication/self-check.ts';
import { readHeads } from './tree/tuf-author.ts';
import type { Workspace } from './workspace.ts';

/** The options of {@link makeInstaller}. */
export interface InstallerOptions {
  /** The root of a HyperSync checkout or of the installed npm package. */
  readonly source: string;
  /** The output directory. */
  readonly out: string;
  /**
   * The platform of a single-file installer that includes Node.js, or null for a directory that uses the host's
   * Node.js.
   */
  readonly platform: OneFilePlatform | null;
}

/**
 * Returns the trust anchor for a new installer: the newest root and ML-DSA anchor key, the registry URL, and the
 * stable release as the minimum. With the earlier roots, it still verifies generations that predate a key rotation.
 */
export function currentAnchor(workspace: Workspace): TrustAnchor {
  const root = readHeads(workspace.paths.tree).root?.document.signed.version ?? 1;
  const release = stableNumber(readState(workspace.paths.tree, workspace.vendor));
  const anchorAt = (version: number): TrustAnchor => anchorFrom(workspace.paths.tree, workspace, version, release);
  const earlierRoots = Array.from({ length: root - 1 }, (_, index) => anchorAt(index + 1).root);
  return withMlDsaKey({ ...anchorAt(root), ...(root > 1 && { earlierRoots }) }, workspace);
}

/**
 * Builds `hyper-install` with the vendor's trust anchor compiled in, writes the deployment files beside it, and returns
 * the path of the executable.
 * @throws HS-1708, HS-1713 or HS-1716.
 */
export async function makeInstaller(workspace: Workspace, options: InstallerOptions): Promise<string> {
  const [source, out] = [resolve(options.source), resolve(options.out)];
  workspace.onProgress({ step: 'bundle', detail: 'hyper-install' });
  const files = await withCheckout(source, async (checkout) => {
    const bundled = await bundleInstaller(checkout, currentAnchor(workspace));
    workspace.onProgress({ step: 'copy', detail: 'deployment scripts, units, container files and chart' });
    writeDeploymentFiles(checkout, out);
    return bundled;
  });
  if (options.platform === null) return `${writeInstaller(files, out)}/hyper-install.mjs`;
  workspace.onProgress({ step: 'pack', detail: options.platform });
  return writeSelfExtracting(files, { checkout: source, platform: options.platform, out });
}
