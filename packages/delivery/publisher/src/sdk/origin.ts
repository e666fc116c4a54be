import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import about from '../../package.json' with { type: 'json' };
import { compareVersions, readState, isYanked } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';

/** Where a new project installs the SDK from. */
export interface SdkOrigin {
  /** The URL of the vendor's registry, with a trailing slash. */
  readonly registry: string;
  readonly version: string;
}

/**
 * The package whose version stands for the SDK's. It depends on all other packages that a mechanism needs, so they are
 * published in the same version.
 */
const TESTKIT = '@hypersync/testkit';

/**
 * Returns the SDK of this program's version at a registry.
 * @throws HS-1002 if the URL is not that of a registry, or contains credentials.
 */
export function originAt(registry: string): SdkOrigin {
  const url = URL.parse(registry);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname) {
    throw new HyperSyncError(
      codes.invalidUsage,
      'The registry must be an HTTP or HTTPS URL without credentials, a query or a fragment.',
      { hint: 'Pass a URL such as --registry https://registry.example/hypersync.' },
    );
  }
  return { registry: url.href.replace(/\/?$/, '/'), version: about.version };
}

/**
 * Returns the newest SDK on a workspace's registry that is not recalled, preferring a release to a pre-release. If
 * there is none, it calls `onUnpublished` and returns the version that `build` would give it.
 */
export function originOf(workspace: Workspace, onUnpublished: () => void): SdkOrigin {
  const origin = originAt(workspace.registry);
  const state = readState(workspace.paths.tree, workspace.vendor);
  const published = Object.keys(state.packages[TESTKIT] ?? {})
    .filter((version) => !isYanked(state, TESTKIT, version))
    .sort(compareVersions);
  const version = published.findLast((candidate) => !candidate.includes('-')) ?? published.at(-1);
  if (version === undefined) onUnpublished();
  return version === undefined ? origin : { ...origin, version };
}

/** Adds `--registry` to the advice of the error for a missing workspace. */
export function withRegistryHint(thrown: unknown): unknown {
  if (!isHyperSyncError(thrown) || thrown.code !== codes.notAWorkspace) return thrown;
  return new HyperSyncError(thrown.code, thrown.message, {
    cause: thrown,
    hint: 'Pass the vendor’s workspace with --workspace, or the URL of its registry with --registry.',
  });
}
