import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, parseJson, readUserText, toUtf8 } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { writeDurably } from '../durable-files.ts';

/** Where a workspace's tree is stored, as recorded in its `bucket.json`. It contains no credentials. */
export interface BucketLocation {
  readonly location: string;
  readonly endpoint: string;
  readonly region: string;
}

const FILE = 'bucket.json';

/**
 * Reads the location of a workspace's tree, or returns null if the tree has not been moved to a bucket.
 * @throws HS-1820 if the file is damaged.
 */
export function readBucketLocation(directory: string): BucketLocation | null {
  const source = join(directory, FILE);
  if (!pathExists(source)) return null;
  const bytes = toUtf8(readUserText(source, LIMITS.configBytes));
  const damaged = (cause?: unknown): HyperSyncError =>
    new HyperSyncError(codes.storeSettingsInvalid, `${source} does not name a location, an endpoint and a region.`, {
      hint: 'Run hyper-publish tree move with the location of the tree to write the file again.',
      cause,
    });
  let stored: Partial<BucketLocation> | null;
  try {
    stored = parseJson(bytes, { maxBytes: LIMITS.configBytes, maxDepth: 2, source }) as typeof stored;
  } catch (cause) {
    throw damaged(cause);
  }
  const { location, endpoint, region } = stored ?? {};
  if (typeof location !== 'string' || typeof endpoint !== 'string' || typeof region !== 'string') throw damaged();
  return { location, endpoint, region };
}

/** Records where a workspace's tree is stored. */
export function writeBucketLocation(directory: string, { location, endpoint, region }: BucketLocation): void {
  const stored = { schemaVersion: 1, kind: 'bucket', location, endpoint, region };
  writeDurably(join(directory, FILE), toUtf8(`${JSON.stringify(stored, null, 2)}\n`));
}
