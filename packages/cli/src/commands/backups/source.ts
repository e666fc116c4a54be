/** @file Asks a node which cluster its backups belong to, and whether a backup would be current. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Cluster } from '@hypersync/api/rest';
import { codes, errorFrom, HyperSyncError, sha256Hex, toUtf8, type ErrorCode } from '@hypersync/base';
import type { Context } from '../../context.ts';
import type { Remote } from '../../remote/remote.ts';
import { memberFolderOf, type Series } from './backup.ts';

const POLL_MS = 500;
/** A node that is starting, or whose cluster is being founded, answers with these. */
const PASSING: ReadonlySet<ErrorCode> = new Set([codes.connectionLost, codes.nodeNotRunning, codes.nodeNotReady]);

export interface SeriesRequest {
  /** The cluster's CA certificate, which stands in for the ID of a cluster that has none. */
  readonly authority: string;
  readonly waitSeconds: number;
  /** A node that is not ready may be behind, or may have lost its data. */
  readonly mustBeReady: boolean;
}

/**
 * Returns the series of a node's backups.
 * @throws HS-2945 if the node does not answer, its cluster has no ID yet, or it must be ready and is not.
 */
export async function awaitSeries({ environment }: Context, remote: Remote, request: SeriesRequest): Promise<Series> {
  const deadline = performance.now() + request.waitSeconds * 1000;
  for (;;) {
    let obstacle: string | null;
    try {
      const answer = await remote.call('getCluster');
      obstacle = obstacleIn(answer, request.mustBeReady);
      if (obstacle === null) return seriesOf(answer, request.authority);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (!PASSING.has(code) || environment.interrupted.aborted) throw thrown;
      obstacle = message;
    }
    if (performance.now() >= deadline) throw new HyperSyncError(codes.notReadyForBackup, obstacle);
    await delay(POLL_MS, undefined, { signal: environment.interrupted });
  }
}

/** Returns why no backup can be taken from this member now, or null if one can. */
function obstacleIn({ epoch, identity, health }: Cluster, mustBeReady: boolean): string | null {
  // Under a mechanism that needs no quorum, a founder is ready before it knows the ID.
  if (epoch === 1 && identity?.clusterId === null) return 'The cluster has not been founded yet.';
  return mustBeReady ? (identity?.waiting ?? health?.reason?.message ?? null) : null;
}

function seriesOf({ node, identity }: Cluster, authority: string): Series {
  const id = identity?.clusterId ?? null;
  // Under a Byzantine mechanism, a faulty founder may have proposed any text as the ID.
  const cluster = id !== null && /^[\w-]{4,64}$/.test(id) ? id : sha256Hex(toUtf8(id ?? authority)).slice(0, 32);
  return { cluster, member: memberFolderOf(node) };
}
