import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { downloadParts, downloadPath } from '@hypersync/manifest';
import { openStore, storeSettings, storeTree } from '@hypersync/object-store';
import { readState } from '../tree/catalog-state.ts';
import { listedDownloads } from '../tree/superseded-files.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { forgetUpload, readUpload, recoverTree } from '../tree/tree-transaction.ts';
import type { Workspace } from '../workspace.ts';
import { readBucketLocation, writeBucketLocation, type BucketLocation } from './location.ts';
import { checkNotNewer } from './newer-tree.ts';
import { openBucket, workingFiles } from './working-copy.ts';

/** The bucket to which {@link moveTree} uploads a tree. */
export interface MoveRequest {
  /** `s3://bucket/prefix` or `azure://container/prefix`. */
  readonly location: string;
  /** The service's URL. It defaults to `HYPERSYNC_STORE_ENDPOINT`, and then to the one recorded for this location. */
  readonly endpoint?: string | undefined;
  /** The S3 region. It defaults to `AWS_REGION`, then to the one recorded for this location, then to `us-east-1`. */
  readonly region?: string | undefined;
  /**
   * Whether to overwrite a different tree at the location.
   * @default false
   */
  readonly replace?: boolean;
}

/** The location of an uploaded tree, with the number and total size of its files. */
export interface MovedTree extends BucketLocation {
  readonly files: number;
  readonly bytes: number;
}

/**
 * Uploads a workspace's tree and records its location, so that every later change is committed there. It can be run
 * again after an interruption.
 * @throws HS-1826 if the location has another tree and `replace` is not set, or HS-1745 if it holds a later one.
 */
export async function moveTree(workspace: Workspace, request: MoveRequest): Promise<MovedTree> {
  const { directory, paths, env = process.env } = workspace;
  const replace = request.replace ?? false;
  const unlock = await lockTree(paths.tree);
  try {
    const previous = previousLocation(directory);
    const { location, endpoint, region } = resolveLocation(workspace, request);
    const store = await openStore({ location, endpoint, region, env });
    recoverTree(paths.tree);
    if (previous !== null && readUpload(paths.tree).size > 0) await completeUpload(workspace, previous, replace);
    if (replace) await checkNotNewer(store, paths.tree);
    const sources = workingFiles(paths.tree);
    workspace.onProgress({ step: 'upload', detail: `${sources.length} files to ${location}` });
    const stored = await storeTree(store, sources, { replace });
    writeBucketLocation(directory, { location, endpoint, region });
    forgetUpload(paths.tree);
    const lacking = listedDownloads(readState(paths.tree, workspace.vendor)).find(
      (download) => !stored.has(downloadPath(download)) && !stored.has(downloadParts(download.platform)[0]),
    );
    if (lacking !== undefined) {
      const detail = `this clone has no installer for ${lacking.platform}, so install.sh fails until you run: hyper-publish installer publish`;
      workspace.onProgress({ step: 'warning:', detail });
    }
    const bytes = stored.values().reduce((sum, { size }) => sum + size, 0);
    return { location, endpoint, region, files: stored.size, bytes };
  } finally {
    unlock();
  }
}

/** Completes a location with the endpoint and the region, from the request, the environment or `bucket.json`. */
export function resolveLocation({ directory, env = process.env }: Workspace, request: MoveRequest): BucketLocation {
  const previous = previousLocation(directory);
  const recorded = previous?.location === request.location.replace(/\/$/, '') ? previous : undefined;
  const { location, endpoint, region } = storeSettings({
    location: request.location,
    endpoint: request.endpoint ?? (env['HYPERSYNC_STORE_ENDPOINT'] || recorded?.endpoint),
    region: request.region ?? (env['AWS_REGION'] || recorded?.region),
    env,
  });
  return { location, endpoint, region };
}

/**
 * Reads the recorded location. A damaged record counts as missing, because `tree move` is the command that repairs it.
 */
function previousLocation(directory: string): BucketLocation | null {
  try {
    return readBucketLocation(directory);
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.storeSettingsInvalid) return null;
    throw thrown;
  }
}

/**
 * Completes an interrupted commit to the previous bucket. Hosts may already have seen that commit, so the tree must not
 * be uploaded without it.
 */
async function completeUpload(workspace: Workspace, previous: BucketLocation, replace: boolean): Promise<void> {
  try {
    await openBucket(workspace, previous, undefined);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const detail = `An interrupted publication to ${previous.location} cannot be completed. ${thrown.message}`;
    if (!replace) throw new HyperSyncError(thrown.code, detail, { hint: `${thrown.hint} --replace discards it.` });
    workspace.onProgress({ step: 'note', detail });
  }
}
