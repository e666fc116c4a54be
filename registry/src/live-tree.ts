import type { Clock } from '@hypersync/base';
import { createResolver, type Resolver } from './resolver.ts';
import { createAuthenticator, type Authenticator } from './authentication.ts';
import { expiriesOf } from './expiry.ts';
import { createExpiryLog } from './expiry-log.ts';
import { createMetadataPackages } from './metadata-package.ts';
import type { RegistryLogger } from './server.ts';
import type { SignedRole } from './signed-roles.ts';
import { createTarballStore } from './tarball-store.ts';
import { readTree } from './tree.ts';
import { treeFingerprint } from './tree-files.ts';

/** One snapshot of the tree and everything derived from it. It is replaced atomically. */
export interface TreeState {
  readonly authenticator: Authenticator;
  readonly resolver: Resolver;
  readonly release: number;
  readonly origin: string;
  readonly roles: readonly SignedRole[];
}

export interface LiveTree {
  /** Returns the latest snapshot, checking the disk for changes at most once per `recheckMs`. */
  current(): Promise<TreeState>;
  /** Returns the snapshot in use, without checking the disk. */
  served(): TreeState;
  /** Whether the last attempt to load a changed tree failed. */
  reloadFailed(): boolean;
}

/**
 * Loads a tree and reloads it when its fingerprint changes and no publication is in progress. If a reload fails, it
 * logs the error and keeps serving the previous snapshot. Each check also logs metadata that is about to expire.
 */
export async function createLiveTree(options: {
  directory: string;
  clock: Clock;
  logger: RegistryLogger;
  origin: string | null;
  recheckMs: number;
}): Promise<LiveTree> {
  const { directory, clock, logger, recheckMs } = options;
  const stores = { tarballs: createTarballStore(directory), metadata: createMetadataPackages() };
  const logExpiries = createExpiryLog(clock, logger);
  const load = async (): Promise<TreeState> => {
    const tree = await readTree(directory, null);
    const origin = options.origin ?? tree.info.origin;
    const expires = Object.fromEntries(expiriesOf(tree.roles, clock.now()).map((one) => [one.role, one.expires]));
    logger.info(
      { tree: directory, release: tree.info.release, packages: tree.packages.size, expires },
      'loaded the registry tree',
    );
    return {
      authenticator: createAuthenticator(tree, clock),
      resolver: createResolver(tree, stores, origin),
      release: tree.info.release,
      origin,
      roles: tree.roles,
    };
  };

  let fingerprint = await treeFingerprint(directory);
  let state = await load();
  logExpiries(state.roles);
  let lastCheck = performance.now();
  let reloading: Promise<void> | null = null;
  let failed: string | null = null;

  const reload = async (): Promise<void> => {
    let found: string | null = null;
    try {
      found = await treeFingerprint(directory);
      // A publication is in progress, or was interrupted and awaits the next publisher run.
      if (found === null) return;
      if (found !== fingerprint) {
        const loaded = await load();
        // If a publication started during the load, the result may be inconsistent. The next check reloads it.
        if ((await treeFingerprint(directory)) !== found) return;
        [state, fingerprint] = [loaded, found];
      }
      failed = null;
    } catch (error) {
      // Retry on the next check, because the tree may still be being copied. Log each failure only once.
      const { message } = error as Error;
      if (failed !== (found ?? message))
        logger.error(
          { tree: directory, error: message, serving: state.release },
          'cannot load the updated tree; serving the previous release',
        );
      failed = found ?? message;
    }
  };

  return {
    served: () => state,
    reloadFailed: () => failed !== null,
    async current() {
      if (performance.now() - lastCheck >= recheckMs) {
        reloading ??= reload().finally(() => {
          lastCheck = performance.now();
          reloading = null;
          logExpiries(state.roles);
        });
        await reloading;
      }
      return state;
    },
  };
}
