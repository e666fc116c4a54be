import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { openStore } from '@hypersync/object-store';
import type { Context } from '../../context.ts';
import { BucketDestination } from './bucket.ts';
import { bucketEnvironment } from './credentials.ts';
import type { Destination } from './destination.ts';
import { FolderDestination } from './folder.ts';
import type { BackupPaths } from './paths.ts';
import type { Target } from './settings.ts';

/** Opens a target without touching it. `paths` is null on a host without a node. */
export async function openDestination(
  context: Context,
  target: Target,
  paths: BackupPaths | null,
): Promise<Destination> {
  if (target.kind === 'folder') return new FolderDestination(target.location, target.location === paths?.home);
  const { location, endpoint, region, credentials } = target;
  const store = await openStore({ location, endpoint, region, env: bucketEnvironment(context, credentials) });
  const spool = paths !== null && existsSync(paths.home) ? paths.home : tmpdir();
  return new BucketDestination(store, { spool, interrupted: context.environment.interrupted });
}
