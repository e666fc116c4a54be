import type { Clock } from '@hypersync/base';
import { createResolver, type Resolver } from './resolver.ts';
import { createAuthenticator, type Authenticator } from './authentication.ts';
import { expiriesOf } from './tree/expiry.ts';
import { createExpiryLog } from './expiry-log.ts';
import { createMetadataPackages } from './metadata-package.ts';
import type { RegistryLogger } from './logger.ts';
import type { SignedRole } from './tree/signed-roles.ts';
import { createTarballStore, type TarballStore } from './tree/tarball-store.ts';
import { readTree } from './tree/tree.ts';
import { publicationMarker, treeFingerprint } from './tree/tree-files.ts';

/** One snapshot of the tree and everything derived from it. It is replaced atomically. */
export interface TreeState {
  readonly authenticator: Authenticator;
  readonly resolver: Resolver;
  readonly release: number;
  readonly origin: string;
  readonly roles: readonly SignedRole[];
}

/** Where a tree comes from: a folder, or an object store. */
export interface TreeSource {
  readonly name: string;
  /**
   * Whether other servers serve the same tree. Every request then sees the latest version, because a client may have
   * just got the newest timestamp from another server.
   */
  readonly isShared: boolean;
  /** Returns a value that changes with every publication, or null while one is in progress. */
  fingerprint(): Promise<string | null>;
  /** Returns a value that changes when a publication starts or ends. Every request reads it, so it must be cheap. */
  marker?(): Promise<string>;
  /** Makes the version of the last fingerprint readable. */
  open(): Promise<{ readonly directory: string; readonly tarballs: TarballStore }>;
  close(): Promise<void>;
}

/** Returns the source of a tree in a local folder. */
export function folderSource(directory: string): TreeSource {
  const opened = { directory, tarballs: createTarballStore(directory) };
  return {
    name: directory,
    isShared: false,
    fingerprint: () => treeFingerprint(directory),
    marker: () => publicationMarker(directory),
    open: async () => opened,
    close: async () => {},
  };
}

/** A tree that is reloaded after each publication. */
export interface LiveTree {
  /**
   * Returns the latest snapshot. It includes every publication that ended before the call. Other changes to a folder
   * are looked for once per `recheckMs`.
   */
  current(): Promise<TreeState>;
  /** Returns the snapshot in use, without checking the disk. */
  served(): TreeState;
  /** Whether the last attempt to load a changed tree failed. */
  reloadFailed(): boolean;
}

interface LiveTreeOptions {
  readonly source: TreeSource;
  readonly clock: Clock;
  readonly logger: RegistryLogger;
  readonly origin: string | null;
  readonly recheckMs: number;
}

function loaderOf({ source, clock, logger, ...options }: LiveTreeOptions): () => Promise<TreeState> {
  const metadata = createMetadataPackages();
  return async () => {
    const { directory, tarballs } = await source.open();
    const tree = await readTree(directory, null);
    const origin = options.origin ?? tree.info.origin;
    const expires = Object.fromEntries(expiriesOf(tree.roles, clock.now()).map((one) => [one.role, one.expires]));
    logger.info(
      { tree: source.name, release: tree.info.release, packages: tree.packages.size, expires },
      'loaded the registry tree',
    );
    return {
      authenticator: createAuthenticator(tree, clock),
      resolver: createResolver(tree, { tarballs, metadata }, origin),
      release: tree.info.release,
      origin,
      roles: tree.roles,
    };
  };
}

/**
 * Loads a tree and reloads it when its fingerprint changes and no publication is in progress. If a reload fails, it
 * logs the error and keeps serving the previous snapshot. Each check also logs metadata that is about to expire.
 */
export async function createLiveTree(options: LiveTreeOptions): Promise<LiveTree> {
  const { source, clock, logger, recheckMs } = options;
  const load = loaderOf(options);
  const logExpiries = createExpiryLog(clock, logger);
  let checkedMarker = await source.marker?.();
  let fingerprint = await source.fingerprint();
  let state = await load();
  logExpiries(state.roles);
  let lastCheck = performance.now();
  let reloading: Promise<void> | null = null;
  let lastFailure: string | null = null;

  const reload = async (): Promise<void> => {
    const marker = await source.marker?.();
    let found: string | null = null;
    try {
      found = await source.fingerprint();
      // A publication is in progress, or was interrupted and awaits the next publisher run.
      if (found === null) return;
      if (found !== fingerprint) {
        const loaded = await load();
        // If a publication started during the load, the result may be inconsistent. The next check reloads it.
        if ((await source.fingerprint()) !== found) return;
        [state, fingerprint] = [loaded, found];
      }
      lastFailure = null;
    } catch (error) {
      // Retry on the next check, because the tree may still be being copied. Log each failure only once.
      const { message } = error as Error;
      if (lastFailure !== (found ?? message))
        logger.error(
          { tree: source.name, error: message, serving: state.release },
          'cannot load the updated tree; serving the previous release',
        );
      lastFailure = found ?? message;
    } finally {
      checkedMarker = marker;
    }
  };

  const check = (): Promise<void> =>
    (reloading ??= reload().finally(() => {
      lastCheck = performance.now();
      reloading = null;
      logExpiries(state.roles);
    }));

  return {
    served: () => state,
    reloadFailed: () => lastFailure !== null,
    async current() {
      if (source.isShared && lastFailure === null) {
        // A check that is already running may have read the tree's version before the latest publication.
        await reloading;
        if (lastFailure === null) await check();
      } else if ((await source.marker?.()) !== checkedMarker) {
        await reloading;
        await check();
      } else if (performance.now() - lastCheck >= recheckMs) {
        const checked = check();
        // While an object store fails, requests do not wait for it.
        if (!source.isShared) await checked;
      }
      return state;
    },
  };
}
